using System.Collections.Concurrent;
using RaftLog.Admin.Planning;
using RaftLog.Admin.Status;
using RaftLog.Cli.Status;
using RaftLog.Cli.Topics;

namespace RaftLog.Cli.Groups;

/// <summary>
/// Computes consumer lag. Each topic's end offsets are fetched once and shared by all groups. Thread-safe.
/// </summary>
internal sealed class GroupLagReader(Invocation run, RaftLogClient client, StatusReport? status = null)
{
    private const int ConcurrentQueriesMax = 16;

    private readonly ConcurrentDictionary<string, Lazy<Task<Dictionary<int, long>?>>> _ends = new(
        StringComparer.Ordinal
    );

    /// <summary>
    /// Returns the lag of each partition that has a committed offset or an assigned member, sorted by topic and
    /// partition.
    /// </summary>
    internal async Task<List<PartitionLag>> ReadAsync(GroupDescription group) =>
        await LagOfAsync(group, await new GroupPositions(client.Admin, group, run.Token).ListAsync());

    /// <summary>
    /// Reads the members and lag of many groups. A group that cannot be described has unknown values.
    /// </summary>
    internal Task<GroupProgress[]> SummarizeAsync(IReadOnlyList<GroupListing> groups) =>
        ForEachAsync(groups, async listing =>
        {
            var id = listing.GroupId;
            if (
                await BestEffortQuery.RunAsync(run, $"group {id}", ct => client.Admin.DescribeGroupAsync(id, ct))
                is not { } group
            )
                return new GroupProgress(listing, null, []);
            var offsets = await BestEffortQuery.RunAsync(run, $"the offsets of group {id}", ct =>
                new GroupPositions(client.Admin, group, ct).ListAsync()
            );
            return new GroupProgress(
                listing,
                group.Members.Count,
                offsets is null ? [] : await LagOfAsync(group, offsets)
            );
        });

    /// <summary>Runs a query for each item with limited concurrency, and returns the results in order.</summary>
    internal async Task<TResult[]> ForEachAsync<T, TResult>(IReadOnlyList<T> items, Func<T, Task<TResult>> query)
    {
        var results = new TResult[items.Count];
        var options = new ParallelOptions
        {
            MaxDegreeOfParallelism = ConcurrentQueriesMax,
            CancellationToken = run.Token,
        };
        await Parallel.ForAsync(0, items.Count, options, async (i, _) => results[i] = await query(items[i]));
        return results;
    }

    /// <summary>Returns the end offsets of a topic's partitions that have a leader; null if they are unknown.</summary>
    internal Task<Dictionary<int, long>?> EndsOfAsync(string topic) =>
        _ends.GetOrAdd(topic, name => new(() => ReadEndsAsync(name))).Value;

    private async Task<List<PartitionLag>> LagOfAsync(
        GroupDescription group,
        Dictionary<TopicPartition, GroupOffset?> offsets
    )
    {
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
                    var ends = await EndsOfAsync(partition.Topic);
                    var isListed = offsets.TryGetValue(partition, out var position);
                    return new PartitionLag(
                        partition,
                        position?.Offset,
                        ends is not null && ends.TryGetValue(partition.Partition, out var end) ? end : null,
                        owners[partition].FirstOrDefault()
                    )
                    {
                        Unfinished = position?.Unfinished,
                        IsOffline = isListed && position is null,
                    };
                })
            ),
        ];
    }

    private async Task<Dictionary<int, long>?> ReadEndsAsync(string name) =>
        await TopicOffsets.DescribeAsync(run, client, name) is { } topic
            ? await TopicOffsets.FindAsync(run, client, status.Correct(topic), Position.End)
            : null;
}
