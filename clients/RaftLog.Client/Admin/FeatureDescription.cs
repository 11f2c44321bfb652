namespace RaftLog.Client;

/// <summary>A feature that is switched on for a whole cluster, level by level (KIP-584).</summary>
public sealed record FeatureDescription
{
    /// <summary>The level that is in force; 0 when the feature is off.</summary>
    public short Level { get; init; }

    /// <summary>The lowest level that the broker that was asked can run.</summary>
    public short LevelMin { get; init; }

    /// <summary>The highest one.</summary>
    public short LevelMax { get; init; }
}
