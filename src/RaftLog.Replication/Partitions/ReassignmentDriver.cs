using System.Collections.Immutable;
using RaftLog.Raft;
using RaftLog.Replication.Replicas;

namespace RaftLog.Replication.Partitions;

/// <summary>
/// Executes a partition reassignment (ADR 0008). Every replica knows the target, and the leader derives each step from
/// the current configuration. There is no other state, so a reassignment resumes after any failure. Used only on the
/// pump unless noted.
/// </summary>
internal sealed class ReassignmentDriver(RaftReplica replica, ReplicationServices services)
{
    private readonly RaftNode _node = replica.Node;
    private IReadOnlyList<Member>? _target;
    private bool _isTargetKnown;

    /// <summary>True while this replica is the leader and the members differ from the target.</summary>
    internal bool IsInProgress { get; private set; }

    /// <summary>See <see cref="ReassignmentStep.AwaitedVoters"/>, as of the last tick.</summary>
    internal IReadOnlyList<Member> AwaitedVoters { get; private set; } = [];

    /// <summary>True during a reassignment, the only time that a target is set.</summary>
    internal bool NeedsTicks => _target is not null;

    /// <summary>Sets the target voters; null keeps the current voters. Thread-safe.</summary>
    internal void SetTarget(ImmutableArray<Member>? target) => replica.Post(new SetTargetOperation(this, target));

    /// <summary>
    /// Copies the target from <paramref name="earlier"/>, the instance used before the replica was reopened.
    /// </summary>
    internal void Inherit(ReassignmentDriver earlier) =>
        (_target, _isTargetKnown) = (earlier._target, earlier._isTargetKnown);

    /// <summary>Takes the next step. Called on each tick.</summary>
    internal void TakeStep()
    {
        var step = _isTargetKnown && _node.IsLeader ? NextStep() : new ReassignmentStep(ReassignmentStepKind.Done);
        SetInProgress(step.Kind != ReassignmentStepKind.Done);
        AwaitedVoters = step.AwaitedVoters ?? [];
        replica.Handover.SetSuccessors(step.Kind == ReassignmentStepKind.HandOver ? _target! : []);
        if (!IsInProgress)
            return;
        _node.LearnerBytesPerTick = services.LearnerBytesPerTick;
        if (step.Change is { } change)
            _node.ProposeConfiguration(change, replica.NowMs);
    }

    /// <summary>Called when this replica loses leadership. The next leader continues the reassignment.</summary>
    internal void LeadershipEnded() => SetInProgress(false);

    private ReassignmentStep NextStep()
    {
        if (_target is null && _node.Configuration.Learners.Count == 0)
            return new ReassignmentStep(ReassignmentStepKind.Done);

        // A pending configuration change completes automatically, under this leader or the next.
        if (!_node.HasCommittedOwnTerm || _node.Configuration.IsJoint || _node.ConfigurationIndex > _node.CommitIndex)
            return new ReassignmentStep(ReassignmentStepKind.CatchUp);
        return ReassignmentStep.Next(
            _node.Configuration,
            _target,
            new Member(_node.SelfId, _node.ReplicaUuid),
            IsCaughtUp,
            IsHealthy,
            IsUnreachable
        );
    }

    /// <summary>
    /// True if the member lags by less than an election timeout, so promoting it will not delay commits (thesis
    /// §4.2.1). A former member that returned with an empty log must also have stopped being suspect, because a
    /// suspect's vote does not count toward a majority.
    /// </summary>
    private bool IsCaughtUp(Member member) =>
        _node.TryGetProgress(member.Node, out var progress)
        && progress.Member == member
        && progress.IsActive
        && !progress.IsReceivingSnapshot
        && !progress.IsSuspect
        && (progress.AckableIndex >= _node.LastIndex || progress.LagTicks < replica.Settings.Raft.ElectionTimeoutTicks);

    /// <summary>The core counts a stopped broker's replica as healthy until the broker has missed heartbeats.</summary>
    private bool IsHealthy(Member member) =>
        _node.TryGetProgress(member.Node, out var progress)
        && progress.Member == member
        && progress.IsHealthy
        && services.Liveness.IsConnected(member.Node);

    private bool IsUnreachable(Member member) =>
        _node.TryGetProgress(member.Node, out var progress) && progress.IsUnreachable;

    private void SetInProgress(bool isInProgress)
    {
        if (isInProgress == IsInProgress)
            return;
        IsInProgress = isInProgress;
        services.CountReassignment(isInProgress ? 1 : -1);
    }

    private sealed class SetTargetOperation(ReassignmentDriver driver, ImmutableArray<Member>? target)
        : ReplicaOperation
    {
        internal override void Execute(RaftReplica replica)
        {
            ApplyTarget();
            if (!replica.Node.IsLeader || driver.NextStep().Kind == ReassignmentStepKind.Done)
                return;
            replica.Node.Wake();
            driver.TakeStep();
        }

        // Store the target anyway, so that the reopened replica inherits it.
        internal override void Abandon(RaftReplica replica) => ApplyTarget();

        private void ApplyTarget() =>
            (driver._target, driver._isTargetKnown) = (target is { } members ? [.. members] : null, true);
    }
}
