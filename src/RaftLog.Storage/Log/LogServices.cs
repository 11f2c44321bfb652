using RaftLog.Primitives;
using RaftLog.Storage.Node;

namespace RaftLog.Storage.Log;

/// <summary>What a log shares with the other logs of its node.</summary>
/// <param name="Scheduler">Runs the flushes.</param>
/// <param name="Pool">Where buffers for reads come from.</param>
/// <param name="TailBudget">The bound on bytes kept in memory for tail reads, over all logs.</param>
/// <param name="Checkpoint">The node's record of how far logs were durable, told before entries it vouches for are dropped; or
/// null.</param>
/// <param name="Folders">Makes the folders of all logs of the node; null for a log that has a disk to itself.</param>
public sealed record LogServices(
    IFlushScheduler Scheduler, PayloadPool Pool, TailCacheBudget TailBudget, RecoveryCheckpoint? Checkpoint = null, FolderNames? Folders = null)
{
    /// <summary>The free space that produces leave, as <see cref="DiskSpaceMonitor"/> takes it. A rewrite gives up before it gets there.</summary>
    public long FreeDiskBytesMin { get; init; }

    /// <summary>The space for commands and elections on a full disk; null for none.</summary>
    public DiskReserve? Reserve { get; init; }
}
