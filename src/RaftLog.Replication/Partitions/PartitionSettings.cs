using RaftLog.Replication.Compaction;
using RaftLog.Storage.Log;

namespace RaftLog.Replication.Partitions;

/// <summary>The part of a topic's configuration that its partitions act on. Replaced as a whole when the topic is altered.</summary>
public sealed record PartitionSettings
{
    /// <summary>Replicas that must have a batch before acks=all is answered, if that is more than a majority; all of them where there are fewer.</summary>
    public int MinInSyncReplicas { get; init; } = 1;

    /// <summary>Age in ms after which whole segments go; -1 keeps them for ever.</summary>
    public long RetentionMs { get; init; } = 7L * 24 * 3600 * 1000;

    /// <summary>Size in bytes above which the oldest segments go; -1 for no bound.</summary>
    public long RetentionBytes { get; init; } = -1;

    /// <summary>False for compacted topics, whose old records stay.</summary>
    public bool DeletesOldSegments { get; init; } = true;

    /// <summary>When the log is compacted; null when it is not, also while some broker of the cluster could not read the outcome.</summary>
    public CompactionSettings? Compaction { get; init; }

    /// <summary>A segment's size in bytes at which the next one is started.</summary>
    public int SegmentBytes { get; init; } = 1 << 30;

    /// <summary>How much of its records' time a segment spans, in ms, before the next one is started; of the wall clock where they have none.</summary>
    public long SegmentMs { get; init; } = 7L * 24 * 3600 * 1000;

    /// <summary>At most so many ms are taken off <see cref="SegmentMs"/>, for each segment another part of them.</summary>
    public long SegmentJitterMs { get; init; }

    /// <summary>Bytes of log between two entries of the sparse index.</summary>
    public int IndexIntervalBytes { get; init; } = 4096;

    /// <summary>True when acknowledgements wait for fsync (quorum-fsync), false for the page cache (quorum-memory).</summary>
    public bool SyncsBeforeAck { get; init; } = true;

    /// <summary>True for a coordinator's topic. It slows no backlog down: a large load would do that to itself, by its commits (ADR 0023).</summary>
    public bool IsInternal { get; init; }

    /// <summary>What a partition's log is to know of it.</summary>
    internal LogOptions ToLogOptions() => new()
    {
        SegmentBytes = SegmentBytes,
        SegmentAge = Duration(SegmentMs),
        SegmentJitter = Duration(SegmentJitterMs),
        IndexIntervalBytes = IndexIntervalBytes,
        IsCompacted = Compaction is not null,
        HasRightOfWay = !IsInternal,
        SyncMode = SyncsBeforeAck ? SyncMode.Durable : SyncMode.Memory,
    };

    private static TimeSpan Duration(long ms) => TimeSpan.FromMilliseconds(Math.Min(ms, (long)TimeSpan.MaxValue.TotalMilliseconds));
}
