using RaftLog.Admin.Planning;
using RaftLog.Client.Reading;

namespace RaftLog.Cli.Topics;

/// <summary>The --partition option, and the validation of partition numbers.</summary>
internal static class Partitions
{
    internal static Option<int[]> Option(string description) =>
        Values.Repeatable(
            "--partition",
            "N",
            $"{description} Can be repeated.",
            static text => (int)Values.ParseNumber(text, 0, int.MaxValue),
            "-p"
        );

    /// <summary>
    /// Resolves a position in the given partitions, or in all if the array is empty. Other partitions may be offline.
    /// </summary>
    /// <inheritdoc cref="Check"/>
    internal static async Task<Dictionary<int, long>> FindOffsetsAsync(
        AdminClient admin,
        string topic,
        int[] partitions,
        Position position,
        Isolation isolation,
        CancellationToken ct
    )
    {
        if (partitions.Length == 0)
            return await OffsetLookup.FindAsync(admin.Client, topic, position, ct, partitions: null, isolation);
        var view = await admin.Client.Metadata.GetCurrentTopicAsync(topic, mayCreate: false, ct);
        foreach (var partition in partitions)
            Check(topic, partition, view.Partitions.Length);
        return await OffsetLookup.FindAsync(admin.Client, topic, position, ct, [.. partitions.Distinct()], isolation);
    }

    internal static Task<Dictionary<int, LogRange>> ReadRangesAsync(
        AdminClient admin,
        string topic,
        CancellationToken ct
    ) => ReadRangesAsync(admin, topic, [], ct);

    /// <summary>Reads the offset ranges of the given partitions, or of all if the array is empty.</summary>
    /// <inheritdoc cref="Check"/>
    internal static async Task<Dictionary<int, LogRange>> ReadRangesAsync(
        AdminClient admin,
        string topic,
        int[] partitions,
        CancellationToken ct
    )
    {
        var starts = await FindOffsetsAsync(admin, topic, partitions, Position.Earliest, Isolation.ReadUncommitted, ct);
        var ends = await FindOffsetsAsync(admin, topic, partitions, Position.End, Isolation.ReadUncommitted, ct);
        return ends.ToDictionary(
            static end => end.Key,
            end => new LogRange(starts.GetValueOrDefault(end.Key), end.Value)
        );
    }

    /// <inheritdoc cref="Check"/>
    internal static async Task<PartitionDescription> DescribeAsync(
        AdminClient admin,
        TopicPartition name,
        CancellationToken ct
    )
    {
        var partitions = (await admin.DescribeTopicAsync(name.Topic, ct)).Partitions;
        Check(name.Topic, name.Partition, partitions.Count);
        return partitions[name.Partition];
    }

    /// <exception cref="CliException">The topic has no such partition.</exception>
    internal static void Check(string topic, int partition, int count, string? advice = null)
    {
        if (partition >= count)
            throw new CliException(
                ExitCode.NotFound,
                $"Topic {topic} has no partition {partition}.",
                $"It has {DisplayFormat.Count(count, "partition")}, numbered from 0.",
                advice ?? $"raftlog topic describe {topic}"
            );
    }
}
