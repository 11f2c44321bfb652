namespace RaftLog.Replication.Replicas;

/// <summary>Closes a replica. All later operations are abandoned.</summary>
/// <param name="stopped">Set once the operation has run.</param>
/// <param name="savesState">True if the log is kept, so the state should be saved for the next startup.</param>
internal sealed class CloseOperation(ManualResetEventSlim stopped, bool savesState) : ReplicaOperation, IDeferred
{
    internal override void Execute(RaftReplica replica)
    {
        // Defer first, so that the event is set even if Stop throws.
        replica.Defer(this);
        replica.Stop(ReplicaHealth.Closed, savesState);
    }

    internal override void Abandon(RaftReplica replica) => Execute(replica);

    public void Deliver() => stopped.Set();
}
