using RaftLog.Primitives;

namespace RaftLog.Replication.Shares;

/// <summary>The inputs of a <see cref="SharePartition"/> that change over time.</summary>
/// <param name="Settings">The current configs.</param>
/// <param name="UnixMs">The wall clock, for due times, which must keep their meaning on the next leader.</param>
/// <param name="UptimeMs">The monotonic clock, for locks.</param>
/// <param name="LogStartOffset">The first offset that retention has left.</param>
/// <param name="Groups">The number of share groups in the partition.</param>
internal readonly record struct ShareContext(
    ShareSettings Settings,
    long UnixMs,
    long UptimeMs,
    Offset LogStartOffset,
    int Groups
)
{
    /// <summary>The unfinished records below this offset have exceeded retention, and need a dead letter.</summary>
    internal Offset ExpiredEnd { get; init; }
}
