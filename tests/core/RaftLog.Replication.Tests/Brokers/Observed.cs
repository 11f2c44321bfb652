namespace RaftLog.Replication.Tests.Brokers;

/// <summary>Counts replication events, in place of the broker's metrics.</summary>
internal sealed class Observed : IReplicationObserver
{
    internal List<NodeId> Leaders { get; } = [];

    internal int Won { get; private set; }

    internal int Lost { get; private set; }

    internal List<TimeSpan> Commits { get; } = [];

    public void LeaderChanged(RaftGroupId group, NodeId leader, Term term) => Leaders.Add(leader);

    public void ElectionEnded(RaftGroupId group, bool isWon)
    {
        if (isWon)
            Won++;
        else
            Lost++;
    }

    internal int SnapshotsSent { get; private set; }

    internal int SnapshotsReceived { get; private set; }

    public void Committed(TimeSpan latency) => Commits.Add(latency);

    public void SnapshotSent() => SnapshotsSent++;

    public void SnapshotReceived() => SnapshotsReceived++;

    internal int CompactionFailures { get; private set; }

    public void CompactionFailed() => CompactionFailures++;

    public void Compacted(in CompactionReport report)
    {
        // The tests inspect the compacted log instead.
    }
}
