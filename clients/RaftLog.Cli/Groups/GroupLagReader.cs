using System.Collections.Concurrent;
using RaftLog.Admin.Lag;
using RaftLog.Admin.Planning;
using RaftLog.Admin.Status;
using RaftLog.Cli.Status;
using RaftLog.Cli.Topics;

namespace RaftLog.Cli.Groups;

/// <summary>
/// Collects the inputs of consumer lag. Each topic's offsets are fetched once and shared by all groups. Thread-safe.
/// </summary>
internal sealed class GroupLagReader(Invocation run, RaftLogClient client, StatusReport? status = null)
{
    private readonly ConcurrentDictionary<string, Lazy<Task<TopicOffsets?>>> _logs = new(StringComparer.Ordinal);

    /// <summary>False to leave the ages unknown, which saves a request for each group.</summary>
    internal bool ReadsAges { get; init; } = true;

    /// <summary>
    /// Returns the lag of each partition that has a committed offset or an assigned member, sorted by topic and
    /// partition.
    /// </summary>
    internal async Task<List<ConsumerLag>> ReadAsync(GroupDescription group) =>
        await LagOfAsync(group, await new GroupPositions(client.Admin, group, run.Token).ListAsync());

    /// <summary>
    /// Reads the members and lag of many groups. A group that cannot be described has unknown values.
    /// </summary>
    internal Task<GroupProgress[]> SummarizeAsync(IReadOnlyList<GroupListing> groups) =>
        ConcurrentQueries.ForEachAsync(run, groups, async listing =>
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

    /// <summary>Returns the offsets of a topic's partitions that have a leader; null if they are unknown.</summary>
    internal Task<TopicOffsets?> OffsetsOfAsync(string topic) =>
        _logs.GetOrAdd(topic, name => new(() => ReadOffsetsAsync(name))).Value;

    private async Task<List<ConsumerLag>> LagOfAsync(
        GroupDescription group,
        Dictionary<TopicPartition, GroupOffset?> offsets
    )
    {
        // A share group has no lag in a partition until it has started there.
        var partitions = offsets
            .Keys.Union(group.IsShareGroup ? [] : group.Members.SelectMany(static member => member.Partitions))
            .OrderBy(static p => p.Topic, StringComparer.Ordinal)
            .ThenBy(static p => p.Partition);
        var lags = await Task.WhenAll(
            partitions.Select(async name => new ConsumerLag(
                name,
                offsets.GetValueOrDefault(name),
                (await OffsetsOfAsync(name.Topic))?.RangeOf(name.Partition)
            ))
        );
        var unread = await LagReports.FindUnreadAsync(run, client.Admin, ReadsAges ? lags.FirstUnread() : []);
        return [.. lags.Select(lag => lag.With(unread))];
    }

    private async Task<TopicOffsets?> ReadOffsetsAsync(string name) =>
        await TopicOffsets.DescribeAsync(run, client, name) is { } topic
            ? await TopicOffsets.ReadAsync(run, client, status.Correct(topic))
            : null;
}
