using RaftLog.Primitives;
using RaftLog.Replication.Replicas;

namespace RaftLog.Replication.Partitions;

/// <summary>What only the pump knows of a replica, for somebody who looks for a fault. To ask for it wakes no group.</summary>
/// <param name="Leads">True while it leads, and a majority of the voters lives.</param>
/// <param name="LastIndex">Its last entry.</param>
/// <param name="AckableIndex">Up to here its disk has the log.</param>
/// <param name="InSync">The copies that keep up, as a leader sees them; empty on others.</param>
/// <param name="IsCatchUpHeldBack">True when a leader has sent its learners what it may for now.</param>
/// <param name="Moves">How many partitions share what this broker may send to learners.</param>
public sealed record ReplicaInspection(bool Leads, LogIndex LastIndex, LogIndex AckableIndex, IReadOnlyList<NodeId> InSync, bool IsCatchUpHeldBack, int Moves)
{
    /// <summary>The brokers that a leader's reassignment waits for, because its next step would leave no quorum without them.</summary>
    public IReadOnlyList<NodeId> AwaitedVoters { get; init; } = [];

    /// <summary>Any thread.</summary>
    internal static Task<ReplicaInspection> TakeAsync(RaftReplica replica, ReplicationServices services, PartitionMove move)
    {
        var operation = new Operation(services, move);
        replica.Post(operation);
        return operation.Task;
    }

    private sealed class Operation(ReplicationServices services, PartitionMove move) : ReplicaOperation
    {
        private readonly TaskCompletionSource<ReplicaInspection> _completion = new(TaskCreationOptions.RunContinuationsAsynchronously);

        internal Task<ReplicaInspection> Task => _completion.Task;

        internal override void Execute(RaftReplica replica)
        {
            var (inSync, isHeldBack) = (new List<NodeId>(), false);
            foreach (ref readonly var peer in replica.Members.CopyProgress())
            {
                if (replica.Members.IsInSync(peer)) inSync.Add(peer.Member.Node);
                isHeldBack |= peer.IsHeldBack;
            }

            var node = replica.Node;
            _completion.TrySetResult(new(replica.Members.LeadsLivingMajority, node.LastIndex, node.AckableIndex, inSync, isHeldBack, services.Moves)
            {
                AwaitedVoters = [.. move.AwaitedVoters.Select(static voter => voter.Node)],
            });
        }

        internal override void Abandon(RaftReplica replica) => _completion.TrySetResult(new(false, default, default, [], false, 0));

        internal override void Threw(RaftReplica replica) => Abandon(replica);
    }
}
