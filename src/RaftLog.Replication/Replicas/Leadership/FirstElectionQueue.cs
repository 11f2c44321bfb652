namespace RaftLog.Replication.Replicas.Leadership;

/// <summary>
/// Limits how many new groups of a broker hold their first election at once (ADR 0010). Each new replica needs several
/// fsyncs. Thousands of groups that waited for the disk together would spend the CPU time on ticks, heartbeats and
/// repeated elections. Thread-safe.
/// </summary>
internal sealed class FirstElectionQueue(ReplicationOptions options)
{
    /// <summary>A group that cannot elect a leader gives up its place after this many election timeouts.</summary>
    private const int TimeoutsMax = 4;

    private readonly Lock _gate = new();
    private readonly Queue<EarlyCampaigns> _waiting = new();
    private readonly List<(EarlyCampaigns Replica, long ExpiresAt)> _admitted = [];
    private long _now;

    internal int WaitingCount
    {
        get
        {
            lock (_gate)
                return _waiting.Count;
        }
    }

    /// <summary>Returns false if the replica must wait for <see cref="EarlyCampaigns.Admit"/>.</summary>
    internal bool TryEnter(EarlyCampaigns replica)
    {
        lock (_gate)
        {
            if (_waiting.Count == 0 && TryAdmit(replica))
                return true;
            _waiting.Enqueue(replica);
            return false;
        }
    }

    /// <summary>Gives the places of finished elections to waiting replicas. Called on each broker tick.</summary>
    internal void Tick()
    {
        List<EarlyCampaigns>? admitted = null;
        lock (_gate)
        {
            _now++;
            if (_admitted.Count > 0)
                _admitted.RemoveAll(each => each.Replica.IsFirstElectionOver || each.ExpiresAt <= _now);
            while (_waiting.TryPeek(out var next) && (next.IsFirstElectionOver || TryAdmit(next)))
                (admitted ??= []).Add(_waiting.Dequeue());
        }

        admitted?.ForEach(static replica => replica.Admit());
    }

    private bool TryAdmit(EarlyCampaigns replica)
    {
        if (_admitted.Count >= options.FirstElectionsMax)
            return false;
        _admitted.Add((replica, _now + (TimeoutsMax * options.ElectionTimeoutTicks)));
        return true;
    }
}
