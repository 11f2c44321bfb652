using System.Diagnostics.CodeAnalysis;
using RaftLog.Coordination.ConsumerGroups.Classic;
using RaftLog.Coordination.ConsumerGroups.Consumer;
using RaftLog.Coordination.ConsumerGroups.Offsets;

namespace RaftLog.Coordination.ConsumerGroups;

/// <summary>What the rules of both protocols share: the groups, their offsets, the timers, and the decision being made.</summary>
internal sealed class GroupContext(Func<Guid> newId, IGroupObserver observer)
{
    /// <summary>The groups by id.</summary>
    internal Dictionary<string, Group> Groups { get; } = new(StringComparer.Ordinal);

    internal OffsetStore Offsets { get; } = new();

    internal Timers<GroupTimer> Timers { get; } = new();

    internal GroupDecision Decision { get; } = new();

    internal CoordinatorSettings Settings { get; set; } = new();

    /// <summary>The topics that consumer groups share out.</summary>
    internal TopicView Topics { get; set; } = TopicView.Empty;

    internal IGroupObserver Observer => observer;

    /// <summary>The ids of all groups that are rebalancing, and of some that have finished.</summary>
    internal HashSet<string> Rebalancing { get; } = new(StringComparer.Ordinal);

    internal void RebalanceStarted(string groupId, GroupRebalanceReason reason)
    {
        Rebalancing.Add(groupId);
        observer.RebalanceStarted(groupId, reason);
    }

    /// <summary>An id nobody has had, for a member that named itself or its client so.</summary>
    internal string NewMemberId(string prefix) => $"{prefix}-{newId():D}";

    internal bool TryFind(string groupId, [NotNullWhen(true)] out Group? group) => Groups.TryGetValue(groupId, out group);

    /// <summary>The classic group of an id; null when there is none, or one of the other kind.</summary>
    internal ClassicGroup? FindClassic(string groupId) => Groups.GetValueOrDefault(groupId) as ClassicGroup;

    /// <summary>The consumer group of an id; null when there is none, or one of the other kind.</summary>
    internal ConsumerGroup? FindConsumer(string groupId) => Groups.GetValueOrDefault(groupId) as ConsumerGroup;
}
