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
    /// <inheritdoc/>
    public void LeaderChanged(RaftGroupId group, NodeId leader, Term term)
    {
        metrics.LeaderChanged();
        if (leader == self)
            history.Elected(group, term);
    }

    /// <inheritdoc/>
    public void ElectionEnded(RaftGroupId group, bool isWon) => metrics.ElectionEnded(isWon);

    /// <inheritdoc/>
    public void Committed(TimeSpan latency) => metrics.Committed(latency.TotalSeconds);

    /// <inheritdoc/>
    public void SnapshotSent() => metrics.SnapshotSent();

    /// <inheritdoc/>
    public void SnapshotReceived() => metrics.SnapshotReceived();

    /// <inheritdoc/>
    public void Compacted(in CompactionReport report) => compaction.Completed(report);

    /// <inheritdoc/>
    public void CompactionFailed() => compaction.Failed();
}
