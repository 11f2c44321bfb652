using RaftLog.Primitives;
using RaftLog.Storage.Disks;
using RaftLog.Storage.Node;

namespace RaftLog.Replication.Hosting;

/// <summary>Periodically records each log's durable position, where crash recovery starts. Best effort.</summary>
internal sealed class CheckpointWriter(
    ReplicaRegistry registry,
    RecoveryCheckpoint? checkpoint,
    TimeSpan interval,
    TimeProvider time
)
{
    private long _lastRun = time.GetTimestamp();

    /// <summary>Blocks.</summary>
    internal void WriteIfDue()
    {
        if (checkpoint is null || time.GetElapsedTime(_lastRun) < interval)
            return;
        _lastRun = time.GetTimestamp();
        try
        {
            if (Positions().Any(log => !checkpoint.TryGet(log.Group, out var known) || known != log.Entry))
                checkpoint.Write(Positions(), clean: false);
        }
        catch (DiskException)
        {
            // Ignored: the same disk fault also fails log writes, which report it.
        }
    }

    /// <summary>Lazily enumerates each log's current durable position.</summary>
    internal IEnumerable<(RaftGroupId Group, LogCheckpoint Entry)> Positions()
    {
        foreach (var replica in registry.All)
        {
            if (replica.Store.TakeCheckpoint() is { } position)
                yield return (replica.Store.Group, position);
        }
    }
}
