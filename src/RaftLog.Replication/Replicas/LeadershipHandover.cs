using RaftLog.PeerProtocol;
using RaftLog.Primitives;
using RaftLog.Raft;

namespace RaftLog.Replication.Replicas;

/// <summary>
/// Transfers leadership to an in-sync replica when the leader is draining, has a full or failed disk or a corrupt log,
/// is being removed, is in maintenance mode, or is not the preferred leader. Used only on the pump unless noted.
/// </summary>
internal sealed class LeadershipHandover(RaftReplica replica, ReplicationServices services)
{
    /// <summary>
    /// The number of election timeouts after which a leader that cannot commit because of corruption steps down. Until
    /// then it waits for a repair or a leadership transfer.
    /// </summary>
    private const int StuckTimeoutsMax = 6;

    private readonly RaftNode _node = replica.Node;
    private readonly int _electionTimeoutTicks = replica.Settings.Raft.ElectionTimeoutTicks;
    private readonly int _rebalanceTicks = replica.Settings.RebalanceTicks;
    private IReadOnlyList<Member> _successors = [];
    private HandoverReason _reason;
    private bool _isInProgress;
    private long _ticks;
    private long _nextAttemptTick;
    private long _reasonSinceTick;
    private int _pauseTicks;
    private long _deferredTicks;
    private volatile bool _isDeferred;

    // Set when a reassignment changes the preferred leader; cleared once that replica leads.
    private bool _isReassigned;

    /// <summary>The preferred leader. Thread-safe to read.</summary>
    internal NodeId Preferred { get; private set; } = NodeId.None;

    /// <summary>True if no transfer is needed or in progress.</summary>
    internal bool MayQuiesce => !_isInProgress && Reason() == HandoverReason.None;

    /// <summary>
    /// While true, the transfer to the preferred replica is postponed for a limited time. Thread-safe.
    /// </summary>
    internal bool IsDeferred
    {
        get => _isDeferred;
        set => _isDeferred = value;
    }

    /// <summary>This replica's eligibility for leadership.</summary>
    internal Willingness Willingness
    {
        get
        {
            var willingness =
                services.IsDraining ? Willingness.Unwilling
                : IsDiskFull || services.Disk.IsFailed || IsInMaintenance || replica.Corruption.Detected is not null
                    ? Willingness.Reluctant
                : Willingness.Willing;
            return willingness == Willingness.Willing || _node.IsLoneVoter() ? Willingness.Willing : willingness;
        }
    }

    private bool IsInMaintenance => services.BrokerInMaintenance == _node.SelfId;

    private bool IsDiskFull => services.RejectsWrites || replica.Health == ReplicaHealth.DiskFull;

    /// <summary>Sets or clears the preferred leader. Thread-safe.</summary>
    internal void Prefer(NodeId node) => replica.Post(new PreferOperation(this, node));

    /// <summary>
    /// Transfers leadership to another voter now. <c>Accepted</c> means that the transfer has started. Thread-safe.
    /// </summary>
    internal Task<ProposeResult> TransferAsync(NodeId target)
    {
        var operation = new RequestOperation(replica => replica.Node.TransferLeadership(target));
        replica.Post(operation);
        return operation.Task;
    }

    /// <summary>Wakes a quiesced leader so that it checks whether to transfer leadership. Thread-safe.</summary>
    internal void Reconsider() => replica.Post(new ReconsiderOperation());

    /// <summary>Sets the eligible successors of a leader that is being removed; empty otherwise.</summary>
    internal void SetSuccessors(IReadOnlyList<Member> successors)
    {
        replica.CheckOnPump();
        _successors = successors;
    }

    /// <summary>Called on each tick while the group is awake.</summary>
    internal void Ticked()
    {
        _ticks++;
        EndIfFinished();
        if (_node.LeaderId == Preferred)
            _isReassigned = false;
        if (!_node.IsLeader || _isInProgress)
            return;
        var reason = Reason();
        var isBalancing = reason == HandoverReason.Preferred && !_isReassigned;
        if (isBalancing && !services.Liveness.IsStable(Preferred))
            reason = HandoverReason.None;
        if (reason != _reason)
            Begin(reason);

        // A transfer needs a follower with the whole log. No such follower exists if the only copy of an uncommitted
        // entry is corrupt.
        if (reason == HandoverReason.Stuck && _ticks - _reasonSinceTick >= StuckTimeoutsMax * _electionTimeoutTicks)
            _node.StepDownIfDispensable();
        if (!_node.IsLeader)
            return;
        if (reason == HandoverReason.None || _ticks < _nextAttemptTick || FindSuccessor(reason) is not { } successor)
            return;
        if (isBalancing && IsDeferred && _deferredTicks++ < replica.Settings.DeferralTicksMax)
            return;
        if (!services.TryBeginHandover())
            return;
        if (_node.TransferLeadership(successor) == ProposeResult.Accepted)
            _isInProgress = true;
        else
            EndAttempt();
    }

    /// <summary>Ends the attempt once the leader has changed or the core has aborted the transfer.</summary>
    internal void EndIfFinished()
    {
        if (!_isInProgress || (_node.IsTransferring && replica.Health < ReplicaHealth.Failed))
            return;
        _isInProgress = false;
        EndAttempt();
    }

    /// <summary>Resets the state after this replica loses leadership.</summary>
    internal void LeadershipEnded()
    {
        EndIfFinished();
        _successors = [];
        _reason = HandoverReason.None;
    }

    private void EndAttempt()
    {
        services.EndHandover();
        _nextAttemptTick = _ticks + _pauseTicks;
        _pauseTicks = Math.Min(_pauseTicks * 2, _rebalanceTicks * 12);
    }

    private void Begin(HandoverReason reason)
    {
        _reason = reason;
        _reasonSinceTick = _ticks;
        _deferredTicks = 0;

        // Each group rebalances after a random delay, so that a returning broker does not receive all its leaderships
        // at once.
        var isUrgent = reason != HandoverReason.Preferred;
        _pauseTicks = isUrgent ? _electionTimeoutTicks : _rebalanceTicks;
        _nextAttemptTick =
            _ticks
            + reason switch
            {
                HandoverReason.Preferred => services.Random.Next(_rebalanceTicks + 1),
                HandoverReason.Stuck => _electionTimeoutTicks, // give a new leader time to commit
                _ => 0,
            };
    }

    private HandoverReason Reason()
    {
        if (!_node.IsLeader || _node.IsLoneVoter())
            return HandoverReason.None;
        if (!_node.HasCommittedOwnTerm)
            return replica.Corruption.Detected is not null ? HandoverReason.Stuck : HandoverReason.None;
        if (services.IsDraining)
            return HandoverReason.Draining;
        if (IsDiskFull)
            return HandoverReason.DiskFull;
        if (_successors.Count > 0)
            return HandoverReason.Leaving;
        if (replica.Corruption.Detected is not null)
            return HandoverReason.Corrupt;

        // If the others need this replica's vote, they also need its disk to commit, and a transfer could only fail.
        if (services.Disk.IsFailed && _node.IsDispensable && FindSuccessor(HandoverReason.DiskFailed) is not null)
            return HandoverReason.DiskFailed;
        if (IsInMaintenance)
            return FindSuccessor(HandoverReason.Maintenance) is null ? HandoverReason.None : HandoverReason.Maintenance;
        return Preferred != _node.SelfId && !Preferred.IsNone && FindSuccessor(HandoverReason.Preferred) is not null
            ? HandoverReason.Preferred
            : HandoverReason.None;
    }

    private NodeId? FindSuccessor(HandoverReason reason)
    {
        PeerProgress? best = null;
        var candidates = 0;
        foreach (ref readonly var peer in replica.Members.CopyProgress())
        {
            if (
                peer.Member.Node == _node.SelfId
                || peer.Member.Node == services.BrokerInMaintenance
                || !replica.Members.IsInSync(peer)
                || !IsEligibleSuccessor(reason, peer.Member)
            )
                continue;

            // For a full disk or corrupt log, pick the successor at random, because a replica with the same problem
            // declines the transfer. For a failed disk and in maintenance mode, a random choice spreads the load.
            candidates++;
            var isBetter = reason
                is HandoverReason.DiskFull
                    or HandoverReason.DiskFailed
                    or HandoverReason.Corrupt
                    or HandoverReason.Maintenance
                ? services.Random.Next(candidates) == 0
                : best is not { } known || peer.AckableIndex > known.AckableIndex;
            if (isBetter)
                best = peer;
        }

        return best?.Member.Node;
    }

    private bool IsEligibleSuccessor(HandoverReason reason, Member member) =>
        reason switch
        {
            _ when services.Disk.StateOf(member.Node) == DiskState.Failed => false,
            HandoverReason.Preferred => member.Node == Preferred
                && services.Disk.StateOf(Preferred) == DiskState.Healthy,
            HandoverReason.DiskFailed => services.Disk.IsMuchFaster(member.Node),
            HandoverReason.Leaving => _successors.Contains(member),
            _ => true,
        };

    private sealed class PreferOperation(LeadershipHandover handover, NodeId node) : ReplicaOperation
    {
        internal override void Execute(RaftReplica replica)
        {
            if (handover.Preferred == node)
                return;
            handover._isReassigned = !handover.Preferred.IsNone;
            handover.Preferred = node;
            handover._reason = HandoverReason.None;
            if (replica.Node.IsLeader && node != replica.Node.SelfId && !node.IsNone)
                replica.Node.Wake();
        }

        // Store the preference anyway, so that the reopened replica inherits it.
        internal override void Abandon(RaftReplica replica) => handover.Preferred = node;
    }

    private sealed class ReconsiderOperation : ReplicaOperation
    {
        internal override void Execute(RaftReplica replica)
        {
            if (replica.Node.IsLeader)
                replica.Node.Wake();
        }

        internal override void Abandon(RaftReplica replica) { }
    }
}
