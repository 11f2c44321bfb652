namespace RaftLog.Client;

/// <summary>A versioned, cluster-wide feature (KIP-584).</summary>
public sealed record FeatureDescription
{
    /// <summary>The finalized level; 0 if the feature is disabled.</summary>
    public short Level { get; init; }

    /// <summary>The lowest level that the responding broker supports.</summary>
    public short LevelMin { get; init; }

    /// <summary>The highest level that the responding broker supports.</summary>
    public short LevelMax { get; init; }
}
