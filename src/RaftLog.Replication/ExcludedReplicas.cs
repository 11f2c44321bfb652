using RaftLog.Primitives;
using RaftLog.Replication.Replicas;
using RaftLog.Storage.Disks;
using RaftLog.Storage.Node;

namespace RaftLog.Replication;

/// <summary>
/// Replicas that their groups have left behind. Their logs go; their terms and votes stay on record, since they still count among those that have not
/// heard of it.
/// </summary>
internal sealed class ExcludedReplicas(ReplicationEnvironment environment)
{
    /// <summary>True when nothing but the record is left.</summary>
    internal static bool IsEmptied(in JournaledReplica replica) =>
        (replica.Flags & (ReplicaFlags.Refilling | ReplicaFlags.HasLog)) == ReplicaFlags.Refilling;

    /// <summary>Closes a replica and moves its folder to the trash. Blocks.</summary>
    /// <param name="key">Under what it is stored.</param>
    /// <param name="open">The replica, which nobody finds any more; null when it is not open.</param>
    /// <param name="directory">Its folder.</param>
    /// <param name="reportedIn">The term of the leader that reported its leaving.</param>
    internal void ThrowOut(RaftGroupId key, RaftReplica? open, string directory, Term reportedIn)
    {
        open?.Close(keepsState: false);
        RecordLossOfLog(key);
        environment.Checkpoint?.Forget(key, LogIndex.Zero);
        environment.Directory.MoveToTrash(directory);
        if (environment.Journal.TryGet(key, out var replica)) environment.Journal.Save(key, Emptied(replica, reportedIn));
        else environment.Journal.Delete(key);
    }

    /// <summary>
    /// What stays of a replica that has left its group. A leader of before, which does not know yet, must find it in the term that it has left in:
    /// its acknowledgements would count there.
    /// </summary>
    internal static JournaledReplica Emptied(in JournaledReplica replica, Term term)
    {
        var flags = (replica.Flags & ReplicaFlags.MemoryDurability) | ReplicaFlags.Suspect | ReplicaFlags.Refilling;
        return term > replica.Term ? new JournaledReplica(term, NodeId.None, replica.ReplicaUuid, flags) : replica with { Flags = flags };
    }

    /// <summary>
    /// Marks the replica as refilling, durably, so that a start after a crash does not report its missing log as corruption. The journal still says that it
    /// has a log, so that such a start finds a folder that was not moved yet.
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
            // Deleting the replica frees space. A crash before the journal catches up costs a false report of corruption, and no data.
        }
    }
}
