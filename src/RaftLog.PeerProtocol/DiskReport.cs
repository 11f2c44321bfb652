namespace RaftLog.PeerProtocol;

/// <summary>A broker's measurement of its own disk (ADR 0040).</summary>
/// <param name="State">The broker's verdict.</param>
/// <param name="Latency">The longest time that a write has recently waited for the disk.</param>
public readonly record struct DiskReport(DiskState State, TimeSpan Latency);

/// <summary>The verdict on a broker's disk. The values are part of the wire format.</summary>
public enum DiskState : byte
{
    /// <summary>Writes become durable within the threshold.</summary>
    Healthy = 0,

    /// <summary>Writes exceed the threshold, but other brokers' disks are slow too. Leadership does not move.</summary>
    Slow = 1,

    /// <summary>The disk hangs, or is much slower than most others. The broker transfers its leaderships.</summary>
    Failed = 2,
}
