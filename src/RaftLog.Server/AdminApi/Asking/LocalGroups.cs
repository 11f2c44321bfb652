using RaftLog.Coordination.ConsumerGroups;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Server.AdminApi.Shapes;
using RaftLog.Server.Cluster;
using RaftLog.Server.Coordinators;
using RaftLog.Server.Handlers;
using RaftLog.Server.Hosting;

namespace RaftLog.Server.AdminApi.Asking;

/// <summary>
/// This broker's share of a page of consumer groups. As with ListGroups, who may describe the cluster sees every group's name and state; members and
/// offsets take Describe on the group, and on the topic.
/// </summary>
internal sealed class LocalGroups(HandlerServices services, PartitionEnds ends, Caller caller)
{
    /// <summary>Less than the asking broker's patience: a leader that hangs costs the lags that depend on it, and not this whole share.</summary>
    private static readonly TimeSpan EndsPatience = TimeSpan.FromSeconds(1);

    private readonly Dictionary<string, bool> _seenTopics = [];

    internal async Task<GroupShare> ListAsync(GroupQuestion question)
    {
        var coordinated = services.Groups.Led.Count(static shard => shard.State == ShardState.Active);
        var samples = await new GroupMetricsSource(services.Groups, ends).GroupsAsync(CancellationToken.None);
        var groups = samples
            .Where(sample => Paging.Finds(question.Search, sample.GroupId))
            .Where(sample => question.State is null || sample.StateName.Equals(question.State, StringComparison.OrdinalIgnoreCase))
            .Select(Screen)
            .Where(group => question.Topic is null || group.Summary.Topics.Contains(question.Topic))
            .ToList();
        var total = groups.Count;
        if (question.Paging.Key != "lag") groups = question.Paging.Cut(groups, group => question.PlaceOf(group.Summary));

        using var patience = new CancellationTokenSource(EndsPatience, services.Time);
        var known = await ends.FindAsync(groups.SelectMany(static group => group.Offsets).Select(PartitionOf).ToHashSet(), patience.Token);
        var summaries = groups.Select(group => group.Summary with
        {
            Lag = Figures.Sum(group.Offsets.Select(offset => known.TryGetValue(PartitionOf(offset), out var end) ? Figures.Lag(offset.Position, end) : null)),
        });
        return new GroupShare(question.Paging.Cut(summaries, question.PlaceOf), total, coordinated);
    }

    private static TopicPartition PartitionOf(OffsetSample offset) => new(offset.Topic, offset.Partition);

    private (GroupSummary Summary, List<OffsetSample> Offsets) Screen(GroupSample sample)
    {
        var isSeen = caller.May(AclOperation.Describe, AclResource.Group, sample.GroupId);
        List<OffsetSample> offsets = isSeen ? [.. sample.Offsets.Where(offset => offset.Position >= 0 && Sees(offset.Topic))] : [];
        var summary = new GroupSummary(
            sample.GroupId, sample.Type == GroupType.Classic ? "classic" : "consumer", sample.StateName, services.Cluster.SelfId.Value, isSeen ? sample.Members : null,
            [.. offsets.Select(static offset => offset.Topic).Distinct().Order(StringComparer.Ordinal)], Lag: null);
        return (summary, offsets);
    }

    private bool Sees(string topic) => _seenTopics.TryGetValue(topic, out var isSeen) ? isSeen : _seenTopics[topic] = caller.Sees(topic);
}
