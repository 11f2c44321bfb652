using RaftLog.Replication.Compaction;
using RaftLog.Replication.Producers;
using RaftLog.Replication.Replicas;
using RaftLog.Replication.Replicas.Disks;
using RaftLog.Replication.Shares.Delivery;
using RaftLog.Replication.Tiering;
using RaftLog.Replication.Writing;

namespace RaftLog.Replication.Partitions;

/// <summary>
/// The objects that a broker's partitions share, and that other Raft groups do not need. Only code that assembles a
/// partition receives this class.
/// </summary>
internal sealed class PartitionServices(ReplicationServices replicas)
{
    internal ReplicationServices Replicas => replicas;

    internal required Cleaner Cleaner { get; init; }

    /// <summary>Null on a broker without an object store.</summary>
    internal required RemoteStorage? Remote { get; init; }

    internal ClockGuard Clock { get; } =
        new(replicas.Calendar, replicas.Options.ClockDeviationMax, replicas.Options.ClockSettlingTime);

    internal ProducerLimits ProducerLimits { get; } =
        new((long)replicas.Options.ProducerExpiration.TotalMilliseconds)
        {
            AbortedMax = replicas.Options.AbortedTransactionsMax,
        };

    /// <summary>
    /// The bytes that this broker's leaders have appended and that are still uncommitted or not yet written to disk.
    /// </summary>
    internal SharedBacklog Uncommitted { get; } =
        new(() => Math.Min(replicas.Options.UncommittedBytesTotalMax, replicas.Space.InFlightBytesMax));

    internal CatchUpThrottle CatchUp { get; } = new(replicas.Options, replicas.Awake);

    internal PendingReports Reports { get; } = new();

    internal FollowerLags Lags { get; } = new();

    internal UnopenedPartitionRejections Unopened { get; } = new(replicas.Time);

    internal ShareServices Shares { get; } = new(replicas.Calendar, replicas.Io, replicas.Logger);
}
