namespace RaftLog.PeerProtocol.Connections;

/// <summary>
/// Tracks whether a connection's peer is alive. Silence is counted in this broker's ticks rather than by the clock, so
/// that a broker that was paused does not consider all its peers dead. Thread-safe.
/// </summary>
internal sealed class Liveness
{
    /// <summary>The most ping intervals that an idle connection skips.</summary>
    internal const int SkippedPingsMax = 20;

    private int _idleTicks;

    /// <summary>True if there was a sign of life since the last tick.</summary>
    internal bool WasActive => Volatile.Read(ref _idleTicks) == 0;

    /// <summary>
    /// Records a sign of life: bytes arrived, or a large write completed. Completed large writes show that the peer is
    /// reading, because the kernel buffers would otherwise soon be full.
    /// </summary>
    internal void RecordActivity()
    {
        if (Volatile.Read(ref _idleTicks) != 0)
            Volatile.Write(ref _idleTicks, 0);
    }

    /// <summary>
    /// Counts one ping interval. Returns true after more than <paramref name="ticksMax"/> consecutive silent intervals.
    /// </summary>
    internal bool TickAndCheckTimeout(int ticksMax) => Interlocked.Increment(ref _idleTicks) > ticksMax;
}
