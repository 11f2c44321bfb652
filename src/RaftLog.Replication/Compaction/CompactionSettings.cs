namespace RaftLog.Replication.Compaction;

/// <summary>What a compacted topic's configuration says of when records go. Only leaders act on it.</summary>
public sealed record CompactionSettings
{
    /// <summary>How long tombstones and markers stay after the records that they end have gone, in ms (<c>delete.retention.ms</c>).</summary>
    public long DeleteRetentionMs { get; init; } = 24 * 3600 * 1000;

    /// <summary>How long after its append a record is safe from compaction, in ms (<c>min.compaction.lag.ms</c>).</summary>
    public long MinLagMs { get; init; }

    /// <summary>How long after its append a record is compacted whatever the ratio, in ms (<c>max.compaction.lag.ms</c>).</summary>
    public long MaxLagMs { get; init; } = long.MaxValue;

    /// <summary>The share of the bytes to compact that must be new since the last time, 0 to 1 (<c>min.cleanable.dirty.ratio</c>).</summary>
    public double MinDirtyRatio { get; init; } = 0.5;
}
