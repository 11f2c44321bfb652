using RaftLog.PeerProtocol;

namespace RaftLog.Replication.Replicas.Disks;

/// <summary>Decides from latencies alone whether a broker's disk is healthy, slow or failed (ADR 0040).</summary>
internal static class DiskVerdict
{
    /// <summary>True if the latencies differ by more than equal disks under the same load would.</summary>
    internal static bool IsMuchSlower(TimeSpan latency, TimeSpan other) => latency >= other * 4;

    /// <param name="previous">The last verdict.</param>
    /// <param name="threshold">The latency at which a disk is slow.</param>
    /// <param name="current">The time that the probe or a leader's append has been waiting now.</param>
    /// <param name="recent">The highest latency of any write in the last seconds, also on followers.</param>
    /// <param name="peers">The recent latency of each live peer.</param>
    internal static DiskState Next(
        DiskState previous,
        TimeSpan threshold,
        TimeSpan current,
        TimeSpan recent,
        IEnumerable<TimeSpan> peers
    )
    {
        if (current < threshold)
            return recent < threshold / 2 ? DiskState.Healthy : previous;

        // Compare the current latency with the peers' recent latency. Disks that recover a moment apart then do not
        // make the last one an outlier.
        return previous == DiskState.Failed || IsMuchSlower(current, UpperMedian(peers))
            ? DiskState.Failed
            : DiskState.Slow;
    }

    /// <summary>With the upper median, disks fail only while more than half of the other disks are faster.</summary>
    private static TimeSpan UpperMedian(IEnumerable<TimeSpan> latencies)
    {
        TimeSpan[] sorted = [.. latencies.Order()];
        return sorted.Length == 0 ? TimeSpan.Zero : sorted[sorted.Length / 2];
    }
}
