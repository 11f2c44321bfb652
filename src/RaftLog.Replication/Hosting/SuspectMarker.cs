using RaftLog.Primitives;
using RaftLog.Replication.Replicas;
using RaftLog.Storage.Node;

namespace RaftLog.Replication.Hosting;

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

        // The first save adds no flag, and completes once the replica's earlier saves are durable. A stopped replica
        // saves nothing more, so its flag is set in the journal for when it reopens.
        replica.MarkSuspect(
            () => Save(replica.Store.Group, ReplicaFlags.None),
            () => Save(replica.Store.Group, ReplicaFlags.Suspect)
        );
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
}
