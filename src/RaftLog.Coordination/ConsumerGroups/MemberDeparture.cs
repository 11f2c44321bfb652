namespace RaftLog.Coordination.ConsumerGroups;

/// <summary>The reason a member left or was removed.</summary>
/// <param name="Reason">The reason for the resulting rebalance, if there is one.</param>
/// <param name="WaitedMs">The timeout that expired; 0 if the member did not time out.</param>
/// <param name="ClientReason">The client-supplied reason (KIP-800), or null.</param>
public readonly record struct MemberDeparture(
    GroupRebalanceReason Reason,
    int WaitedMs = 0,
    string? ClientReason = null
);
