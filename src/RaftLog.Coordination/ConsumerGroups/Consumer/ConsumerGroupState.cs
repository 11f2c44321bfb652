namespace RaftLog.Coordination.ConsumerGroups.Consumer;

/// <summary>
/// The state of a consumer group, derived from its epochs. A deleted group has no state.
/// <list type="bullet">
/// <item>Empty → Assigning: a member joins.</item>
/// <item>Stable, Reconciling → Assigning: members, subscriptions or subscribed topics change.</item>
/// <item>Assigning → Reconciling: a member's request triggers a new target assignment.</item>
/// <item>Reconciling → Stable: the last member reaches its target assignment.</item>
/// <item>any → Empty: the last member leaves.</item>
/// </list>
/// </summary>
internal enum ConsumerGroupState : byte
{
    /// <summary>No members. The group may still have offsets.</summary>
    Empty,

    /// <summary>The target epoch is lower than the group epoch.</summary>
    Assigning,

    /// <summary>Members are converging on the target assignment.</summary>
    Reconciling,

    /// <summary>Every member has its target assignment.</summary>
    Stable,
}
