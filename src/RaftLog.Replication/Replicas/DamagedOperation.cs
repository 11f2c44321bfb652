using RaftLog.Storage.Log;

namespace RaftLog.Replication.Replicas;

/// <summary>A read found bytes that are not as they were written.</summary>
internal sealed class DamagedOperation(LogDamage damage) : ReplicaOperation
{
    internal override void Execute(RaftReplica replica) => replica.Care.Found(damage);

    internal override void Abandon(RaftReplica replica)
    {
    }
}
