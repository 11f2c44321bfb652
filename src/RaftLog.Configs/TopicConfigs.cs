using static RaftLog.Configs.Define;

namespace RaftLog.Configs;

/// <summary>
/// Every Kafka topic config, with Kafka's names, types, defaults and bounds, plus <c>raftlog.durability</c>. All are
/// accepted, stored and reported. If RaftLog ignores a config, the documentation of that config says so.
/// </summary>
public static class TopicConfigs
{
    /// <summary><c>cleanup.policy</c></summary>
    public const string CleanupPolicy = "cleanup.policy";

    /// <summary><c>compression.type</c></summary>
    public const string CompressionType = "compression.type";

    /// <summary><c>compression.gzip.level</c></summary>
    public const string CompressionGzipLevel = "compression.gzip.level";

    /// <summary><c>compression.lz4.level</c></summary>
    public const string CompressionLz4Level = "compression.lz4.level";

    /// <summary><c>compression.zstd.level</c></summary>
    public const string CompressionZstdLevel = "compression.zstd.level";

    /// <summary><c>delete.retention.ms</c></summary>
    public const string DeleteRetentionMs = "delete.retention.ms";

    /// <summary><c>file.delete.delay.ms</c></summary>
    public const string FileDeleteDelayMs = "file.delete.delay.ms";

    /// <summary><c>flush.messages</c></summary>
    public const string FlushMessages = "flush.messages";

    /// <summary><c>flush.ms</c></summary>
    public const string FlushMs = "flush.ms";

    /// <summary><c>index.interval.bytes</c></summary>
    public const string IndexIntervalBytes = "index.interval.bytes";

    /// <summary><c>remote.storage.enable</c></summary>
    public const string RemoteStorageEnable = "remote.storage.enable";

    /// <summary><c>remote.log.copy.disable</c></summary>
    public const string RemoteLogCopyDisable = "remote.log.copy.disable";

    /// <summary><c>remote.log.delete.on.disable</c></summary>
    public const string RemoteLogDeleteOnDisable = "remote.log.delete.on.disable";

    /// <summary><c>local.retention.ms</c></summary>
    public const string LocalRetentionMs = "local.retention.ms";

    /// <summary><c>local.retention.bytes</c></summary>
    public const string LocalRetentionBytes = "local.retention.bytes";

    /// <summary><c>max.compaction.lag.ms</c></summary>
    public const string MaxCompactionLagMs = "max.compaction.lag.ms";

    /// <summary><c>max.message.bytes</c></summary>
    public const string MaxMessageBytes = "max.message.bytes";

    /// <summary><c>message.timestamp.type</c></summary>
    public const string MessageTimestampType = "message.timestamp.type";

    /// <summary><c>message.timestamp.before.max.ms</c></summary>
    public const string MessageTimestampBeforeMaxMs = "message.timestamp.before.max.ms";

    /// <summary><c>message.timestamp.after.max.ms</c></summary>
    public const string MessageTimestampAfterMaxMs = "message.timestamp.after.max.ms";

    /// <summary><c>min.cleanable.dirty.ratio</c></summary>
    public const string MinCleanableDirtyRatio = "min.cleanable.dirty.ratio";

    /// <summary><c>min.compaction.lag.ms</c></summary>
    public const string MinCompactionLagMs = "min.compaction.lag.ms";

    /// <summary><c>min.insync.replicas</c></summary>
    public const string MinInsyncReplicas = "min.insync.replicas";

    /// <summary><c>raftlog.durability</c></summary>
    public const string RaftLogDurability = "raftlog.durability";

    /// <summary><c>retention.bytes</c></summary>
    public const string RetentionBytes = "retention.bytes";

    /// <summary><c>retention.ms</c></summary>
    public const string RetentionMs = "retention.ms";

    /// <summary><c>segment.bytes</c></summary>
    public const string SegmentBytes = "segment.bytes";

    /// <summary><c>segment.jitter.ms</c></summary>
    public const string SegmentJitterMs = "segment.jitter.ms";

    /// <summary><c>segment.ms</c></summary>
    public const string SegmentMs = "segment.ms";

    /// <summary><c>share.retention.policy</c></summary>
    public const string ShareRetentionPolicy = "share.retention.policy";

    /// <summary><c>unclean.leader.election.enable</c></summary>
    public const string UncleanLeaderElectionEnable = "unclean.leader.election.enable";

    /// <summary>Value of <see cref="RaftLogDurability"/>: acknowledged when a majority has fsynced.</summary>
    public const string QuorumFsync = "quorum-fsync";

    /// <summary>
    /// Value of <see cref="RaftLogDurability"/>: acknowledged when a majority has written to the page cache.
    /// </summary>
    public const string QuorumMemory = "quorum-memory";

    /// <summary>Value of <see cref="ShareRetentionPolicy"/>: retention ignores share groups.</summary>
    public const string ShareRetentionDelete = "delete";

    /// <summary>Value of <see cref="ShareRetentionPolicy"/>: retention waits for share groups.</summary>
    public const string ShareRetentionWait = "wait";

    /// <summary>Value of <see cref="ShareRetentionPolicy"/>: unfinished records first get a dead letter.</summary>
    public const string ShareRetentionDeadLetter = "dead-letter";

    /// <summary>The broker config that supplies the default of <see cref="RemoteStorageEnable"/>.</summary>
    internal const string RemoteStorageEnableDefault = "log.remote.storage.enable";

    private const long HourMs = 3_600_000;
    private const long WeekMs = 168 * HourMs;
    private const string StoredOnly = " Stored and reported; RaftLog does not act on it.";

    /// <summary>All topic configs.</summary>
    public static ConfigRegistry Registry { get; } =
        new([
            .. Retention(),
            .. Segments(),
            .. Messages(),
            .. Compaction(),
            .. Replication(),
            .. ShareConfigs.OfTopics(),
            .. TieredStorage(),
            .. CompatibilityOnly(),
        ]);

    private static ConfigDefinition[] Retention() =>
        [
            List(
                    CleanupPolicy,
                    "delete",
                    "The cleanup policy: 'delete' removes whole segments by age and size; 'compact' keeps the latest record of each key. Both"
                        + " may be set. An empty value keeps everything.",
                    "compact",
                    "delete"
                )
                .From("log.cleanup.policy"),
            Long(
                    RetentionMs,
                    WeekMs,
                    "The retention time under the 'delete' policy, in ms; -1 for no limit. A segment is deleted once its newest"
                        + " record is older than this.",
                    -1
                )
                .From(
                    new("log.retention.ms"),
                    new("log.retention.minutes", 60_000),
                    new("log.retention.hours", HourMs)
                ),
            Long(
                    RetentionBytes,
                    -1,
                    "The retention size per partition under the 'delete' policy, in bytes; -1 for no limit."
                )
                .From("log.retention.bytes"),
            Long(
                    FileDeleteDelayMs,
                    60_000,
                    "How long files of deleted segments and partitions stay in the trash before they are removed, in ms.",
                    0
                )
                .From("log.segment.delete.delay.ms"),
        ];

    private static ConfigDefinition[] Segments() =>
        [
            Int(
                    SegmentBytes,
                    1 << 30,
                    "The size at which a segment rolls, in bytes. Kafka 4 rejects values below 1 MiB; RaftLog, like"
                        + " earlier Kafka releases, accepts them.",
                    1024
                )
                .From("log.segment.bytes"),
            Long(SegmentMs, WeekMs, "The age at which a segment rolls even if it is not full, in ms.", 1)
                .From(new("log.roll.ms"), new("log.roll.hours", HourMs)),
            Long(
                    SegmentJitterMs,
                    0,
                    "The maximum jitter subtracted from segment.ms, in ms, so that segments do not all roll at once.",
                    0
                )
                .From(new("log.roll.jitter.ms"), new("log.roll.jitter.hours", HourMs)),
            Int(IndexIntervalBytes, 4096, "The number of log bytes between entries of the sparse index.", 0)
                .From("log.index.interval.bytes"),
            Long(
                    FlushMessages,
                    long.MaxValue,
                    "Kafka's flush interval in records." + StoredOnly + " raftlog.durability controls fsync instead.",
                    1
                )
                .From("log.flush.interval.messages"),
            Long(
                    FlushMs,
                    long.MaxValue,
                    "Kafka's flush interval in ms." + StoredOnly + " raftlog.durability controls fsync instead.",
                    0
                )
                .From(new("log.flush.interval.ms"), new("log.flush.scheduler.interval.ms")),
        ];

    private static ConfigDefinition[] Messages() =>
        [
            .. SchemaValidationConfigs.Definitions,
            Int(
                    MaxMessageBytes,
                    1_048_588,
                    "The largest record batch a producer may send, in bytes, after compression.",
                    0
                )
                .From("message.max.bytes"),
            Text(
                    CompressionType,
                    "producer",
                    "The compression codec for stored batches; 'producer' keeps the producer's codec.",
                    "uncompressed",
                    "zstd",
                    "lz4",
                    "snappy",
                    "gzip",
                    "producer"
                )
                .From("compression.type"),
            Int(
                    CompressionGzipLevel,
                    -1,
                    "The gzip level used when compression.type is gzip: 1 to 9, or -1 for the default level."
                )
                .With(static value =>
                    value is "-1" || (value.Length == 1 && value[0] is >= '1' and <= '9')
                        ? null
                        : "Value must be between 1 and 9 or equal to -1"
                )
                .From("compression.gzip.level"),
            Int(CompressionLz4Level, 9, "The lz4 level used when compression.type is lz4.", 1, 17)
                .From("compression.lz4.level"),
            Int(CompressionZstdLevel, 3, "The zstd level used when compression.type is zstd.", -131072, 22)
                .From("compression.zstd.level"),
            Text(
                    MessageTimestampType,
                    "CreateTime",
                    "The source of record timestamps: the producer's clock (CreateTime) or the leader's clock at append (LogAppendTime).",
                    "CreateTime",
                    "LogAppendTime"
                )
                .From("log.message.timestamp.type"),
            Long(
                    MessageTimestampBeforeMaxMs,
                    long.MaxValue,
                    "The maximum time a CreateTime timestamp may be behind the leader's clock, in ms. Older records are rejected.",
                    0
                )
                .From("log.message.timestamp.before.max.ms"),
            Long(
                    MessageTimestampAfterMaxMs,
                    HourMs,
                    "The maximum time a CreateTime timestamp may be ahead of the leader's clock, in ms. Later records are rejected.",
                    0
                )
                .From("log.message.timestamp.after.max.ms"),
        ];

    private static ConfigDefinition[] Compaction() =>
        [
            Long(
                    DeleteRetentionMs,
                    24 * HourMs,
                    "How long compaction keeps a tombstone, in ms, so that slow consumers see it.",
                    0
                )
                .From("log.cleaner.delete.retention.ms"),
            new()
            {
                Name = MinCleanableDirtyRatio,
                Type = ConfigType.Double,
                Default = "0.5",
                Documentation =
                    "The fraction of a log that must be uncompacted before the log is eligible for compaction.",
                Minimum = 0,
                Maximum = 1,
                Synonyms = [new("log.cleaner.min.cleanable.ratio")],
            },
            Long(MinCompactionLagMs, 0, "The minimum time a record remains uncompacted, in ms.", 0)
                .From("log.cleaner.min.compaction.lag.ms"),
            Long(MaxCompactionLagMs, long.MaxValue, "The maximum time a record remains uncompacted, in ms.", 1)
                .From("log.cleaner.max.compaction.lag.ms"),
        ];

    private static ConfigDefinition[] Replication() =>
        [
            Int(
                    MinInsyncReplicas,
                    1,
                    "The minimum number of replicas that must have a record before an acks=all write is acknowledged. At least a"
                        + " majority is always required. A partition with fewer replicas than this requires all of them.",
                    1
                )
                .From("min.insync.replicas"),
            Text(
                    RaftLogDurability,
                    QuorumFsync,
                    "The durability of an acks=all write: fsynced on a majority of replicas, or in the page cache of a"
                        + " majority, where a simultaneous power failure on several machines can lose it. RaftLog only.",
                    QuorumFsync,
                    QuorumMemory
                )
                .From(RaftLogDurability),
            Boolean(
                    UncleanLeaderElectionEnable,
                    false,
                    "Whether a replica that lacks acknowledged records can be elected automatically. Must be false: Raft never elects such a replica."
                )
                .With(static value =>
                    bool.Parse(value)
                        ? "every partition is a Raft group, and Raft elects only a replica that has all committed records;"
                            + " only false is accepted"
                        : null
                )
                .From("unclean.leader.election.enable"),
            List(
                    "leader.replication.throttled.replicas",
                    "",
                    "The replicas to throttle on the leader side during reassignment." + StoredOnly
                )
                .With(static value => ThrottledReplicas(value, "leader.replication.throttled.replicas")),
            List(
                    "follower.replication.throttled.replicas",
                    "",
                    "The replicas to throttle on the follower side during reassignment." + StoredOnly
                )
                .With(static value => ThrottledReplicas(value, "follower.replication.throttled.replicas")),
        ];

    private static ConfigDefinition[] TieredStorage() =>
        [
            Boolean(
                    RemoteStorageEnable,
                    false,
                    "Whether the topic is uploaded to the object store. True by default on a broker with tiering.url."
                )
                .From(RemoteStorageEnableDefault),
            Boolean(
                RemoteLogCopyDisable,
                false,
                "Whether uploads and local retention pause. Uploaded records stay readable."
            ),
            Boolean(
                RemoteLogDeleteOnDisable,
                false,
                "Whether the topic's objects are deleted while remote.storage.enable is false."
            ),
            Long(
                    LocalRetentionBytes,
                    -2,
                    "The size of a partition on disk above which uploaded segments are evicted; -2 follows retention.bytes.",
                    -2
                )
                .From("log.local.retention.bytes"),
            Long(
                    LocalRetentionMs,
                    -2,
                    "The age in ms after which uploaded segments are evicted from disk; -2 follows retention.ms.",
                    -2
                )
                .From("log.local.retention.ms"),
        ];

    private static ConfigDefinition[] CompatibilityOnly() =>
        [
            Boolean(
                    "preallocate",
                    false,
                    "Whether Kafka reserves a segment's size on disk when it creates it." + StoredOnly
                )
                .From("log.preallocate"),
            Int(
                    "segment.index.bytes",
                    10_485_760,
                    "The maximum size of Kafka's index files. RaftLog's indexes grow as needed." + StoredOnly,
                    4
                )
                .From("log.index.size.max.bytes"),
            Boolean(
                    "message.downconversion.enable",
                    true,
                    "Whether Kafka before 4.0 converted batches for old consumers. RaftLog never converts." + StoredOnly
                )
                .From("log.message.downconversion.enable"),
            Text(
                    "message.format.version",
                    "3.0-IV1",
                    "The message format version in Kafka before 4.0. RaftLog stores batch format v2 only." + StoredOnly
                )
                .From("log.message.format.version"),
            Long(
                    "message.timestamp.difference.max.ms",
                    long.MaxValue,
                    "The predecessor of message.timestamp.before.max.ms and .after.max.ms in Kafka before 4.0."
                        + StoredOnly,
                    0
                )
                .From("log.message.timestamp.difference.max.ms"),
        ];

    private static string? ThrottledReplicas(string value, string name)
    {
        if (value is "" or "*")
            return null;
        foreach (var element in ConfigDefinition.Elements(value))
        {
            var parts = element.Split(':');
            if (parts.Length == 2 && IsNumber(parts[0]) && IsNumber(parts[1]))
                continue;
            return $"{name} must be the literal '*' or a list of replicas in the following format:"
                + " [partitionId]:[brokerId],[partitionId]:[brokerId],...";
        }

        return null;
    }

    private static bool IsNumber(string text) => text.Length is > 0 and <= 10 && text.All(char.IsAsciiDigit);
}
