using RaftLog.Replication.Replicas;
using RaftLog.Storage.Node;

namespace RaftLog.Replication.Hosting;

/// <summary>
/// Handles a data directory that was rolled back, so its replicas may have lost votes and acknowledged entries (ADR
/// 0006). Thread-safe.
/// </summary>
public sealed class RollbackState
{
    private readonly StateJournal _journal;
    private readonly ReplicaRegistry _registry;
    private SuspectMarker? _latest;
    private volatile bool _mayHaveLostReplicas;

    internal RollbackState(StateJournal journal, ReplicaRegistry registry) =>
        (_journal, _registry) = (journal, registry);

    /// <summary>
    /// True while a replica without a journal record may have been lost in the rollback, and so must start as a
    /// suspect. Set by <see cref="MarkAllSuspectAsync"/>.
    /// </summary>
    public bool MayHaveLostReplicas
    {
        get => _mayHaveLostReplicas;
        set => _mayHaveLostReplicas = value;
    }

    /// <summary>True while the partitions of a rolled-back directory are opened, also on a standalone broker.</summary>
    public bool MayHaveLostTerms
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    }

    /// <summary>
    /// The value to pass to <see cref="ApplyMissedMarker"/>. Read it before reading the replica's journal record.
    /// </summary>
    internal SuspectMarker? Latest => Volatile.Read(ref _latest);

    /// <summary>
    /// Marks every replica that has peers as suspect, whether open or not. Completes when the flags are durable.
    /// </summary>
    /// <exception cref="StateJournalFailedException">The state journal no longer accepts writes.</exception>
    public Task MarkAllSuspectAsync()
    {
        MayHaveLostReplicas = true;
        var marker = new SuspectMarker(_journal);
        using (_registry.ReplaceLock.EnterScope())
        {
            foreach (var (group, _) in _journal.ListReplicas())
                marker.Persist(group);

            // The order matters: a replica that opens concurrently either reads the updated record, sees _latest, or is
            // found by the loop below.
            Volatile.Write(ref _latest, marker);
            foreach (var replica in _registry.All)
                marker.Post(replica);
        }

        marker.Complete();
        return marker.Persisted;
    }

    /// <summary>Marks a newly opened replica as suspect if a rollback was detected while it was opening.</summary>
    /// <param name="replica">The replica, which must already be registered with the host.</param>
    /// <param name="before">The value of <see cref="Latest"/> before the replica's journal record was read.</param>
    internal void ApplyMissedMarker(RaftReplica replica, SuspectMarker? before)
    {
        var marker = Latest;
        if (marker != before)
            marker!.Post(replica);
    }
}
