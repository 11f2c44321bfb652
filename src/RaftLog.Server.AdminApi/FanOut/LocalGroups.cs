using RaftLog.Admin.Lag;
using RaftLog.Admin.Models;
using RaftLog.Coordination.ConsumerGroups;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Server.CoordinatorRuntime.Groups;

namespace RaftLog.Server.AdminApi.FanOut;

/// <summary>
/// Builds this broker's contribution to a page of consumer groups. As with ListGroups, Describe on the cluster reveals
/// every group's name and state. Seeing the members requires Describe on the group. Seeing offsets also requires
/// Describe on their topic.
/// </summary>
internal sealed class LocalGroups(
    NodeId selfId,
    GroupMetricsSource source,
    ClientCalls calls,
    Caller caller,
    TimeProvider time
)
{
    /// <summary>
    /// The timeout of all calls to leaders. It is shorter than the requesting broker's timeout, so a hung leader
    /// does not fail the whole report. Only the lag in that leader's partitions stays unknown.
    /// </summary>
    private static readonly TimeSpan LeaderTimeout = TimeSpan.FromSeconds(1);

    /// <summary>The timeout for the share groups' positions, which precedes <see cref="LeaderTimeout"/>.</summary>
    private static readonly TimeSpan ShareTimeout = TimeSpan.FromMilliseconds(500);

    private readonly Dictionary<string, bool> _seenTopics = [];

    /// <summary>Read only if the query selects by them. The requesting broker reads those of its page.</summary>
    private Dictionary<string, List<ConsumerLag>> _shareLags = [];

    internal async Task<PartialGroupPage> ListAsync(GroupListQuery query)
    {
        var coordinated = source.ActiveShards.Count();
        var isByLag = query.Paging.Key == "lag";
        var takesAllOffsets = isByLag || query.Topic is not null;
        var groups = await source.GroupsAsync(
            id => Paging.MatchesSearch(query.Search, id),
            takesAllOffsets,
            CancellationToken.None
        );
        if (query.State is { } state)
            groups.RemoveAll(group => !group.StateName.Equals(state, StringComparison.OrdinalIgnoreCase));
        if (query.Type is { } type)
            groups.RemoveAll(group => group.Type.ProtocolName() != type);
        if (takesAllOffsets)
            _shareLags = await ReadShareLagsAsync(groups.FindAll(IsVisibleShareGroup));
        if (query.Topic is { } topic)
            groups.RemoveAll(group => !MayRead(group, topic));
        var total = groups.Count;
        if (!isByLag)
            groups = query.Paging.SelectPageItems(groups, group => query.SortPositionOf(Summarize(group, [])));
        if (!takesAllOffsets)
            groups = await WithOffsetsAsync(groups);

        using var timeout = new CancellationTokenSource(LeaderTimeout, time);
        var logs = await source.LogsAsync(
            groups.SelectMany(PartitionsOf).Select(static lag => lag.Name).ToHashSet(),
            timeout.Token
        );
        var page = query.Paging.SelectPageItems(
            groups.Select(group => (Group: group, Lags: PartitionsOf(group).Select(lag => lag.With(logs)).ToList())),
            each => query.SortPositionOf(Summarize(each.Group, each.Lags))
        );
        var unread = await source.UnreadAsync(page.SelectMany(static each => each.Lags).FirstUnread(), timeout.Token);
        return new PartialGroupPage(
            page.ConvertAll(each => Summarize(each.Group, []).With(each.Lags.ConvertAll(lag => lag.With(unread)))),
            total,
            coordinated
        );
    }

    /// <summary>
    /// Adds the current offsets. Other fields keep the values used to select the page, even if a group has since
    /// changed or been deleted.
    /// </summary>
    private async Task<List<GroupSample>> WithOffsetsAsync(List<GroupSample> groups)
    {
        var byId = groups.DistinctBy(static group => group.GroupId).ToDictionary(static group => group.GroupId);
        foreach (var now in await source.GroupsAsync(byId.ContainsKey, withOffsets: true, CancellationToken.None))
            byId[now.GroupId] = byId[now.GroupId] with { Offsets = now.Offsets, Uncommitted = now.Uncommitted };
        return [.. byId.Values];
    }

    private async Task<Dictionary<string, List<ConsumerLag>>> ReadShareLagsAsync(List<GroupSample> groups)
    {
        if (groups.Count == 0)
            return [];
        using var timeout = new CancellationTokenSource(ShareTimeout, time);
        try
        {
            var response = await calls.QueryAsync<DescribeShareGroupOffsetsResponse>(
                caller,
                selfId,
                ShareLags.RequestFor(groups.Select(static group => group.GroupId).Distinct()),
                ShareLags.RequestVersion,
                timeout.Token
            );
            return response
                .Groups.Where(static group => group.ErrorCode == ErrorCode.None)
                .ToDictionary(static group => group.GroupId, ShareLags.Of);
        }
        catch (Exception e) when (e is ApiException or OperationCanceledException)
        {
            return []; // The positions stay unknown.
        }
    }

    /// <summary>Also true if the positions of a share group are unknown, so that no topic looks unused.</summary>
    private bool MayRead(GroupSample group, string topic) =>
        PartitionsOf(group).Any(lag => lag.Name.Topic == topic)
        || (IsVisibleShareGroup(group) && !_shareLags.ContainsKey(group.GroupId));

    /// <summary>Builds a summary with only the fields that sorting needs.</summary>
    private GroupSummary Summarize(GroupSample group, List<ConsumerLag> lags) =>
        new(
            group.GroupId,
            group.Type.ProtocolName(),
            group.StateName,
            selfId.Value,
            CanDescribe(group) ? group.Members : null,
            Topics: [],
            Lag: null,
            lags.Total()
        );

    private IEnumerable<ConsumerLag> PartitionsOf(GroupSample group) =>
        CanDescribe(group)
            ? (_shareLags.GetValueOrDefault(group.GroupId) ?? ConsumerLags.Of(group)).Where(lag =>
                CanDescribe(lag.Name.Topic)
            )
            : [];

    private bool IsVisibleShareGroup(GroupSample group) => group.Type == GroupType.Share && CanDescribe(group);

    private bool CanDescribe(GroupSample group) =>
        caller.IsAuthorized(AclOperation.Describe, AclResource.Group, group.GroupId);

    private bool CanDescribe(string topic) =>
        _seenTopics.TryGetValue(topic, out var isSeen) ? isSeen : _seenTopics[topic] = caller.CanDescribeTopic(topic);
}
