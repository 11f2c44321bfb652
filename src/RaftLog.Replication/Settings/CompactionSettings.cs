using RaftLog.Configs;

namespace RaftLog.Replication.Settings;

/// <summary>A topic's compaction settings. Only leaders use them.</summary>
public sealed record CompactionSettings
{
    /// <summary>Uses the defaults of the configs.</summary>
    public CompactionSettings()
        : this(TopicSettings.Default) { }

    /// <summary>Reads the effective configs.</summary>
    public CompactionSettings(TopicSettings topic)
    {
        DeleteRetentionMs = topic.Get(TopicConfigs.DeleteRetentionMs);
        MinLagMs = topic.Get(TopicConfigs.MinCompactionLagMs);
        MaxLagMs = topic.Get(TopicConfigs.MaxCompactionLagMs);
        MinDirtyRatio = topic.Get(TopicConfigs.MinCleanableDirtyRatio);
    }

    /// <summary>
    /// The time that tombstones and markers are kept after the records they apply to are removed, in ms
    /// (<c>delete.retention.ms</c>).
    /// </summary>
    public long DeleteRetentionMs { get; init; }

    /// <summary>
    /// The minimum time from a record's append to its compaction, in ms (<c>min.compaction.lag.ms</c>).
    /// </summary>
    public long MinLagMs { get; init; }

    /// <summary>
    /// The time after its append when a record is compacted regardless of the dirty ratio, in ms
    /// (<c>max.compaction.lag.ms</c>).
    /// </summary>
    public long MaxLagMs { get; init; }

    /// <summary>
    /// The minimum share of uncompacted bytes that triggers compaction, 0 to 1 (<c>min.cleanable.dirty.ratio</c>).
    /// </summary>
    public double MinDirtyRatio { get; init; }
}
