using System.Runtime.InteropServices;
using RaftLog.Primitives;
using RaftLog.Raft;

namespace RaftLog.Replication.Replicas.Leadership;

/// <summary>
/// Collects the facts for a <see cref="HandoverPlanner"/>, and starts the leadership transfers that it decides on. Used
/// only on the pump unless noted.
/// </summary>
internal sealed class LeadershipHandover(
    RaftNode node,
    ReplicatedLog log,
    RaftMembers members,
    HandoverPlanner planner,
    BrokerLeadership broker,
    PeerLivenessMonitor liveness
)
{
    private readonly List<Successor> _followers = [];
    private bool _isInProgress;
    private volatile bool _isDeferred;

    /// <inheritdoc cref="HandoverPlanner.Preferred"/>
    internal NodeId Preferred => planner.Preferred;

    /// <summary>
    /// While true, the transfer to the preferred replica is postponed for a limited time. Thread-safe.
    /// </summary>
    internal bool IsDeferred
    {
        get => _isDeferred;
        set => _isDeferred = value;
    }

    private bool IsInMaintenance => broker.BrokerInMaintenance == node.SelfId;

    private bool IsDiskFull =>
        node.SpaceLevels.GetValueOrDefault(node.SelfId) == SpaceLevel.Full || log.Health == ReplicaHealth.DiskFull;

    /// <summary>True if no transfer is needed or in progress.</summary>
    internal bool MayQuiesce(bool isCorrupt) =>
        !_isInProgress && planner.Reason(Condition(isCorrupt), Followers()) == HandoverReason.None;

    /// <summary>Returns this replica's eligibility for leadership.</summary>
    internal Willingness WillingnessToLead(bool isCorrupt)
    {
        var willingness =
            broker.IsDraining ? Willingness.Unwilling
            : IsDiskFull || broker.Disk.IsFailed || IsInMaintenance || broker.IsCutOffFromController || isCorrupt
                ? Willingness.Reluctant
            : Willingness.Willing;
        return willingness == Willingness.Willing || node.IsLoneVoter() ? Willingness.Willing : willingness;
    }

    /// <summary>Sets or clears the preferred leader. A stopped replica keeps it for its reopened instance.</summary>
    internal void Prefer(NodeId preferred)
    {
        if (planner.Prefer(preferred) && preferred != node.SelfId && !preferred.IsNone)
            Reconsider();
    }

    /// <summary>Wakes a quiesced leader so that it checks whether to transfer leadership.</summary>
    internal void Reconsider()
    {
        if (log.IsLeader)
            node.Wake();
    }

    /// <inheritdoc cref="HandoverPlanner.Remaining"/>
    internal void SetRemaining(IReadOnlyList<Member> remaining) => planner.Remaining = remaining;

    /// <summary>Called on each tick while the group is awake.</summary>
    internal void Ticked(bool isCorrupt)
    {
        planner.Tick(node.LeaderId);
        EndIfFinished();
        if (!node.IsLeader || _isInProgress)
            return;
        var successor = planner.Next(Condition(isCorrupt), Followers(), IsDeferred);
        if (planner.IsStuck)
            node.StepDownIfDispensable();
        if (!node.IsLeader || successor is null || !broker.TryBeginHandover())
            return;
        _isInProgress = true;
        if (node.TransferLeadership(successor.Value) != ProposeResult.Accepted)
            EndAttempt();
    }

    /// <summary>Ends the attempt once the leader has changed or the core has aborted the transfer.</summary>
    internal void EndIfFinished()
    {
        if (_isInProgress && (!node.IsTransferring || log.IsStopped))
            EndAttempt();
    }

    internal void LeadershipEnded()
    {
        EndIfFinished();
        planner.LeadershipEnded();
    }

    private void EndAttempt()
    {
        _isInProgress = false;
        broker.EndHandover();
        planner.AttemptEnded();
    }

    private LeaderCondition? Condition(bool isCorrupt) =>
        !node.IsLeader || node.IsLoneVoter()
            ? null
            : new LeaderCondition(
                node.HasCommittedOwnTerm,
                isCorrupt,
                IsDiskFull,
                // If the others need this replica's vote, they also need its disk, and a transfer could only fail.
                broker.Disk.IsFailed && node.IsDispensable,
                broker.IsDraining,
                IsInMaintenance,
                liveness.IsStable(Preferred),
                broker.IsCutOffFromController
            );

    private ReadOnlySpan<Successor> Followers()
    {
        _followers.Clear();
        foreach (ref readonly var peer in members.CopyProgress())
        {
            var id = peer.Member.Node;
            if (id != node.SelfId && id != broker.BrokerInMaintenance && members.IsInSync(peer) && !peer.LacksSpace)
                _followers.Add(
                    new(peer.Member, peer.AckableIndex, broker.Disk.StateOf(id), broker.Disk.IsMuchFaster(id))
                );
        }

        return CollectionsMarshal.AsSpan(_followers);
    }
}
