using RaftLog.Primitives;
using RaftLog.Replication.Compaction;

namespace RaftLog.Replication;

/// <summary>Told what metrics count. Called from pumps, several at a time; must neither block nor throw.</summary>
public interface IReplicationObserver
{
    /// <summary>A replica of this broker learned of another leader than before, itself included.</summary>
    void LeaderChanged(RaftGroupId group, NodeId leader, Term term);

    /// <summary>An election in which a replica of this broker was a candidate is over.</summary>
    void ElectionEnded(RaftGroupId group, bool isWon);

    /// <summary>A batch that waited for it is committed; the time is from its append at this leader to the answer.</summary>
    void Committed(TimeSpan latency);

    /// <summary>The last part of a snapshot has left for a follower whose next entry is gone.</summary>
    void SnapshotSent();

    /// <summary>A snapshot has taken the place of a replica's log.</summary>
    void SnapshotReceived();

    /// <summary>A pass of compaction over a log is complete.</summary>
    void Compacted(in CompactionReport report)
    {
    }

    /// <summary>A pass of compaction was given up, and will be tried again.</summary>
    void CompactionFailed()
    {
    }
}
