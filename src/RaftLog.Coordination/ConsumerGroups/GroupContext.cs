using System.Diagnostics.CodeAnalysis;
using RaftLog.Configs;
using RaftLog.Coordination.ConsumerGroups.Offsets;

namespace RaftLog.Coordination.ConsumerGroups;

/// <summary>The state shared by all group protocols: groups, offsets, timers, and the decision being built.</summary>
internal sealed class GroupContext(Func<Guid> newId, IGroupObserver observer)
{
    /// <summary>Keeps a member id within a protocol string's 32,767 bytes, at three bytes per character.</summary>
    private const int PrefixLengthMax = 10_000;

    internal Dictionary<string, Group> Groups { get; } = new(StringComparer.Ordinal);

    internal OffsetStore Offsets { get; } = new();

    internal OffsetBranches Branches => field ??= new(this);

    internal OffsetFence Fence => field ??= new(this);

    internal DeletedTopics DeletedTopics => field ??= new(this);

    internal Timers<GroupTimer> Timers { get; } = new();

    internal GroupDecision Decision { get; } = new();

    internal CoordinatorSettings Settings { get; set; } = new();

    /// <summary>Returns a group's configs.</summary>
    internal Func<string, GroupSettings> SettingsOf { get; set; } = static _ => GroupSettings.Default;

    /// <summary>The topics available for assignment.</summary>
    internal TopicView Topics { get; set; } = TopicView.Empty;

    /// <summary>
    /// The view that the offsets were last checked against. Null until <see cref="Topics"/> is known to be at least as
    /// new as every stored record. Until then, a topic that an earlier coordinator knew may be missing from the view,
    /// or have the id of its predecessor.
    /// </summary>
    internal TopicView? ConfirmedTopics { get; set; }

    internal IGroupObserver Observer => observer;

    /// <summary>
    /// The ids of all groups that are rebalancing. The set may also contain groups whose rebalance has finished.
    /// </summary>
    internal HashSet<string> Rebalancing { get; } = new(StringComparer.Ordinal);

    internal void RebalanceStarted(string groupId, GroupRebalanceReason reason)
    {
        Rebalancing.Add(groupId);
        observer.RebalanceStarted(groupId, reason);
    }

    /// <summary>
    /// Generates a unique member id. The prefix is the instance id or the client id; an overlong prefix is omitted.
    /// </summary>
    internal string NewMemberId(string prefix) => $"{(prefix.Length <= PrefixLengthMax ? prefix : "")}-{newId():D}";

    internal bool TryFind(string groupId, [NotNullWhen(true)] out Group? group) =>
        Groups.TryGetValue(groupId, out group);

    /// <summary>Returns the group if it exists and has that type; otherwise null.</summary>
    internal T? Find<T>(string groupId)
        where T : Group => Groups.GetValueOrDefault(groupId) as T;
}
