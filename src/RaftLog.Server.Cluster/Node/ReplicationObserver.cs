using RaftLog.Primitives;
using RaftLog.Replication;
using RaftLog.Server.Observability;

namespace RaftLog.Server.Cluster.Node;

/// <summary>
/// Records election, commit and compaction metrics, and adds the elections that this broker wins to the event history.
/// </summary>
internal sealed class ReplicationObserver(
    RaftMetrics metrics,
    CompactionMetrics compaction,
    RecentHistory history,
    NodeId self
) : IReplicationObserver
{
    public void LeaderChanged(RaftGroupId group, NodeId leader, Term term)
    {
        metrics.LeaderChanged();
        if (leader == self)
            history.Elected(group, term);
    }

    public void ElectionEnded(RaftGroupId group, bool isWon) => metrics.ElectionEnded(isWon);

    public void Committed(TimeSpan latency) => metrics.Committed(latency.TotalSeconds);

    public void SnapshotSent() => metrics.SnapshotSent();

    public void SnapshotReceived() => metrics.SnapshotReceived();

    public void Compacted(in CompactionReport report) => compaction.Completed(report);

    public void CompactionFailed() => compaction.Failed();
}
