using Prometheus;

namespace RaftLog.Server.Observability;

/// <summary>Elections and commits of all Raft groups of this broker.</summary>
public sealed class RaftMetrics
{
    private readonly Counter _leaderChanges;
    private readonly Counter.Child _won;
    private readonly Counter.Child _lost;
    private readonly Histogram _commitLatency;
    private readonly Counter _snapshotsSent;
    private readonly Counter _snapshotsReceived;

    internal RaftMetrics(MetricFactory factory)
    {
        _leaderChanges = factory.CreateCounter(
            "raftlog_raft_leader_changes_total",
            "Leader changes of the Raft groups on this broker. Steady growth indicates stalling brokers or disks."
        );
        var elections = factory.CreateCounter(
            "raftlog_raft_elections_total",
            "Elections in which a replica of this broker was a candidate, by outcome.",
            "result"
        );
        _won = elections.WithLabels("won");
        _lost = elections.WithLabels("lost");
        _commitLatency = factory.CreateHistogram(
            "raftlog_raft_commit_latency_seconds",
            "Time from an entry being proposed on this broker to its commit: what acks=all waits for.",
            new HistogramConfiguration { Buckets = BrokerMetrics.DurationBuckets }
        );
        _snapshotsSent = factory.CreateCounter(
            "raftlog_raft_snapshot_sent_total",
            "Snapshots sent to followers that are new, or that need entries which were already deleted."
        );
        _snapshotsReceived = factory.CreateCounter(
            "raftlog_raft_snapshot_received_total",
            "Snapshots installed on this broker, each replacing a replica's log."
        );
    }

    internal (long Won, long Lost, long LeaderChanges) Elections =>
        ((long)_won.Value, (long)_lost.Value, (long)_leaderChanges.Value);

    /// <summary>The count and total latency of measured commits.</summary>
    internal (long Count, double Seconds) Commits => (_commitLatency.Count, _commitLatency.Sum);

    /// <summary>A group's leader changed.</summary>
    public void LeaderChanged() => _leaderChanges.Inc();

    /// <summary>An election ended in which a local replica was the candidate.</summary>
    public void ElectionEnded(bool isWon) => (isWon ? _won : _lost).Inc();

    /// <summary>An entry that was proposed here is committed.</summary>
    public void Committed(double seconds) => _commitLatency.Observe(seconds);

    /// <summary>A snapshot was sent to a follower.</summary>
    public void SnapshotSent() => _snapshotsSent.Inc();

    /// <summary>A snapshot replaced a local replica's log.</summary>
    public void SnapshotReceived() => _snapshotsReceived.Inc();
}
