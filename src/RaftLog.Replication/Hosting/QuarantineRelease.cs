using Microsoft.Extensions.Logging;
using RaftLog.Replication.Replicas;
using RaftLog.Storage.Disks;
using RaftLog.Storage.Node;

namespace RaftLog.Replication.Hosting;

/// <summary>
/// Deletes the quarantined logs whose records the other replicas have, so that a refill does not need room for its log
/// twice (ADR 0042). It runs only while space is short, because such a log may still repair another replica.
/// </summary>
internal sealed class QuarantineRelease(
    ReplicaRegistry registry,
    DataDirectory directory,
    Deletions deletions,
    IIoScheduler io,
    ILogger logger
)
{
    /// <summary>Starts the deletions. The next call repeats any that fail. Blocks.</summary>
    internal void Run()
    {
        foreach (var log in RedundantLog.List(directory.Disk))
        {
            if (registry.All.FirstOrDefault(each => each.Store.Directory == log.Directory) is { } replica)
                replica.Pump.Post(() => Check(replica, log));
        }
    }

    private void Check(RaftReplica replica, RedundantLog log)
    {
        if (replica.Corruption.IsStillRedundant(log.Term))
            replica.Pump.Defer(() => io.TryRun(new DelegateIoJob(() => Delete(replica, log))));
    }

    private void Delete(RaftReplica replica, RedundantLog log)
    {
        // An unclean election reads the quarantine under this lock, and replaces the replica.
        using (registry.ReplaceLock.EnterScope())
        {
            if (
                registry.IsStopped
                || registry.Find(replica.Id) != replica
                || !RedundantLog.List(directory.Disk).Contains(log)
            )
                return;
            try
            {
                directory.MoveToTrash(log.Path);
            }
            catch (DiskException)
            {
                return;
            }
        }

        Log.QuarantineReleased(logger, log.Path, replica.Log.Name);
        deletions.ScheduleTrashPurge();
    }
}
