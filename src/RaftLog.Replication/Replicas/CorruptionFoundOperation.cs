using RaftLog.Storage.Log;

namespace RaftLog.Replication.Replicas;

/// <summary>Reports corruption found by a read.</summary>
internal sealed class CorruptionFoundOperation(LogCorruption damage) : ReplicaOperation
{
    internal override void Execute(RaftReplica replica) => replica.Corruption.Found(damage);

    internal override void Abandon(RaftReplica replica)
    {
    }
}
