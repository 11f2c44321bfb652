using RaftLog.Primitives;
using RaftLog.Replication.Replicas;

namespace RaftLog.Replication.Partitions;

/// <summary>A diagnostic snapshot of a replica's pump-owned state. Taking it does not wake the group.</summary>
/// <param name="Leads">True if the replica is the leader and a majority of voters is alive.</param>
/// <param name="LastIndex">The last log index.</param>
/// <param name="AckableIndex">The highest index that is on the replica's disk.</param>
/// <param name="InSync">The ISR; empty on a non-leader.</param>
/// <param name="IsCatchUpThrottled">True if the leader is throttling learner catch-up.</param>
/// <param name="Reassignments">The number of reassignments that share this broker's learner bandwidth.</param>
public sealed record ReplicaInspection(
    bool Leads,
    LogIndex LastIndex,
    LogIndex AckableIndex,
    IReadOnlyList<NodeId> InSync,
    bool IsCatchUpThrottled,
    int Reassignments
)
{
    /// <summary>
    /// The brokers that a reassignment waits for, because the group would have no quorum without them after the next
    /// step.
    /// </summary>
    public IReadOnlyList<NodeId> AwaitedVoters { get; init; } = [];

    /// <summary>Captures the replica's state on its pump. Thread-safe.</summary>
    internal static Task<ReplicaInspection> TakeAsync(
        RaftReplica replica,
        ReplicationServices services,
        ReassignmentDriver reassignment
    )
    {
        var operation = new Operation(services, reassignment);
        replica.Post(operation);
        return operation.Task;
    }

    private sealed class Operation(ReplicationServices services, ReassignmentDriver reassignment) : ReplicaOperation
    {
        private readonly TaskCompletionSource<ReplicaInspection> _completion = new(
            TaskCreationOptions.RunContinuationsAsynchronously
        );

        internal Task<ReplicaInspection> Task => _completion.Task;

        internal override void Execute(RaftReplica replica)
        {
            var (inSync, isThrottled) = (new List<NodeId>(), false);
            foreach (ref readonly var peer in replica.Members.CopyProgress())
            {
                if (replica.Members.IsInSync(peer))
                    inSync.Add(peer.Member.Node);
                isThrottled |= peer.IsHeldBack;
            }

            var node = replica.Node;
            _completion.TrySetResult(
                new(
                    replica.Members.IsLeaderWithLiveQuorum,
                    node.LastIndex,
                    node.AckableIndex,
                    inSync,
                    isThrottled,
                    services.Reassignments
                )
                {
                    AwaitedVoters = [.. reassignment.AwaitedVoters.Select(static voter => voter.Node)],
                }
            );
        }

        internal override void Abandon(RaftReplica replica) =>
            _completion.TrySetResult(new(false, default, default, [], false, 0));

        internal override void OnException(RaftReplica replica) => Abandon(replica);
    }
}
