using System.Collections.Concurrent;
using RaftLog.Cli.Framework;
using RaftLog.Cli.Topics;

namespace RaftLog.Cli.Groups;

/// <summary>
/// Computes consumer lag. Each topic's end offsets are fetched once and shared by all groups. Thread-safe.
/// </summary>
internal sealed class GroupLagReader(Invocation run, RaftLogClient client)
{
    private readonly ConcurrentDictionary<string, Lazy<Task<Dictionary<int, long>?>>> _ends = new(
        StringComparer.Ordinal
    );

    /// <summary>
    /// Returns the lag of each partition that has a committed offset or an assigned member, sorted by topic and
    /// partition.
    /// </summary>
    internal async Task<List<PartitionLag>> ReadAsync(GroupDescription group)
    {
        var offsets = await new GroupPositions(client.Admin, group, run.Token).ListAsync();
        var owners = group
            .Members.SelectMany(static member => member.Partitions, static (member, partition) => (member, partition))
            .ToLookup(static o => o.partition, static o => o.member);
        var partitions = offsets
            .Keys.Union(owners.Select(static owner => owner.Key))
            .OrderBy(static p => p.Topic, StringComparer.Ordinal)
            .ThenBy(static p => p.Partition);
        return
        [
            .. await Task.WhenAll(
                partitions.Select(async partition =>
                {
                    var ends = await _ends.GetOrAdd(partition.Topic, topic => new(() => ReadEndsAsync(topic))).Value;
                    return new PartitionLag(
                        partition,
                        offsets.TryGetValue(partition, out var committed) ? committed : null,
                        ends is not null && ends.TryGetValue(partition.Partition, out var end) ? end : null,
                        owners[partition].FirstOrDefault()
                    );
                })
            ),
        ];
    }

    private async Task<Dictionary<int, long>?> ReadEndsAsync(string name) =>
        await BestEffortQuery.RunAsync(run, $"the partitions of topic {name}", ct =>
            client.Admin.DescribeTopicAsync(name, ct)
        )
            is { } topic
            ? await TopicOffsets.FindAsync(run, client, topic, Position.End)
            : null;
}
