using RaftLog.Storage.Log;

namespace RaftLog.Replication.Replicas;

/// <summary>Replaces a stopped replica with a newly opened instance. Thread-safe.</summary>
internal interface IReplicaReopener
{
    /// <summary>Schedules a corrupt replica to be reopened for a refill, on an I/O thread.</summary>
    void Refill(RaftReplica replica, LogCorruption corruption);

    /// <summary>Schedules a replica to be reopened after a disk failure, with backoff.</summary>
    void ReopenLater(RaftReplica replica);

    /// <summary>Reopens a replica on the calling thread. Blocks.</summary>
    void ReopenNow(RaftReplica replica);
}
