namespace RaftLog.Coordination.ConsumerGroups.Classic;

/// <summary>
/// The state of a classic group. Transitions:
/// <list type="bullet">
/// <item>Empty → PreparingRebalance: the first member joins.</item>
/// <item>PreparingRebalance → CompletingRebalance: all members have joined, or the join phase times out.</item>
/// <item>PreparingRebalance → Empty: the join phase ends with no members.</item>
/// <item>CompletingRebalance → Stable: the leader's assignment is stored.</item>
/// <item>
/// CompletingRebalance, Stable → PreparingRebalance: a member joins, leaves, expires, or changes its subscription.
/// </item>
/// </list>
/// A deleted group has no state, and is reported as Kafka's Dead.
/// </summary>
internal enum ClassicGroupState : byte
{
    /// <summary>No members. The group may still have offsets.</summary>
    Empty,

    /// <summary>Waits for the members to join.</summary>
    PreparingRebalance,

    /// <summary>Waits for the leader's assignment.</summary>
    CompletingRebalance,

    /// <summary>Every member has its assignment, or can fetch it with SyncGroup.</summary>
    Stable,
}
