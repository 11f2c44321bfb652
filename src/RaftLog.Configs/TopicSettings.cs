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

/// <summary>A topic's effective configs, parsed. Immutable.</summary>
public sealed class TopicSettings
{
    /// <summary>The longest time for which retention pauses after a recovery: one day (ADR 0044).</summary>
    public const long RetentionPauseMsMax = 86_400_000;

    private readonly object[] _values;

    private TopicSettings(object[] values) => _values = values;

    /// <summary>The settings if no config is set anywhere.</summary>
    public static TopicSettings Default { get; } = Resolve(static definition => definition.Default);

    /// <summary><c>cleanup.policy</c></summary>
    public CleanupPolicy CleanupPolicy => Get(TopicConfigs.CleanupPolicy);

    /// <summary>True when retention.ms and retention.bytes apply: only then may whole segments be dropped.</summary>
    public bool DropsSegmentsByRetention => CleanupPolicy.HasFlag(CleanupPolicy.Delete);

    /// <summary>
    /// The age in ms at which retention may take a record from a share group; <see cref="long.MaxValue"/> for never.
    /// </summary>
    public long RecordAgeMsMax =>
        DropsSegmentsByRetention
        && Get(TopicConfigs.RetentionMs) is >= 0 and var retentionMs
        && Get(TopicConfigs.ShareRetentionPolicy) != TopicConfigs.ShareRetentionWait
            ? retentionMs
            : long.MaxValue;

    /// <summary>
    /// Parses the text that <paramref name="valueOf"/> returns for each config. Values were validated when they were
    /// stored.
    /// </summary>
    public static TopicSettings Resolve(Func<ConfigDefinition, string?> valueOf) =>
        // No value is null, because every topic config has a default.
        new([.. TopicConfigs.Declared.Select(config => config.Parse(valueOf(config.Definition)!))]);

    /// <summary>Returns a config's value, without parsing or allocating.</summary>
    public T Get<T>(TopicConfig<T> config) => (T)_values[config.Index];

    /// <summary>Returns a copy with another value for one config.</summary>
    public TopicSettings With<T>(TopicConfig<T> config, T value)
        where T : notnull
    {
        object[] values = [.. _values];
        values[config.Index] = value;
        return new(values);
    }
}
