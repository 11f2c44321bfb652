using RaftLog.Storage.Node;

namespace RaftLog.Storage.Log;

/// <summary>The settings of one log. Settings that exist in Kafka have the same name and meaning.</summary>
public sealed record LogOptions
{
    /// <summary>
    /// Roll before a segment grows past this (<c>segment.bytes</c>). At least one entry goes into each segment.
    /// </summary>
    public long SegmentBytes { get; init; } = 1L << 30;

    /// <summary>
    /// Roll when a segment's record timestamps would span more than this (<c>segment.ms</c>). Without timestamps, the
    /// wall clock is used.
    /// </summary>
    public TimeSpan SegmentAge { get; init; } = TimeSpan.FromDays(7);

    /// <summary>
    /// The maximum per-segment jitter subtracted from <see cref="SegmentAge"/> (<c>segment.jitter.ms</c>).
    /// </summary>
    public TimeSpan SegmentJitter { get; init; }

    /// <summary>The wall-clock time for which the records' timestamps cannot roll a new segment.</summary>
    public TimeSpan SegmentLifetimeMin { get; init; }

    /// <summary>Roll when the sparse index of the segment would grow past this (<c>segment.index.bytes</c>).</summary>
    public int SegmentIndexBytes { get; init; } = 10 << 20;

    /// <summary>Bytes of log between two rows of the sparse index (<c>index.interval.bytes</c>).</summary>
    public int IndexIntervalBytes { get; init; } = 4096;

    /// <summary>
    /// True if compaction rewrites closed segments. Every segment then starts with a snapshot, because a rewrite must
    /// end at a snapshot.
    /// </summary>
    public bool IsCompacted { get; init; }

    /// <summary>The priority with which the log's records use the disk reserve.</summary>
    public ReservePriority RecordPriority { get; init; }

    /// <summary>True if a segment without records is not rolled by age, as in a partition's log.</summary>
    public bool AgesOnlyWithRecords { get; init; }

    /// <summary>Whether entries are acknowledged after the fsync or after the write.</summary>
    public SyncMode SyncMode { get; init; } = SyncMode.Durable;

    /// <summary>
    /// In <see cref="SyncMode.Memory"/>: the number of unsynced bytes that triggers a background fsync.
    /// </summary>
    public long BackgroundSyncBytes { get; init; } = 16 << 20;

    /// <summary>In <see cref="SyncMode.Memory"/>: the age of unsynced data that triggers a background fsync.</summary>
    public TimeSpan BackgroundSyncAge { get; init; } = TimeSpan.FromMilliseconds(500);

    /// <summary>
    /// The number of flushed bytes between writes of the active segment's index file. Recovery scans only the data
    /// after that index.
    /// </summary>
    public long CheckpointBytes { get; init; } = 128L << 20;

    /// <summary>Check each batch's CRC when it is read from disk for a consumer. Headers are always checked.</summary>
    public bool VerifyBatchCrcOnRead { get; init; } = true;
}
