using Microsoft.Extensions.Logging;
using RaftLog.Storage.Node;

namespace RaftLog.Replication.Shares.Delivery;

/// <summary>The objects that the share deliveries of all partitions on a broker have in common.</summary>
/// <param name="Calendar">The clock of locks and due times.</param>
/// <param name="Io">Runs the reads that may block or decompress.</param>
internal sealed record ShareServices(TimeProvider Calendar, IIoScheduler Io, ILogger Logger)
{
    internal SuspectLocks Suspects { get; } = new();

    internal BatchCutter Cutter { get; } = new();

    /// <summary>Null until the broker serves share groups.</summary>
    internal IShareHost? Host { get; set; }
}
