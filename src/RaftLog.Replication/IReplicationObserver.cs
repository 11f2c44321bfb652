using RaftLog.Primitives;

namespace RaftLog.Replication;

/// <summary>Receives replication events for metrics. Called concurrently from pumps; must not block or throw.</summary>
public interface IReplicationObserver
{
    /// <summary>A local replica learned of a new leader, possibly itself.</summary>
    void LeaderChanged(RaftGroupId group, NodeId leader, Term term);

    /// <summary>An election with a local candidate has ended.</summary>
    void ElectionEnded(RaftGroupId group, bool isWon);

    /// <summary>
    /// A batch that waited for its commit is committed. The latency runs from the leader's append to the response.
    /// </summary>
    void Committed(TimeSpan latency);

    /// <summary>The last chunk of a snapshot was sent to a follower.</summary>
    void SnapshotSent();

    /// <summary>A snapshot has replaced a replica's log.</summary>
    void SnapshotReceived();

    /// <summary>A compaction pass has completed.</summary>
    void Compacted(in CompactionReport report);

    /// <summary>A compaction pass failed and will be retried.</summary>
    void CompactionFailed();
}
