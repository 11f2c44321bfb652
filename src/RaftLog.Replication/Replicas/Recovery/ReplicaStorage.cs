using RaftLog.Primitives;
using RaftLog.Storage.Disks;
using RaftLog.Storage.Log;
using RaftLog.Storage.Node;

namespace RaftLog.Replication.Replicas.Recovery;

/// <summary>The files and journal records of a broker's replicas. Methods that touch files block.</summary>
/// <param name="directory">The data directory.</param>
/// <param name="journal">The state journal.</param>
/// <param name="logs">The services of all logs.</param>
internal sealed class ReplicaStorage(DataDirectory directory, StateJournal journal, LogServices logs)
{
    /// <summary>A replica without a journal record starts anew, whatever the checkpoint says.</summary>
    private readonly HashSet<RaftGroupId> _journaledAtStartup =
    [
        .. journal.ListReplicas().Select(static each => each.Key),
    ];

    internal DataDirectory Directory => directory;

    internal StateJournal Journal => journal;

    internal LogServices Logs => logs;

    /// <summary>True if only the replica's journal record remains.</summary>
    internal static bool IsEmptied(in JournaledReplica replica) =>
        (replica.Flags & (ReplicaFlags.Refilling | ReplicaFlags.HasLog)) == ReplicaFlags.Refilling;

    /// <summary>
    /// Returns the journal record to keep for a removed replica. Its term is at least the term of the removal, so that
    /// the replica rejects a stale leader that would still count the replica's acknowledgements.
    /// </summary>
    internal static JournaledReplica Emptied(in JournaledReplica replica, Term term)
    {
        var flags = (replica.Flags & ReplicaFlags.MemoryDurability) | ReplicaFlags.Suspect | ReplicaFlags.Refilling;
        return term > replica.Term
            ? new JournaledReplica(term, NodeId.None, replica.ReplicaUuid, flags)
            : replica with
            {
                Flags = flags,
            };
    }

    /// <summary>Lists the journal keys of the replicas and witnesses that may have data on disk.</summary>
    internal IEnumerable<RaftGroupId> ListStored() =>
        journal.ListReplicas().Where(static each => !IsEmptied(each.Value)).Select(static each => each.Key);

    internal LogCheckpoint? CheckpointAtStartup(RaftGroupId key) =>
        _journaledAtStartup.Contains(key) ? logs.Checkpoint?.AtStartup(key) : null;

    /// <summary>Opens a log without a replica.</summary>
    internal RecoveredLog OpenLog(
        RaftGroupId key,
        string folder,
        LogOptions options,
        LogCheckpoint? checkpoint = null,
        CorruptionTolerance tolerance = CorruptionTolerance.None
    ) => PartitionLog.Open(directory.Disk, folder, key, options, checkpoint, logs, hasFailed: false, tolerance);

    /// <summary>Drops a log's checkpoint, which would make a shorter log look corrupt at the next startup.</summary>
    internal void ForgetCheckpoint(RaftGroupId key) => logs.Checkpoint?.Forget(key, LogIndex.Zero);

    internal void Quarantine(RaftGroupId key, string folder)
    {
        ForgetCheckpoint(key);
        directory.Quarantine(folder);
    }

    /// <summary>
    /// Moves the closed log of a replica that was removed from its group to the trash. Its term and vote stay in the
    /// journal, because members that have not seen the removal still count the replica as a voter.
    /// </summary>
    /// <param name="key">The replica's key in the state journal.</param>
    /// <param name="folder">The replica's directory.</param>
    /// <param name="reportedIn">The term of the leader that reported the removal.</param>
    internal void DeleteExcluded(RaftGroupId key, string folder, Term reportedIn)
    {
        // First mark the replica as refilling, so that crash recovery does not report the missing log as corruption.
        // HasLog stays set, so that recovery finds a directory that was not moved yet.
        journal.AddFlags(key, ReplicaFlags.Suspect | ReplicaFlags.Refilling);
        try
        {
            journal.MakeDurable();
        }
        catch (DiskException e) when (e.Failure == DiskFailure.Full)
        {
            // Continue, since deleting frees space. A crash before the journal is written causes a false corruption
            // report, but no data loss.
        }

        ForgetCheckpoint(key);
        directory.MoveToTrash(folder);
        if (journal.TryGet(key, out var replica))
            journal.Save(key, Emptied(replica, reportedIn));
        else
            journal.Delete(key);
    }
}
