using RaftLog.Replication.Replicas;

namespace RaftLog.Replication.Partitions;

/// <summary>
/// Divides a broker's bandwidth for lagging learners among the reassignments that it leads. Thread-safe.
/// </summary>
internal sealed class CatchUpThrottle(ReplicationOptions options, AwakeReplicas awake)
{
    private long _bytesPerTick = options.PerTick(options.CatchUpBytesPerSecond);
    private int _reassignments;

    internal int Reassignments => Volatile.Read(ref _reassignments);

    /// <summary>One group's share, in bytes per tick of that group; at least 1.</summary>
    internal long LearnerBytesPerTick =>
        Math.Max(
            1,
            long.CreateSaturating((Int128)Volatile.Read(ref _bytesPerTick) * awake.TickStride)
                / Math.Max(1, Reassignments)
        );

    /// <summary>Null restores the configured rate.</summary>
    internal void SetRate(long? bytesPerSecond) =>
        Volatile.Write(ref _bytesPerTick, options.PerTick(bytesPerSecond ?? options.CatchUpBytesPerSecond));

    internal void CountReassignment(int change) => Interlocked.Add(ref _reassignments, change);
}
