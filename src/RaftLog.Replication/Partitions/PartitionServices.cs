using RaftLog.Replication.Partitions.Delivery;
using RaftLog.Replication.Shares;
using RaftLog.Replication.Tiering;

namespace RaftLog.Replication.Partitions;

/// <summary>The services and state that a broker's partitions share, and that other Raft groups do not need.</summary>
internal sealed class PartitionServices
{
    internal required Cleaner Cleaner { get; init; }

    /// <summary>Null on a broker without an object store.</summary>
    internal RemoteStorage? Remote { get; init; }

    /// <summary>The pending leader reports for the controller.</summary>
    internal PendingReports Reports { get; } = new();

    internal FollowerLags Lags { get; } = new();

    internal SuspectLocks Suspects { get; } = new();

    internal BatchCutter Cutter { get; } = new();

    /// <summary>Null until the broker serves share groups.</summary>
    internal IShareHost? ShareHost { get; private set; }

    internal void ServeShareGroups(IShareHost host, IEnumerable<Partition> open)
    {
        ShareHost = host;
        foreach (var partition in open)
            partition.Shares.Resume();
    }

    /// <summary>The batches rejected because their partition was not open yet.</summary>
    internal required UnopenedPartitionRejections Unopened { get; init; }
}
