using RaftLog.Primitives;
using RaftLog.Storage.Log;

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

    /// <summary>The reason that the range needs a full refill of the log; null if it does not.</summary>
    internal string? RefillReason { get; init; }
}
