using System.Collections.Immutable;
using RaftLog.Raft;
using RaftLog.Replication.Reading;
using RaftLog.Replication.Replicas;
using RaftLog.Replication.Replicas.Leadership;

namespace RaftLog.Replication.Partitions;

/// <summary>
/// Executes a partition reassignment (ADR 0008). Every replica knows the target, and the leader derives each step from
/// the current configuration. There is no other state, so a reassignment resumes after any failure. Used only on the
/// pump.
/// </summary>
internal sealed class ReassignmentDriver(
    PublishedPartition partition,
    RaftNode node,
    ReplicatedLog log,
    LeadershipHandover handover,
    CatchUpThrottle throttle,
    PeerLivenessMonitor liveness,
    int electionTimeoutTicks
)
{
    private IReadOnlyList<Member>? _target;
    private bool _isTargetKnown;

    /// <summary>True while this replica is the leader and the members differ from the target.</summary>
    internal bool IsInProgress { get; private set; }

    /// <summary>See <see cref="ReassignmentStep.AwaitedVoters"/>, as of the last tick.</summary>
    internal IReadOnlyList<Member> AwaitedVoters { get; private set; } = [];

    /// <summary>True during a reassignment, the only time that a target is set.</summary>
    internal bool NeedsTicks => _target is not null;

    /// <summary>
    /// A sole voter promotes learners only once the metadata lists them. If corruption later hides the promotion,
    /// recovery then still knows that other voters may exist (ADR 0043).
    /// </summary>
    private bool MayPromote =>
        node.Configuration.HasOthersThan(node.SelfId)
        || partition.ReportedConfigurationIndex >= node.ConfigurationIndex;

    /// <summary>
    /// Sets the target voters; null keeps the current voters. A stopped replica keeps them for its reopened instance.
    /// </summary>
    internal void SetTarget(ImmutableArray<Member>? target)
    {
        (_target, _isTargetKnown) = (target is { } members ? [.. members] : null, true);
        if (!log.IsLeader || NextStep().Kind == ReassignmentStepKind.Done)
            return;
        node.Wake();
        TakeStep();
    }

    /// <summary>
    /// Copies the target from <paramref name="earlier"/>, the instance used before the replica was reopened.
    /// </summary>
    internal void Inherit(ReassignmentDriver earlier) =>
        (_target, _isTargetKnown) = (earlier._target, earlier._isTargetKnown);

    /// <summary>Takes the next step. Called on each tick.</summary>
    internal void TakeStep()
    {
        var step = _isTargetKnown && node.IsLeader ? NextStep() : new ReassignmentStep(ReassignmentStepKind.Done);
        SetInProgress(step.Kind != ReassignmentStepKind.Done);
        AwaitedVoters = step.AwaitedVoters ?? [];
        handover.SetRemaining(step.Kind == ReassignmentStepKind.HandOver ? _target! : []);
        if (!IsInProgress)
            return;
        node.LearnerBytesPerTick = throttle.LearnerBytesPerTick;
        if (step.Change is { } change)
            node.ProposeConfiguration(change, log.NowMs);
    }

    /// <summary>Called when this replica loses leadership. The next leader continues the reassignment.</summary>
    internal void LeadershipEnded() => SetInProgress(false);

    private ReassignmentStep NextStep()
    {
        if (_target is null && node.Configuration.Learners.Count == 0)
            return new ReassignmentStep(ReassignmentStepKind.Done);

        // A pending configuration change completes automatically, under this leader or the next.
        if (!node.HasCommittedOwnTerm || node.Configuration.IsJoint || node.ConfigurationIndex > node.CommitIndex)
            return new ReassignmentStep(ReassignmentStepKind.CatchUp);
        return ReassignmentStep.Next(
            node.Configuration,
            _target,
            node.Self(),
            member => MayPromote && IsCaughtUp(member),
            IsHealthy,
            IsUnavailable,
            partition.ReassignmentReplicaCount
        );
    }

    /// <summary>
    /// True if the member lags by less than an election timeout, so promoting it will not delay commits (thesis
    /// §4.2.1). A former member that returned with an empty log must also have stopped being suspect, because a
    /// suspect's vote does not count toward a majority.
    /// </summary>
    private bool IsCaughtUp(Member member) =>
        node.TryGetProgress(member.Node, out var progress)
        && progress.Member == member
        && progress.IsActive
        && !progress.IsReceivingSnapshot
        && !progress.IsSuspect
        && (progress.AckableIndex >= node.LastIndex || progress.LagTicks < electionTimeoutTicks);

    /// <summary>The core counts a stopped broker's replica as healthy until the broker has missed heartbeats.</summary>
    private bool IsHealthy(Member member) =>
        node.TryGetProgress(member.Node, out var progress)
        && progress.Member == member
        && progress.IsHealthy
        && liveness.IsConnected(member.Node);

    /// <summary>A full replica that has fallen behind is as unable to catch up as one that is down.</summary>
    private bool IsUnavailable(Member member) =>
        node.TryGetProgress(member.Node, out var progress)
        && progress is { IsUnreachable: true } or { LacksSpace: true, IsHealthy: false };

    private void SetInProgress(bool isInProgress)
    {
        if (isInProgress == IsInProgress)
            return;
        IsInProgress = isInProgress;
        throttle.CountReassignment(isInProgress ? 1 : -1);
    }
}
