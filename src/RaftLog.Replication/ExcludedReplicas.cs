using RaftLog.Primitives;
using RaftLog.Replication.Replicas;
using RaftLog.Storage.Disks;
using RaftLog.Storage.Node;

namespace RaftLog.Replication;

/// <summary>
/// Deletes the logs of replicas that were removed from their groups. Their terms and votes stay in the journal, because
/// members that have not seen the removal still count these replicas as voters.
/// </summary>
internal sealed class ExcludedReplicas(ReplicationEnvironment environment)
{
    /// <summary>True if only the replica's journal record remains.</summary>
    internal static bool IsEmptied(in JournaledReplica replica) =>
        (replica.Flags & (ReplicaFlags.Refilling | ReplicaFlags.HasLog)) == ReplicaFlags.Refilling;

    /// <summary>Closes a replica and moves its folder to the trash. Blocks.</summary>
    /// <param name="key">The replica's key in the state journal.</param>
    /// <param name="open">The replica, already unregistered from the host; null if it is not open.</param>
    /// <param name="directory">The replica's directory.</param>
    /// <param name="reportedIn">The term of the leader that reported the removal.</param>
    internal void DeleteReplica(RaftGroupId key, RaftReplica? open, string directory, Term reportedIn)
    {
        open?.Close(savesState: false);
        RecordLossOfLog(key);
        environment.Checkpoint?.Forget(key, LogIndex.Zero);
        environment.Directory.MoveToTrash(directory);
        if (environment.Journal.TryGet(key, out var replica))
            environment.Journal.Save(key, Emptied(replica, reportedIn));
        else
            environment.Journal.Delete(key);
    }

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

    /// <summary>
    /// Durably marks the replica as refilling, so that crash recovery does not report the missing log as corruption.
    /// The <c>HasLog</c> flag stays set, so that recovery finds a directory that was not moved yet.
    /// </summary>
    private void RecordLossOfLog(RaftGroupId key)
    {
        environment.Journal.AddFlags(key, ReplicaFlags.Suspect | ReplicaFlags.Refilling);
        try
        {
            environment.Journal.MakeDurable();
        }
        catch (DiskException e) when (e.Failure == DiskFailure.Full)
        {
            // Continue, since deleting frees space. A crash before the journal is written causes a false corruption
            // report, but no data loss.
        }
    }
}
