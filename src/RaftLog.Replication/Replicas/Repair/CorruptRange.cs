using RaftLog.Primitives;

namespace RaftLog.Replication.Replicas.Repair;

/// <summary>Consecutive entries that one replica cannot read.</summary>
/// <param name="FirstOffset">The first offset that cannot be read.</param>
/// <param name="EndOffset">
/// The exclusive end; equal to <paramref name="FirstOffset"/> if the entries hold no records.
/// </param>
/// <param name="Status">The state of the repair.</param>
/// <param name="Path">The segment file, relative to the data directory.</param>
/// <param name="Problem">The check that failed.</param>
public sealed record CorruptRange(
    Offset FirstOffset,
    Offset EndOffset,
    CorruptRangeStatus Status,
    string Path,
    string Problem
)
{
    /// <summary>The brokers that may have the entries but were unreachable or could not send them yet.</summary>
    public IReadOnlyList<NodeId> AwaitedBrokers { get; init; } = [];
}
