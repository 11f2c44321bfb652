using RaftLog.Primitives;
using RaftLog.Replication.Replicas.Disks;

namespace RaftLog.Replication.Replicas.Leadership;

/// <summary>
/// The reasons for which a whole broker gives up leadership, and its limit on concurrent transfers. Thread-safe.
/// </summary>
internal sealed class BrokerLeadership(int handoversMax, DiskMonitor disk)
{
    private volatile bool _isDraining;
    private volatile bool _isCutOffFromController;
    private volatile int _brokerInMaintenance = NodeId.None.Value;
    private int _handovers;

    /// <summary>
    /// True once the broker is about to stop. Leaders transfer leadership, and replicas stop campaigning.
    /// </summary>
    internal bool IsDraining
    {
        get => _isDraining;
        set => _isDraining = value;
    }

    /// <summary>The broker in maintenance mode, which may be this broker; none by default.</summary>
    internal NodeId BrokerInMaintenance
    {
        get => new(_brokerInMaintenance);
        set => _brokerInMaintenance = value.Value;
    }

    /// <summary>True while only other brokers reach the controller.</summary>
    internal bool IsCutOffFromController
    {
        get => _isCutOffFromController;
        set => _isCutOffFromController = value;
    }

    internal DiskMonitor Disk => disk;

    /// <summary>
    /// Returns false if too many leadership transfers are in progress. After true, the caller must call
    /// <see cref="EndHandover"/>.
    /// </summary>
    internal bool TryBeginHandover()
    {
        if (Interlocked.Increment(ref _handovers) <= handoversMax)
            return true;
        EndHandover();
        return false;
    }

    internal void EndHandover() => Interlocked.Decrement(ref _handovers);
}
