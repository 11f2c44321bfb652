using RaftLog.Coordination.Metadata;
using RaftLog.Primitives;

namespace RaftLog.Server.Cluster.Recovery;

/// <summary>The condition of the metadata log in a data directory.</summary>
internal enum MetadataCopyState
{
    Intact,

    /// <summary>The log is readable, and a controller had not finished refilling it.</summary>
    Refilling,

    /// <summary>The broker has learned that the metadata was recovered from another directory.</summary>
    Superseded,

    /// <summary>The recovery command began on this directory and did not finish.</summary>
    Interrupted,

    /// <summary>
    /// The recovery command finished on this directory, and the broker has not led the metadata group since.
    /// </summary>
    Recovered,

    Empty,

    /// <summary>The log cannot be replayed.</summary>
    Corrupt,
}

/// <summary>
/// A summary of the cluster metadata in one data directory. Operators compare these before a recovery.
/// </summary>
internal sealed record MetadataCopy
{
    internal required string Location { get; init; }

    internal required NodeId Node { get; init; }

    /// <summary>Null when the broker never joined a cluster.</summary>
    internal required string? ClusterId { get; init; }

    internal required MetadataCopyState State { get; init; }

    /// <summary>The reason for <see cref="MetadataCopyState.Corrupt"/>.</summary>
    internal string? Problem { get; init; }

    internal Term LastTerm { get; init; }

    internal LogIndex LastIndex { get; init; }

    /// <summary>The append time of the last entry; null if unknown.</summary>
    internal DateTimeOffset? LastChange { get; init; }

    /// <summary>The voters of the log's latest configuration.</summary>
    internal IReadOnlyList<int> Voters { get; init; } = [];

    /// <summary>The metadata after the last entry.</summary>
    internal MetadataImage Image { get; init; } = MetadataImage.Empty;

    /// <summary>True when a recovery can continue from this copy.</summary>
    internal bool IsUsable => State is not (MetadataCopyState.Empty or MetadataCopyState.Corrupt);

    /// <summary>
    /// Orders copies best first. The copy with the highest last term, then index, contains every committed entry found
    /// in any copy (Raft §5.4.1).
    /// </summary>
    internal static IEnumerable<MetadataCopy> BestFirst(IEnumerable<MetadataCopy> copies) =>
        copies
            .OrderByDescending(static copy => copy.IsUsable)
            .ThenByDescending(static copy => copy.LastTerm.Value)
            .ThenByDescending(static copy => copy.LastIndex.Value)
            .ThenBy(static copy => copy.Node.Value);
}
