using RaftLog.Primitives;
using RaftLog.Raft;

namespace RaftLog.Replication.Replicas;

/// <summary>Queries and changes a group's membership, and exposes the leader's view of each member.</summary>
internal sealed class RaftMembers(RaftReplica replica, PeerLivenessMonitor liveness)
{
    private PeerProgress[] _progress = [];

    /// <summary>Proposes a membership change. <c>Accepted</c> means that the change has started. Thread-safe.</summary>
    internal Task<ProposeResult> ChangeAsync(RaftConfigurationChange change)
    {
        var operation = new RequestOperation(replica => replica.Node.ProposeConfiguration(change, replica.NowMs));
        replica.Post(operation);
        return operation.Task;
    }

    /// <summary>
    /// Returns the index of the newest local configuration, and whether this replica is a member of it. Thread-safe.
    /// </summary>
    internal Task<(LogIndex Index, bool IsMember)> DescribeOwnAsync()
    {
        var operation = new DescribeOwnOperation();
        replica.Post(operation);
        return operation.Task;
    }

    /// <summary>Describes this replica's log, in any role. Thread-safe.</summary>
    internal Task<ReplicaDescription> DescribeLogAsync()
    {
        var operation = new DescribeLogOperation();
        replica.Post(operation);
        return operation.Task;
    }

    /// <summary>
    /// Returns the progress of all members, including the leader; empty on a non-leader. Thread-safe.
    /// </summary>
    internal Task<IReadOnlyList<PeerProgress>> DescribeAsync()
    {
        var operation = new DescribeOperation();
        replica.Post(operation);
        return operation.Task;
    }

    /// <summary>Like <c>DescribeAsync</c>, for callers on the pump. The span is valid until the next call.</summary>
    internal ReadOnlySpan<PeerProgress> CopyProgress()
    {
        replica.CheckOnPump();
        var count = replica.Node.CopyProgress(_progress);
        if (count > _progress.Length)
        {
            _progress = new PeerProgress[count];
            replica.Node.CopyProgress(_progress);
        }

        return _progress.AsSpan(0, count);
    }

    /// <summary>
    /// Reports that a broker is down or has restarted. Wakes a quiesced group only if the broker is already back,
    /// because no later event would trigger a probe of that broker's replica. Thread-safe.
    /// </summary>
    internal void BrokerLost(NodeId broker) => replica.Post(new BrokerLostOperation(broker, liveness));

    /// <summary>
    /// Marks the members on dead brokers as lost, so that a new leader does not wait for them; pump only.
    /// </summary>
    internal void LeadershipBegan()
    {
        foreach (var member in replica.Node.Configuration.AllMembers())
        {
            if (member.Node != replica.Node.SelfId && !liveness.IsAlive(member.Node))
                replica.Node.BrokerLost(member.Node);
        }
    }

    /// <summary>
    /// True for an in-sync, non-witness voter; pump only. Also checks broker liveness, because the core's view is
    /// frozen while the group is quiesced.
    /// </summary>
    internal bool IsInSync(in PeerProgress peer) =>
        peer.IsVoter
        && !peer.IsWitness
        && peer.IsInSync
        && (peer.Member.Node == replica.Node.SelfId || liveness.IsAlive(peer.Member.Node));

    private sealed class BrokerLostOperation(NodeId broker, PeerLivenessMonitor liveness) : ReplicaOperation
    {
        internal override void Execute(RaftReplica replica)
        {
            replica.Node.BrokerLost(broker);
            if (liveness.IsAlive(broker) && replica.Node.Configuration.Find(broker) is not null)
                replica.Node.Wake();
        }

        internal override void Abandon(RaftReplica replica) { }
    }

    /// <summary>
    /// True if this replica is the leader and a majority of voters is alive; pump only. A quiesced leader whose
    /// followers die keeps its role until a request wakes it.
    /// </summary>
    internal bool IsLeaderWithLiveQuorum =>
        replica.IsLeader
        && IsMajorityAlive(replica.Node.Configuration.Voters)
        && IsMajorityAlive(replica.Node.Configuration.OutgoingVoters);

    private bool IsMajorityAlive(IReadOnlyList<Member> voters) =>
        voters.Count == 0
        || voters.Count(voter => voter.Node == replica.Node.SelfId || liveness.IsAlive(voter.Node)) > voters.Count / 2;

    private sealed class DescribeOwnOperation : ReplicaOperation
    {
        private readonly TaskCompletionSource<(LogIndex Index, bool IsMember)> _completion = new(
            TaskCreationOptions.RunContinuationsAsynchronously
        );

        internal Task<(LogIndex Index, bool IsMember)> Task => _completion.Task;

        internal override void Execute(RaftReplica replica) =>
            _completion.TrySetResult(
                (
                    replica.Node.ConfigurationIndex,
                    replica.Node.Configuration.IsMember(new Member(replica.Node.SelfId, replica.Node.ReplicaUuid))
                )
            );

        internal override void Abandon(RaftReplica replica) => Execute(replica);
    }

    private sealed class DescribeLogOperation : ReplicaOperation
    {
        private readonly TaskCompletionSource<ReplicaDescription> _completion = new(
            TaskCreationOptions.RunContinuationsAsynchronously
        );

        internal Task<ReplicaDescription> Task => _completion.Task;

        internal override void Execute(RaftReplica replica) => _completion.TrySetResult(ReplicaDescription.Of(replica));

        internal override void Abandon(RaftReplica replica) => Execute(replica);
    }

    private sealed class DescribeOperation : ReplicaOperation, IDeferred
    {
        private readonly TaskCompletionSource<IReadOnlyList<PeerProgress>> _completion = new(
            TaskCreationOptions.RunContinuationsAsynchronously
        );
        private PeerProgress[] _found = [];

        internal Task<IReadOnlyList<PeerProgress>> Task => _completion.Task;

        internal override void Execute(RaftReplica replica)
        {
            _found = replica.Members.CopyProgress().ToArray();
            replica.Defer(this);
        }

        internal override void Abandon(RaftReplica replica) => replica.Defer(this);

        internal override void OnException(RaftReplica replica) => replica.Defer(this);

        public void Deliver() => _completion.TrySetResult(_found);
    }
}
