using RaftLog.Storage.Log;

namespace RaftLog.Replication.Replicas;

/// <summary>Reports corruption found by a read.</summary>
internal sealed class CorruptionFoundOperation(LogCorruption corruption) : ReplicaOperation
{
    internal override void Execute(RaftReplica replica) => replica.Corruption.Found(corruption);

    internal override void Abandon(RaftReplica replica) { }
}
