using RaftLog.Primitives;
using RaftLog.Storage.Log.Caching;
using RaftLog.Storage.Log.Wal;
using RaftLog.Storage.Node;

namespace RaftLog.Storage.Log;

/// <summary>Services shared by all logs of a node.</summary>
/// <param name="Scheduler">Runs the flushes.</param>
/// <param name="Pool">The pool for read buffers.</param>
/// <param name="TailBudget">The limit on the total size of all logs' tail caches.</param>
/// <param name="Checkpoint">
/// The node's recovery checkpoint, which is invalidated before entries that it covers are dropped; may be null.
/// </param>
/// <param name="Folders">Creates the folders of the node's logs; null for a standalone log.</param>
public sealed record LogServices(
    IFlushScheduler Scheduler,
    PayloadPool Pool,
    TailCacheBudget TailBudget,
    RecoveryCheckpoint? Checkpoint = null,
    LogFolderCreator? Folders = null
)
{
    /// <summary>
    /// The minimum free disk space for produce requests, as passed to <see cref="FreeSpaceRule.For"/>.
    /// </summary>
    public long FreeDiskBytesMin { get; init; }

    /// <summary>See <see cref="FreeSpaceRule.CompactedSegmentBytesMax"/>; null for no limit.</summary>
    public long? CompactedSegmentBytesMax { get; init; }

    /// <summary>
    /// The reserved disk space that lets commands and elections be written on a full disk; null if there is no reserve.
    /// </summary>
    public DiskReserve? Reserve { get; init; }

    /// <summary>Makes small appends durable; null if every log fsyncs its own files.</summary>
    public WriteAheadLog? Wal { get; init; }

    /// <summary>
    /// Called before recovery truncates a tail that no interrupted write explains, so that it may hold acknowledged
    /// entries. May block.
    /// </summary>
    public Action<LogCorruption>? BeforeTruncatingCorruptTail { get; init; }

    /// <summary>Returns the options with the limits of this node.</summary>
    internal LogOptions Limit(LogOptions options) =>
        options.IsCompacted && CompactedSegmentBytesMax is { } bytesMax && bytesMax < options.SegmentBytes
            ? options with
            {
                SegmentBytes = bytesMax,
            }
            : options;
}
