using RaftLog.Server.Observability;
using RaftLog.Storage.Disks;

namespace RaftLog.Server.Cluster.Node;

/// <summary>
/// Records disk latencies as broker metrics. For small files only fsyncs are recorded, because they are never appended
/// to.
/// </summary>
internal sealed class DiskObserver(BrokerMetrics metrics) : IDiskObserver
{
    public void OnWritten(string path, TimeSpan duration)
    {
        if (path.EndsWith(".log", StringComparison.Ordinal))
            metrics.Storage.Appended(duration.TotalSeconds);
    }

    public void OnSynced(string path, TimeSpan duration) => metrics.Storage.Fsync(duration.TotalSeconds);
}
