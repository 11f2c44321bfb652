using RaftLog.Primitives;
using RaftLog.Storage.Log.Reading;

namespace RaftLog.Replication.Replicas.Repair;

/// <summary>The result of asking the other replicas for a corrupt range.</summary>
/// <param name="Block">The first entries of the range; null if no replica sent them.</param>
/// <param name="Awaited">
/// The brokers that did not respond, or that have entries of the range and cannot send them yet.
/// </param>
internal readonly record struct FetchResult(EntryBlock? Block, IReadOnlyList<NodeId> Awaited)
{
    /// <summary>
    /// If no replica sent the start of the range, the position of the first later entry in the range that a replica
    /// has.
    /// </summary>
    internal (LogIndex Index, Offset Offset)? FirstAvailable { get; init; }

    /// <summary>True if the block has other terms than the log assumed for the corrupt entries.</summary>
    internal bool CorrectsTerms { get; init; }

    /// <summary>True if no replica sent the range and a replica has deleted it, so the log needs a refill.</summary>
    internal bool IsTrimmedElsewhere { get; init; }
}
