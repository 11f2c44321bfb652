namespace RaftLog.Replication.Replicas;

/// <summary>
/// An item in a group's mailbox. It runs on the pump, so it may access the group's state and must not block. An
/// instance may be queued only once at a time, because the mailbox is an intrusive list that does not allocate.
/// </summary>
internal abstract class ReplicaOperation
{
    internal ReplicaOperation? Next { get; set; }

    /// <summary>
    /// True if the operation could truncate the log, even after the earlier operations of its round. Called before that
    /// round begins.
    /// </summary>
    internal virtual bool MayTruncate(RaftReplica replica) => false;

    /// <summary>
    /// Runs the operation on <paramref name="replica"/>. Invoke callbacks through <see cref="RaftReplica.Defer"/>,
    /// never directly.
    /// </summary>
    internal abstract void Execute(RaftReplica replica);

    /// <summary>
    /// Called instead of <c>Execute</c> if the replica has stopped. Must complete any waiting caller.
    /// </summary>
    internal abstract void Abandon(RaftReplica replica);

    /// <summary>Called after the operation threw and stopped the replica. Must complete any waiting caller.</summary>
    internal virtual void OnException(RaftReplica replica) { }
}
