using System.Globalization;

namespace RaftLog.Configs;

/// <summary>The policy for removing old data (<c>cleanup.policy</c>).</summary>
[Flags]
public enum CleanupPolicy
{
    /// <summary>No data is removed.</summary>
    None = 0,

    /// <summary>Whole segments are deleted by age and size.</summary>
    Delete = 1,

    /// <summary>The latest record of each key is kept.</summary>
    Compact = 2,
}

/// <summary>The codec batches are stored with (<c>compression.type</c>).</summary>
public enum TopicCompression
{
    /// <summary>Keeps the producer's codec.</summary>
    Producer,

    /// <summary>Not compressed.</summary>
    Uncompressed,

    /// <summary>gzip.</summary>
    Gzip,

    /// <summary>snappy.</summary>
    Snappy,

    /// <summary>lz4.</summary>
    Lz4,

    /// <summary>zstd.</summary>
    Zstd,
}

/// <summary>The source of record timestamps (<c>message.timestamp.type</c>).</summary>
public enum TopicTimestampType
{
    /// <summary>Set by the producer.</summary>
    CreateTime,

    /// <summary>Set by the leader on append.</summary>
    LogAppendTime,
}

/// <summary>The durability guarantee of acks=all (<c>raftlog.durability</c>).</summary>
public enum TopicDurability
{
    /// <summary>Fsynced on a majority.</summary>
    QuorumFsync,

    /// <summary>In the page cache of a majority.</summary>
    QuorumMemory,
}

/// <summary>A topic's effective configs, parsed. Names and units are those of the Kafka configs.</summary>
public sealed record TopicSettings
{
    /// <summary><c>cleanup.policy</c></summary>
    public required CleanupPolicy CleanupPolicy { get; init; }

    /// <summary><c>retention.ms</c>; -1 for no limit.</summary>
    public required long RetentionMs { get; init; }

    /// <summary><c>retention.bytes</c> of each partition; -1 for no limit.</summary>
    public required long RetentionBytes { get; init; }

    /// <summary><c>segment.bytes</c></summary>
    public required int SegmentBytes { get; init; }

    /// <summary><c>segment.ms</c></summary>
    public required long SegmentMs { get; init; }

    /// <summary><c>segment.jitter.ms</c></summary>
    public required long SegmentJitterMs { get; init; }

    /// <summary><c>index.interval.bytes</c></summary>
    public required int IndexIntervalBytes { get; init; }

    /// <summary><c>file.delete.delay.ms</c></summary>
    public required long FileDeleteDelayMs { get; init; }

    /// <summary><c>max.message.bytes</c>: the largest batch.</summary>
    public required int MaxMessageBytes { get; init; }

    /// <summary><c>compression.type</c></summary>
    public required TopicCompression Compression { get; init; }

    /// <summary><c>compression.gzip.level</c>; -1 for the library default.</summary>
    public required int CompressionGzipLevel { get; init; }

    /// <summary><c>compression.lz4.level</c></summary>
    public required int CompressionLz4Level { get; init; }

    /// <summary><c>compression.zstd.level</c></summary>
    public required int CompressionZstdLevel { get; init; }

    /// <summary><c>message.timestamp.type</c></summary>
    public required TopicTimestampType TimestampType { get; init; }

    /// <summary><c>message.timestamp.before.max.ms</c></summary>
    public required long TimestampBeforeMaxMs { get; init; }

    /// <summary><c>message.timestamp.after.max.ms</c></summary>
    public required long TimestampAfterMaxMs { get; init; }

    /// <summary><c>raftlog.key.schema.validation</c></summary>
    public bool ValidatesKeySchemas { get; init; }

    /// <summary><c>raftlog.value.schema.validation</c></summary>
    public bool ValidatesValueSchemas { get; init; }

    /// <summary><c>min.insync.replicas</c></summary>
    public required int MinInsyncReplicas { get; init; }

    /// <summary><c>delete.retention.ms</c></summary>
    public required long DeleteRetentionMs { get; init; }

    /// <summary><c>min.compaction.lag.ms</c></summary>
    public required long MinCompactionLagMs { get; init; }

    /// <summary><c>max.compaction.lag.ms</c></summary>
    public required long MaxCompactionLagMs { get; init; }

    /// <summary><c>min.cleanable.dirty.ratio</c></summary>
    public required double MinCleanableDirtyRatio { get; init; }

    /// <summary><c>errors.deadletterqueue.group.enable</c></summary>
    public bool AcceptsDeadLetters { get; init; }

    /// <summary><c>raftlog.share.scheduling.enable</c></summary>
    public bool SchedulesByHeader { get; init; }

    /// <summary><c>share.retention.policy</c></summary>
    public string ShareRetentionPolicy { get; init; } = TopicConfigs.ShareRetentionDelete;

    /// <summary>
    /// The age in ms at which retention may take a record from a share group; <see cref="long.MaxValue"/> for never.
    /// </summary>
    public long RecordAgeMsMax =>
        DropsSegmentsByRetention && RetentionMs >= 0 && ShareRetentionPolicy != TopicConfigs.ShareRetentionWait
            ? RetentionMs
            : long.MaxValue;

    /// <summary><c>flush.messages</c>. Stored only; it does not affect durability.</summary>
    public required long FlushMessages { get; init; }

    /// <summary><c>flush.ms</c>. Stored only; it does not affect durability.</summary>
    public required long FlushMs { get; init; }

    /// <summary>
    /// <c>raftlog.durability</c>; always <see cref="TopicDurability.QuorumFsync"/> for internal topics.
    /// </summary>
    public required TopicDurability Durability { get; init; }

    /// <summary><c>remote.storage.enable</c></summary>
    public bool RemoteStorageEnable { get; init; }

    /// <summary><c>remote.log.copy.disable</c></summary>
    public bool RemoteLogCopyDisable { get; init; }

    /// <summary><c>remote.log.delete.on.disable</c></summary>
    public bool RemoteLogDeleteOnDisable { get; init; }

    /// <summary><c>local.retention.ms</c></summary>
    public long LocalRetentionMs { get; init; } = -2;

    /// <summary><c>local.retention.bytes</c></summary>
    public long LocalRetentionBytes { get; init; } = -2;

    /// <summary>True when retention.ms and retention.bytes apply: only then may whole segments be dropped.</summary>
    public bool DropsSegmentsByRetention => CleanupPolicy.HasFlag(CleanupPolicy.Delete);

    /// <summary>
    /// Parses the text that <paramref name="value"/> returns for each config name. Values were validated when they were
    /// stored.
    /// </summary>
    public static TopicSettings Resolve(Func<string, string> value, bool isInternal)
    {
        return new TopicSettings
        {
            CleanupPolicy = Policy(value(TopicConfigs.CleanupPolicy)),
            RetentionMs = Long(TopicConfigs.RetentionMs),
            RetentionBytes = Long(TopicConfigs.RetentionBytes),
            SegmentBytes = Int(TopicConfigs.SegmentBytes),
            SegmentMs = Long(TopicConfigs.SegmentMs),
            SegmentJitterMs = Long(TopicConfigs.SegmentJitterMs),
            IndexIntervalBytes = Int(TopicConfigs.IndexIntervalBytes),
            FileDeleteDelayMs = Long(TopicConfigs.FileDeleteDelayMs),
            MaxMessageBytes = Int(TopicConfigs.MaxMessageBytes),
            Compression = Enum.Parse<TopicCompression>(value(TopicConfigs.CompressionType), ignoreCase: true),
            CompressionGzipLevel = Int(TopicConfigs.CompressionGzipLevel),
            CompressionLz4Level = Int(TopicConfigs.CompressionLz4Level),
            CompressionZstdLevel = Int(TopicConfigs.CompressionZstdLevel),
            TimestampType = Enum.Parse<TopicTimestampType>(value(TopicConfigs.MessageTimestampType)),
            TimestampBeforeMaxMs = Long(TopicConfigs.MessageTimestampBeforeMaxMs),
            TimestampAfterMaxMs = Long(TopicConfigs.MessageTimestampAfterMaxMs),
            ValidatesKeySchemas = bool.Parse(value(SchemaValidationConfigs.Keys)),
            ValidatesValueSchemas = bool.Parse(value(SchemaValidationConfigs.Values)),
            MinInsyncReplicas = Int(TopicConfigs.MinInsyncReplicas),
            DeleteRetentionMs = Long(TopicConfigs.DeleteRetentionMs),
            MinCompactionLagMs = Long(TopicConfigs.MinCompactionLagMs),
            MaxCompactionLagMs = Long(TopicConfigs.MaxCompactionLagMs),
            MinCleanableDirtyRatio = double.Parse(
                value(TopicConfigs.MinCleanableDirtyRatio),
                CultureInfo.InvariantCulture
            ),
            AcceptsDeadLetters = bool.Parse(value(ShareConfigs.TopicAcceptsDeadLetters)),
            SchedulesByHeader = bool.Parse(value(ShareConfigs.TopicSchedulingEnable)),
            ShareRetentionPolicy = value(TopicConfigs.ShareRetentionPolicy),
            FlushMessages = Long(TopicConfigs.FlushMessages),
            FlushMs = Long(TopicConfigs.FlushMs),
            RemoteStorageEnable = bool.Parse(value(TopicConfigs.RemoteStorageEnable)),
            RemoteLogCopyDisable = bool.Parse(value(TopicConfigs.RemoteLogCopyDisable)),
            RemoteLogDeleteOnDisable = bool.Parse(value(TopicConfigs.RemoteLogDeleteOnDisable)),
            LocalRetentionMs = Long(TopicConfigs.LocalRetentionMs),
            LocalRetentionBytes = Long(TopicConfigs.LocalRetentionBytes),
            // Coordinator state is always fsynced, regardless of the default for ordinary topics (ADR 0006).
            Durability =
                !isInternal && value(TopicConfigs.RaftLogDurability) == TopicConfigs.QuorumMemory
                    ? TopicDurability.QuorumMemory
                    : TopicDurability.QuorumFsync,
        };

        long Long(string name) => long.Parse(value(name), CultureInfo.InvariantCulture);
        int Int(string name) => int.Parse(value(name), CultureInfo.InvariantCulture);
    }

    private static CleanupPolicy Policy(string list)
    {
        var policy = CleanupPolicy.None;
        foreach (var element in ConfigDefinition.Elements(list))
        {
            policy |= element == "compact" ? CleanupPolicy.Compact : CleanupPolicy.Delete;
        }

        return policy;
    }
}
