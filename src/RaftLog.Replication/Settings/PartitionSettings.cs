using RaftLog.Configs;
using RaftLog.Storage.Log;
using RaftLog.Storage.Node;

namespace RaftLog.Replication.Settings;

/// <summary>
/// The part of a topic's configuration that its partitions act on. Replaced as a whole when the topic is altered.
/// </summary>
public sealed record PartitionSettings
{
    /// <summary>Uses the defaults of the configs.</summary>
    public PartitionSettings()
        : this(TopicSettings.Default) { }

    /// <summary>Reads the effective configs.</summary>
    public PartitionSettings(TopicSettings topic)
    {
        MinInSyncReplicas = topic.Get(TopicConfigs.MinInsyncReplicas);
        RetentionMs = topic.Get(TopicConfigs.RetentionMs);
        RetentionBytes = topic.Get(TopicConfigs.RetentionBytes);
        ShareRetention = topic.Get(TopicConfigs.ShareRetentionPolicy) switch
        {
            TopicConfigs.ShareRetentionWait => ShareRetention.Wait,
            TopicConfigs.ShareRetentionDeadLetter => ShareRetention.DeadLetter,
            _ => ShareRetention.Delete,
        };
        DeletesOldSegments = topic.DropsSegmentsByRetention;
        Compaction = topic.CleanupPolicy.HasFlag(CleanupPolicy.Compact) ? new(topic) : null;
        SegmentBytes = topic.Get(TopicConfigs.SegmentBytes);
        SegmentMs = topic.Get(TopicConfigs.SegmentMs);
        SegmentJitterMs = topic.Get(TopicConfigs.SegmentJitterMs);
        IndexIntervalBytes = topic.Get(TopicConfigs.IndexIntervalBytes);
        SyncsBeforeAck = topic.Get(TopicConfigs.RaftLogDurability) == TopicDurability.QuorumFsync;
    }

    /// <summary>
    /// The number of replicas that must acknowledge an acks=all produce. It matters only if it exceeds a majority, and
    /// is capped at the replica count.
    /// </summary>
    public int MinInSyncReplicas { get; init; }

    /// <summary>The age in ms after which whole segments are deleted; -1 for no limit.</summary>
    public long RetentionMs { get; init; }

    /// <summary>The log size in bytes above which the oldest segments are deleted; -1 for no limit.</summary>
    public long RetentionBytes { get; init; }

    /// <summary>The treatment of expired records that a share group has not finished.</summary>
    public ShareRetention ShareRetention { get; init; }

    /// <summary>False for compacted topics, whose old records stay.</summary>
    public bool DeletesOldSegments { get; init; }

    /// <summary>
    /// The compaction settings. Null if the topic is not compacted, or while some broker in the cluster cannot read
    /// compacted logs.
    /// </summary>
    public CompactionSettings? Compaction { get; init; }

    /// <summary>The tiered storage settings. They have no effect on a broker without an object store.</summary>
    public TieringSettings Tiering { get; init; }

    /// <summary>The size in bytes at which a segment is rolled.</summary>
    public int SegmentBytes { get; init; }

    /// <summary>
    /// The span of record timestamps, in ms, at which a segment is rolled. Uses the wall clock if the records have no
    /// timestamps.
    /// </summary>
    public long SegmentMs { get; init; }

    /// <summary>The maximum jitter subtracted from <see cref="SegmentMs"/>, chosen per segment.</summary>
    public long SegmentJitterMs { get; init; }

    /// <summary>Bytes of log between two entries of the sparse index.</summary>
    public int IndexIntervalBytes { get; init; }

    /// <summary>
    /// True when acknowledgements wait for fsync (quorum-fsync), false for the page cache (quorum-memory).
    /// </summary>
    public bool SyncsBeforeAck { get; init; }

    /// <summary>
    /// True for a coordinator's topic. Writes to such a topic do not cause logs with a write backlog to be throttled.
    /// Otherwise a bulk load would be throttled by its own commits (ADR 0023).
    /// </summary>
    public bool IsInternal { get; init; }

    /// <summary>True while the topic is copied from another cluster (ADR 0041).</summary>
    public bool IsMirrored { get; init; }

    /// <summary>The time of the topic's latest restore, unclean election or promotion, in Unix ms.</summary>
    public long? RecoveredAtMs { get; init; }

    /// <summary>True if uploaded segments may leave the disk.</summary>
    internal bool MayEvict => this is { Compaction: null, IsInternal: false, Tiering.Uploads: true };

    internal LogOptions ToLogOptions() =>
        new()
        {
            SegmentBytes = SegmentBytes,
            SegmentAge = Duration(SegmentMs),
            SegmentJitter = Duration(SegmentJitterMs),
            // A first copy of compacted records can span years within seconds.
            SegmentLifetimeMin = IsMirrored ? TimeSpan.FromMinutes(1) : TimeSpan.Zero,
            IndexIntervalBytes = IndexIntervalBytes,
            IsCompacted = Compaction is not null,
            AgesOnlyWithRecords = true,
            RecordPriority = IsInternal ? ReservePriority.Coordinator : ReservePriority.Records,
            SyncMode = SyncsBeforeAck ? SyncMode.Durable : SyncMode.Memory,
        };

    private static TimeSpan Duration(long ms) =>
        TimeSpan.FromMilliseconds(Math.Min(ms, (long)TimeSpan.MaxValue.TotalMilliseconds));
}
