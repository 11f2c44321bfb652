using System.Globalization;
using static RaftLog.Configs.Define;

namespace RaftLog.Configs;

/// <summary>
/// Every Kafka topic config, with Kafka's names, types, defaults and bounds, plus <c>raftlog.durability</c>. All are
/// accepted, stored and reported. If RaftLog ignores a config, the documentation of that config says so.
/// </summary>
public static class TopicConfigs
{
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

    /// <summary>A config that Kafka 4 has removed, and that is only stored.</summary>
    public const string MessageTimestampDifferenceMaxMs = "message.timestamp.difference.max.ms";

    /// <summary>Value of <see cref="ShareRetentionPolicy"/>: unfinished records first get a dead letter.</summary>
    public const string ShareRetentionDeadLetter = "dead-letter";

    /// <summary>The broker config that supplies the default of <see cref="RemoteStorageEnable"/>.</summary>
    internal const string RemoteStorageEnableDefault = "log.remote.storage.enable";

    private const long HourMs = 3_600_000;
    private const long WeekMs = 168 * HourMs;
    private const string StoredOnly = " Stored and reported; RaftLog does not act on it.";

    /// <summary>Filled by the declarations below, so it must be initialized first.</summary>
    internal static readonly List<(ConfigDefinition Definition, Func<string, object> Parse)> Declared = [];

#pragma warning disable CS1591 // Each declaration contains its documentation.
    public static readonly TopicConfig<CleanupPolicy> CleanupPolicy = Declare(
        List(
                "cleanup.policy",
                "delete",
                "The cleanup policy: 'delete' removes whole segments by age and size; 'compact' keeps the latest record of each key. Both"
                    + " may be set. An empty value keeps everything.",
                "compact",
                "delete"
            )
            .From("log.cleanup.policy"),
        ParseCleanupPolicy
    );

    public static readonly TopicConfig<long> RetentionMs = Declare<long>(
        Long(
                "retention.ms",
                WeekMs,
                "The retention time under the 'delete' policy, in ms; -1 for no limit. A segment is deleted once its newest"
                    + " record is older than this.",
                -1
            )
            .From(new("log.retention.ms"), new("log.retention.minutes", 60_000), new("log.retention.hours", HourMs))
    );

    public static readonly TopicConfig<long> RetentionBytes = Declare<long>(
        Long(
                "retention.bytes",
                -1,
                "The retention size per partition under the 'delete' policy, in bytes; -1 for no limit."
            )
            .From("log.retention.bytes")
    );

    public static readonly TopicConfig<int> SegmentBytes = Declare<int>(
        Int(
                "segment.bytes",
                1 << 30,
                "The size at which a segment rolls, in bytes. Kafka 4 rejects values below 1 MiB; RaftLog, like"
                    + " earlier Kafka releases, accepts them.",
                1024
            )
            .From("log.segment.bytes")
    );

    public static readonly TopicConfig<long> SegmentMs = Declare<long>(
        Long("segment.ms", WeekMs, "The age at which a segment rolls even if it is not full, in ms.", 1)
            .From(new("log.roll.ms"), new("log.roll.hours", HourMs))
    );

    public static readonly TopicConfig<long> SegmentJitterMs = Declare<long>(
        Long(
                "segment.jitter.ms",
                0,
                "The maximum jitter subtracted from segment.ms, in ms, so that segments do not all roll at once.",
                0
            )
            .From(new("log.roll.jitter.ms"), new("log.roll.jitter.hours", HourMs))
    );

    public static readonly TopicConfig<int> IndexIntervalBytes = Declare<int>(
        Int("index.interval.bytes", 4096, "The number of log bytes between entries of the sparse index.", 0)
            .From("log.index.interval.bytes")
    );

    public static readonly TopicConfig<bool> KeySchemaValidation = SchemaValidation("key");

    public static readonly TopicConfig<bool> ValueSchemaValidation = SchemaValidation("value");

    public static readonly TopicConfig<int> MaxMessageBytes = Declare<int>(
        Int(
                "max.message.bytes",
                1_048_588,
                "The largest record batch a producer may send, in bytes, after compression.",
                0
            )
            .From("message.max.bytes")
    );

    public static readonly TopicConfig<TopicCompression> CompressionType = Declare(
        Text(
                "compression.type",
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
        static text => Enum.Parse<TopicCompression>(text, ignoreCase: true)
    );

    public static readonly TopicConfig<int> CompressionGzipLevel = Declare<int>(
        Int(
                "compression.gzip.level",
                -1,
                "The gzip level used when compression.type is gzip: 1 to 9, or -1 for the default level."
            )
            .With(static value =>
                value is "-1" || (value.Length == 1 && value[0] is >= '1' and <= '9')
                    ? null
                    : "Value must be between 1 and 9 or equal to -1"
            )
            .From("compression.gzip.level")
    );

    public static readonly TopicConfig<int> CompressionLz4Level = Declare<int>(
        Int("compression.lz4.level", 9, "The lz4 level used when compression.type is lz4.", 1, 17)
            .From("compression.lz4.level")
    );

    public static readonly TopicConfig<int> CompressionZstdLevel = Declare<int>(
        Int("compression.zstd.level", 3, "The zstd level used when compression.type is zstd.", -131072, 22)
            .From("compression.zstd.level")
    );

    public static readonly TopicConfig<TopicTimestampType> MessageTimestampType = Declare(
        Text(
                "message.timestamp.type",
                "CreateTime",
                "The source of record timestamps: the producer's clock (CreateTime) or the leader's clock at append (LogAppendTime).",
                "CreateTime",
                "LogAppendTime"
            )
            .From("log.message.timestamp.type"),
        Enum.Parse<TopicTimestampType>
    );

    public static readonly TopicConfig<long> MessageTimestampBeforeMaxMs = Declare<long>(
        Long(
                "message.timestamp.before.max.ms",
                long.MaxValue,
                "The maximum time a CreateTime timestamp may be behind the leader's clock, in ms. Older records are rejected.",
                0
            )
            .From("log.message.timestamp.before.max.ms")
    );

    public static readonly TopicConfig<long> MessageTimestampAfterMaxMs = Declare<long>(
        Long(
                "message.timestamp.after.max.ms",
                HourMs,
                "The maximum time a CreateTime timestamp may be ahead of the leader's clock, in ms. Later records are rejected.",
                0
            )
            .From("log.message.timestamp.after.max.ms")
    );

    public static readonly TopicConfig<long> DeleteRetentionMs = Declare<long>(
        Long(
                "delete.retention.ms",
                24 * HourMs,
                "How long compaction keeps a tombstone, in ms, so that slow consumers see it.",
                0
            )
            .From("log.cleaner.delete.retention.ms")
    );

    public static readonly TopicConfig<double> MinCleanableDirtyRatio = Declare<double>(
        Double(
                "min.cleanable.dirty.ratio",
                "0.5",
                "The fraction of a log that must be uncompacted before the log is eligible for compaction."
            )
            .From("log.cleaner.min.cleanable.ratio") with
        {
            Minimum = 0,
            Maximum = 1,
        }
    );

    public static readonly TopicConfig<long> MinCompactionLagMs = Declare<long>(
        Long("min.compaction.lag.ms", 0, "The minimum time a record remains uncompacted, in ms.", 0)
            .From("log.cleaner.min.compaction.lag.ms")
    );

    public static readonly TopicConfig<long> MaxCompactionLagMs = Declare<long>(
        Long("max.compaction.lag.ms", long.MaxValue, "The maximum time a record remains uncompacted, in ms.", 1)
            .From("log.cleaner.max.compaction.lag.ms")
    );

    public static readonly TopicConfig<int> MinInsyncReplicas = Declare<int>(
        Int(
                "min.insync.replicas",
                1,
                "The minimum number of replicas that must have a record before an acks=all write is acknowledged. At least a"
                    + " majority is always required. A partition with fewer replicas than this requires all of them.",
                1
            )
            .From("min.insync.replicas")
    );

    public static readonly TopicConfig<TopicDurability> RaftLogDurability = Declare(
        Text(
                "raftlog.durability",
                QuorumFsync,
                "The durability of an acks=all write: fsynced on a majority of replicas, or in the page cache of a"
                    + " majority, where a simultaneous power failure on several machines can lose it. RaftLog only.",
                QuorumFsync,
                QuorumMemory
            )
            .From("raftlog.durability"),
        static text => text == QuorumMemory ? TopicDurability.QuorumMemory : TopicDurability.QuorumFsync
    );

    public static readonly TopicConfig<bool> AcceptsDeadLetters = Declare<bool>(
        Boolean(
            "errors.deadletterqueue.group.enable",
            false,
            "Whether brokers may write share groups' dead letters to this topic."
        )
    );

    public static readonly TopicConfig<bool> ShareSchedulingEnable = Declare<bool>(
        Boolean(
            "raftlog.share.scheduling.enable",
            false,
            "Whether share groups receive a record only at the time in its raftlog-deliver-at header. RaftLog only."
        )
    );

    public static readonly TopicConfig<string> ShareRetentionPolicy = Declare<string>(
        Text(
            "share.retention.policy",
            ShareRetentionDelete,
            "How retention treats records that a share group has not finished: 'delete' deletes them, 'wait' keeps them, and"
                + " 'dead-letter' deletes them after their dead letters are committed. RaftLog only.",
            ShareRetentionDelete,
            ShareRetentionWait,
            ShareRetentionDeadLetter
        )
    );

    public static readonly TopicConfig<bool> RemoteStorageEnable = Declare<bool>(
        Boolean(
                "remote.storage.enable",
                false,
                "Whether the topic is uploaded to the object store. True by default on a broker with tiering.url."
            )
            .From(RemoteStorageEnableDefault)
    );

    public static readonly TopicConfig<bool> RemoteLogCopyDisable = Declare<bool>(
        Boolean(
            "remote.log.copy.disable",
            false,
            "Whether uploads and local retention pause. Uploaded records stay readable."
        )
    );

    public static readonly TopicConfig<bool> RemoteLogDeleteOnDisable = Declare<bool>(
        Boolean(
            "remote.log.delete.on.disable",
            false,
            "Whether the topic's objects are deleted while remote.storage.enable is false."
        )
    );

    public static readonly TopicConfig<long> LocalRetentionBytes = Declare<long>(
        Long(
                "local.retention.bytes",
                -2,
                "The size of a partition on disk above which uploaded segments are evicted; -2 follows retention.bytes.",
                -2
            )
            .From("log.local.retention.bytes")
    );

    public static readonly TopicConfig<long> LocalRetentionMs = Declare<long>(
        Long(
                "local.retention.ms",
                -2,
                "The age in ms after which uploaded segments are evicted from disk; -2 follows retention.ms.",
                -2
            )
            .From("log.local.retention.ms")
    );

    public static readonly TopicConfig<bool> MessageDownconversionEnable = Declare<bool>(
        Boolean(
                "message.downconversion.enable",
                true,
                "Whether records are converted for consumers that use Fetch 0 to 3. If false, those get UNSUPPORTED_VERSION."
            )
            .From("log.message.downconversion.enable")
    );
#pragma warning restore CS1591

    /// <summary>All topic configs.</summary>
    public static ConfigRegistry Registry { get; } =
        new([.. Declared.Select(static config => config.Definition), .. Unused(), .. Obsolete()]);

    /// <summary>Parses <c>cleanup.policy</c>. Ignores unknown elements, which other brokers may report.</summary>
    public static CleanupPolicy ParseCleanupPolicy(string? list) =>
        ConfigDefinition
            .Elements(list ?? "")
            .Aggregate(default(CleanupPolicy), static (policy, element) =>
                Enum.TryParse<CleanupPolicy>(element, ignoreCase: true, out var known) ? policy | known : policy
            );

    /// <summary>The configs whose values no component reads.</summary>
    private static ConfigDefinition[] Unused() =>
        [
            Long(
                    "file.delete.delay.ms",
                    60_000,
                    "How long Kafka keeps the files of a deleted segment, in ms." + StoredOnly,
                    0
                )
                .From("log.segment.delete.delay.ms"),
            Long(
                    "flush.messages",
                    long.MaxValue,
                    "Kafka's flush interval in records." + StoredOnly + " raftlog.durability controls fsync instead.",
                    1
                )
                .From("log.flush.interval.messages"),
            Long(
                    "flush.ms",
                    long.MaxValue,
                    "Kafka's flush interval in ms." + StoredOnly + " raftlog.durability controls fsync instead.",
                    0
                )
                .From(new("log.flush.interval.ms"), new("log.flush.scheduler.interval.ms")),
            Boolean(
                    "unclean.leader.election.enable",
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
        ];

    /// <summary>The configs that Kafka 4 removed, and that have no effect.</summary>
    private static ConfigDefinition[] Obsolete() =>
        [
            Text(
                    "message.format.version",
                    "3.0-IV1",
                    "The message format version in Kafka before 4.0. RaftLog stores batch format v2 only." + StoredOnly
                )
                .From("log.message.format.version"),
            Long(
                    MessageTimestampDifferenceMaxMs,
                    long.MaxValue,
                    "The predecessor of message.timestamp.before.max.ms and .after.max.ms in Kafka before 4.0."
                        + StoredOnly,
                    0
                )
                .From("log.message.timestamp.difference.max.ms"),
        ];

    private static TopicConfig<T> Declare<T>(ConfigDefinition definition)
        where T : IParsable<T> => Declare(definition, static text => T.Parse(text, CultureInfo.InvariantCulture));

    private static TopicConfig<T> Declare<T>(ConfigDefinition definition, Func<string, T> parse)
        where T : notnull
    {
        // Every topic config has a default. All topics share its boxed value.
        object @default = parse(definition.Default!);
        Declared.Add((definition, text => text == definition.Default ? @default : parse(text)));
        return new(definition, Declared.Count - 1);
    }

    private static TopicConfig<bool> SchemaValidation(string part) =>
        Declare<bool>(
            Boolean(
                $"raftlog.{part}.schema.validation",
                false,
                $"Whether to reject a record whose {part} lacks a schema id of the subject TOPIC-{part} in the built-in schema registry. RaftLog only."
            )
        );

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
