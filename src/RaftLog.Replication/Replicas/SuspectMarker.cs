using RaftLog.Primitives;
using RaftLog.Storage.Node;

namespace RaftLog.Replication.Replicas;

/// <summary>
/// Marks every replica that has peers as suspect after a data directory rollback. Completes when all flags are durable
/// in the journal.
/// </summary>
internal sealed class SuspectMarker(StateJournal journal) : IStateSaveListener
{
    private readonly TaskCompletionSource _persisted = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private int _awaited = 1;

    /// <summary>
    /// Completes when all flags are durable. Faults with <see cref="StateJournalFailedException"/> if the journal
    /// fails.
    /// </summary>
    internal Task Persisted => _persisted.Task;

    /// <summary>
    /// Marks an open or opening replica on its pump. Otherwise the replica's next save would overwrite the suspect
    /// flag.
    /// </summary>
    internal void Post(RaftReplica replica)
    {
        Interlocked.Increment(ref _awaited);
        replica.Post(new MarkSuspectOperation(this));
    }

    internal void Persist(RaftGroupId group)
    {
        Interlocked.Increment(ref _awaited);
        Save(group, ReplicaFlags.Suspect);
    }

    /// <summary>Signals that all replicas have been submitted.</summary>
    internal void Complete() => CompleteOne();

    void IStateSaveListener.OnStateSaved(RaftGroupId group, long ticket, StateJournalFailedException? failure)
    {
        if (failure is not null)
            _persisted.TrySetException(failure);
        CompleteOne();
    }

    private void Save(RaftGroupId group, ReplicaFlags flags)
    {
        if (journal.AddFlags(group, flags, this) == 0)
            CompleteOne();
    }

    private void CompleteOne()
    {
        if (Interlocked.Decrement(ref _awaited) == 0)
            _persisted.TrySetResult();
    }

    private sealed class MarkSuspectOperation(SuspectMarker marker) : ReplicaOperation
    {
        internal override void Execute(RaftReplica replica)
        {
            // A witness may not know the current voters, but it is never the only voter.
            if (replica.IsWitness || replica.Node.Configuration.HasOthersThan(replica.Node.SelfId))
                replica.Node.Distrust();
            replica.PersistSuspectFlags();
            // This save adds no flag. It completes once the earlier saves are durable.
            marker.Save(replica.Store.Group, ReplicaFlags.None);
        }

        /// <summary>A stopped replica saves nothing more, so set the flag in the journal for when it reopens.</summary>
        internal override void Abandon(RaftReplica replica) => marker.Save(replica.Store.Group, ReplicaFlags.Suspect);
    }
}
