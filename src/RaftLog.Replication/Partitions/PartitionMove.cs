using System.Collections.Immutable;
using RaftLog.Raft;
using RaftLog.Replication.Replicas;

namespace RaftLog.Replication.Partitions;

/// <summary>
/// Moves a partition to other brokers (ADR 0008). Every replica knows the target, and whichever leads takes the next step from what the
/// configuration says: nothing of a move is remembered anywhere else, so it goes on after any failure. For the pump only, unless a member says
/// otherwise.
/// </summary>
internal sealed class PartitionMove(RaftReplica replica, ReplicationServices services)
{
    private readonly RaftNode _node = replica.Node;
    private IReadOnlyList<Member>? _target;
    private bool _isTargetKnown;

    /// <summary>True while this replica leads and its group's members are not those wanted.</summary>
    internal bool IsUnderWay { get; private set; }

    /// <summary>See <see cref="MoveStep.AwaitedVoters"/>, as of the last tick.</summary>
    internal IReadOnlyList<Member> AwaitedVoters { get; private set; } = [];

    /// <summary>There is a target only while the partition moves.</summary>
    internal bool NeedsTicks => _target is not null;

    /// <summary>Says who should vote; null when the present members should stay. Any thread.</summary>
    internal void SetTarget(ImmutableArray<Member>? target) => replica.Post(new SetTargetOperation(this, target));

    /// <summary>Takes over what <paramref name="earlier"/>, of the same replica before it was opened anew, had been told.</summary>
    internal void Inherit(PartitionMove earlier) => (_target, _isTargetKnown) = (earlier._target, earlier._isTargetKnown);

    /// <summary>Takes the next step, at a tick.</summary>
    internal void TakeStep()
    {
        var step = _isTargetKnown && _node.IsLeader ? NextStep() : new MoveStep(MoveStepKind.Done);
        SetUnderWay(step.Kind != MoveStepKind.Done);
        AwaitedVoters = step.AwaitedVoters ?? [];
        replica.Handover.LeaveTo(step.Kind == MoveStepKind.HandOver ? _target! : []);
        if (!IsUnderWay) return;
        _node.LearnerBytesPerTick = services.LearnerBytesPerTick;
        if (step.Change is { } change) _node.ProposeConfiguration(change, replica.NowMs);
    }

    /// <summary>This replica leads no more: its successor goes on.</summary>
    internal void LeadershipEnded() => SetUnderWay(false);

    private MoveStep NextStep()
    {
        if (_target is null && _node.Configuration.Learners.Count == 0) return new MoveStep(MoveStepKind.Done);

        // A change under way ends by itself, under this leader or the next.
        if (!_node.HasCommittedOwnTerm || _node.Configuration.IsJoint || _node.ConfigurationIndex > _node.CommitIndex) return new MoveStep(MoveStepKind.CatchUp);
        return MoveStep.Next(_node.Configuration, _target, new Member(_node.SelfId, _node.ReplicaUuid), IsCaughtUp, IsHealthy, IsUnreachable);
    }

    /// <summary>
    /// It holds what was the end less than an election timeout ago: promoting it holds up nothing (thesis §4.2.1). One that was here before and
    /// came back empty must know, too, that it is full again: until then, its vote makes no majority.
    /// </summary>
    private bool IsCaughtUp(Member member) =>
        _node.TryGetProgress(member.Node, out var progress)
        && progress.Member == member
        && progress.IsActive
        && !progress.IsReceivingSnapshot
        && !progress.IsSuspect
        && (progress.AckableIndex >= _node.LastIndex || progress.LagTicks < replica.Settings.Raft.ElectionTimeoutTicks);

    private bool IsHealthy(Member member) => _node.TryGetProgress(member.Node, out var progress) && progress.Member == member && progress.IsHealthy;

    private bool IsUnreachable(Member member) => _node.TryGetProgress(member.Node, out var progress) && progress.IsUnreachable;

    private void SetUnderWay(bool isUnderWay)
    {
        if (isUnderWay == IsUnderWay) return;
        IsUnderWay = isUnderWay;
        services.CountMove(isUnderWay ? 1 : -1);
    }

    private sealed class SetTargetOperation(PartitionMove move, ImmutableArray<Member>? target) : ReplicaOperation
    {
        internal override void Execute(RaftReplica replica)
        {
            Take();
            if (!replica.Node.IsLeader || move.NextStep().Kind == MoveStepKind.Done) return;
            replica.Node.Wake();
            move.TakeStep();
        }

        // For the replica that will take this one's place.
        internal override void Abandon(RaftReplica replica) => Take();

        private void Take() => (move._target, move._isTargetKnown) = (target is { } members ? [.. members] : null, true);
    }
}
