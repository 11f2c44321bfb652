using RaftLog.Admin;
using RaftLog.Admin.Models;
using RaftLog.Coordination.ConsumerGroups;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Server.Cluster;
using RaftLog.Server.CoordinatorRuntime;
using RaftLog.Server.CoordinatorRuntime.Groups;

namespace RaftLog.Server.AdminApi.FanOut;

/// <summary>
/// Builds this broker's contribution to a page of consumer groups. As with ListGroups, Describe on the cluster reveals
/// every group's name and state. Seeing the members requires Describe on the group. Seeing offsets also requires
/// Describe on their topic.
/// </summary>
internal sealed class LocalGroups(
    NodeId selfId,
    GroupCoordinator coordinator,
    LeaderOffsetFetcher highWatermarks,
    Caller caller,
    TimeProvider time
)
{
    /// <summary>
    /// The timeout for fetching high watermarks. It is shorter than the requesting broker's timeout, so a hung leader
    /// does not fail the whole report. Only the lag in that leader's partitions stays unknown.
    /// </summary>
    private static readonly TimeSpan HighWatermarkTimeout = TimeSpan.FromSeconds(1);

    private readonly GroupMetricsSource _source = new(coordinator, highWatermarks);
    private readonly Dictionary<string, bool> _seenTopics = [];

    internal async Task<PartialGroupPage> ListAsync(GroupListQuery query)
    {
        var coordinated = coordinator.LeaderShards.Count(static shard => shard.State == ShardState.Active);
        var isByLag = query.Paging.Key == "lag";
        var takesAllOffsets = isByLag || query.Topic is not null;
        var groups = await _source.GroupsAsync(
            id => Paging.MatchesSearch(query.Search, id),
            takesAllOffsets,
            CancellationToken.None
        );
        if (query.State is { } state)
            groups.RemoveAll(group => !group.StateName.Equals(state, StringComparison.OrdinalIgnoreCase));
        if (query.Topic is { } topic)
            groups.RemoveAll(group => !OffsetsOf(group).Any(offset => offset.Topic == topic));
        var total = groups.Count;
        if (!isByLag)
            groups = query.Paging.SelectPageItems(groups, group => query.SortPositionOf(Summarize(group, lag: null)));
        if (!takesAllOffsets)
            groups = await WithOffsetsAsync(groups);

        using var timeout = new CancellationTokenSource(HighWatermarkTimeout, time);
        var known = await highWatermarks.FindAsync(
            groups.SelectMany(OffsetsOf).Select(PartitionOf).ToHashSet(),
            timeout.Token
        );
        var page = query.Paging.SelectPageItems(
            groups.Select(group => (Group: group, Summary: Summarize(group, LagOf(group, known)))),
            each => query.SortPositionOf(each.Summary)
        );
        return new PartialGroupPage(
            page.ConvertAll(each => each.Summary with { Topics = TopicsOf(each.Group) }),
            total,
            coordinated
        );
    }

    private static TopicPartition PartitionOf(OffsetSample offset) => new(offset.Topic, offset.Partition);

    /// <summary>
    /// Adds the current offsets. Other fields keep the values used to select the page, even if a group has since
    /// changed or been deleted.
    /// </summary>
    private async Task<List<GroupSample>> WithOffsetsAsync(List<GroupSample> groups)
    {
        var byId = groups.DistinctBy(static group => group.GroupId).ToDictionary(static group => group.GroupId);
        foreach (var now in await _source.GroupsAsync(byId.ContainsKey, withOffsets: true, CancellationToken.None))
            byId[now.GroupId] = byId[now.GroupId] with { Offsets = now.Offsets };
        return [.. byId.Values];
    }

    /// <summary>Builds a summary without topics, which sorting does not need.</summary>
    private GroupSummary Summarize(GroupSample group, long? lag) =>
        new(
            group.GroupId,
            group.Type.ProtocolName(),
            group.StateName,
            selfId.Value,
            CanDescribe(group) ? group.Members : null,
            Topics: [],
            lag
        );

    private long? LagOf(GroupSample group, IReadOnlyDictionary<TopicPartition, long> known) =>
        NullableMath.Sum(
            OffsetsOf(group)
                .Select(offset =>
                    known.TryGetValue(PartitionOf(offset), out var end) ? NullableMath.Lag(offset.Position, end) : null
                )
        );

    private List<string> TopicsOf(GroupSample group) =>
        [.. OffsetsOf(group).Select(static offset => offset.Topic).Distinct().Order(StringComparer.Ordinal)];

    private IEnumerable<OffsetSample> OffsetsOf(GroupSample group) =>
        CanDescribe(group) ? group.Offsets.Where(offset => offset.Position >= 0 && CanDescribe(offset.Topic)) : [];

    private bool CanDescribe(GroupSample group) =>
        caller.IsAuthorized(AclOperation.Describe, AclResource.Group, group.GroupId);

    private bool CanDescribe(string topic) =>
        _seenTopics.TryGetValue(topic, out var isSeen) ? isSeen : _seenTopics[topic] = caller.CanDescribeTopic(topic);
}
