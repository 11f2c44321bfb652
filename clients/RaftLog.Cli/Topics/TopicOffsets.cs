using RaftLog.Admin.Planning;
using RaftLog.Client.Reading;

namespace RaftLog.Cli.Topics;

/// <summary>The start and end offsets of a topic's partitions, where their leaders reported them.</summary>
internal sealed class TopicOffsets(int partitions, Dictionary<int, long>? starts, Dictionary<int, long>? ends)
{
    /// <summary>
    /// The number of offsets between start and end, or null if any partition is unknown. Compaction and transactions
    /// make the real record count lower.
    /// </summary>
    internal long? Records =>
        Enumerable
            .Range(0, partitions)
            .Aggregate((long?)0, (sum, partition) => sum + EndOf(partition) - StartOf(partition));

    /// <summary>Returns null if the topic cannot be described.</summary>
    internal static async Task<TopicOffsets?> ReadAsync(Invocation run, RaftLogClient client, string name) =>
        await DescribeAsync(run, client, name) is { } topic ? await ReadAsync(run, client, topic) : null;

    /// <summary>Returns null if the topic's partitions are unknown.</summary>
    internal static Task<TopicDescription?> DescribeAsync(Invocation run, RaftLogClient client, string name) =>
        BestEffortQuery.RunAsync(run, $"the partitions of topic {name}", ct =>
            client.Admin.DescribeTopicAsync(name, ct)
        );

    internal static async Task<TopicOffsets> ReadAsync(Invocation run, RaftLogClient client, TopicDescription topic)
    {
        var starts = await FindAsync(run, client, topic, Position.Earliest);
        return new TopicOffsets(
            topic.Partitions.Count,
            starts,
            starts is null ? null : await FindAsync(run, client, topic, Position.End)
        );
    }

    /// <summary>
    /// Resolves a position to an offset in each partition that has a leader. Returns null if the offsets are unknown.
    /// </summary>
    internal static Task<Dictionary<int, long>?> FindAsync(
        Invocation run,
        RaftLogClient client,
        TopicDescription topic,
        Position position
    )
    {
        List<int> withLeader =
        [
            .. topic
                .Partitions.Index()
                .Where(static partition => partition.Item.Leader >= 0)
                .Select(static partition => partition.Index),
        ];
        return BestEffortQuery.RunAsync(run, $"the offsets of topic {topic.Name}", ct =>
            OffsetLookup.FindAsync(client.Core, topic.Name, position, ct, withLeader)
        );
    }

    internal LogRange? RangeOf(int partition) =>
        (StartOf(partition), EndOf(partition)) is ({ } start, { } end) ? new(start, end) : null;

    internal long? StartOf(int partition) => starts?.TryGetValue(partition, out var offset) == true ? offset : null;

    internal long? EndOf(int partition) => ends?.TryGetValue(partition, out var offset) == true ? offset : null;
}
