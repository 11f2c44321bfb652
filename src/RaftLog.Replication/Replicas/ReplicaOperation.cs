namespace RaftLog.Replication.Replicas;

/// <summary>
/// An item in a replica's mailbox. It runs on the pump, so it may access the replica's state and must not block. An
/// instance may be queued only once at a time, because the mailbox is an intrusive list that does not allocate.
/// </summary>
internal abstract class ReplicaOperation
{
    internal ReplicaOperation? Next { get; set; }

    /// <summary>
    /// True if the operation could truncate the log, even after the earlier operations of its round. Read before that
    /// round begins.
    /// </summary>
    internal virtual bool MayTruncate => false;

    /// <summary>Runs the operation. It must defer callbacks to clients, and never invoke them directly.</summary>
    internal abstract void Execute();

    /// <summary>
    /// Called instead of <c>Execute</c> if the replica has stopped. Must complete any waiting caller.
    /// </summary>
    internal virtual void Abandon() { }

    /// <summary>Called after the operation threw and stopped the replica. Must complete any waiting caller.</summary>
    internal virtual void OnException() { }
}
