namespace RaftLog.Raft;

/// <summary>
/// Maps a leader's message sequence numbers to the ticks at which the messages were sent. A quorum's response to
/// message n then proves that the quorum followed this leader at the tick when message n was sent. Used for leases,
/// check-quorum and liveness, and evaluated on demand rather than by a timer.
/// </summary>
internal sealed class LeaderClock(int horizonTicks)
{
    // Ring buffer with one slot per recent tick: the sequence number of the last message sent before that tick.
    private readonly long[] _sentBefore = new long[horizonTicks + 1];

    private long _baseline;

    /// <summary>The tick at which this replica became leader or last woke from quiescence.</summary>
    public long StartedAt { get; private set; }

    /// <summary>The sequence number of the last message sent.</summary>
    public long Sequence { get; private set; }

    public void Start(long now)
    {
        Sequence = _baseline = 0;
        StartedAt = now;
        Array.Clear(_sentBefore);
    }

    /// <summary>
    /// Restarts the clock after a period without local ticks. Responses to earlier messages no longer count as recent.
    /// </summary>
    public void Restart(long now)
    {
        _baseline = Sequence;
        StartedAt = now;
        Array.Fill(_sentBefore, Sequence);
    }

    public long NextSequence() => ++Sequence;

    public void TickBegins(long now) => _sentBefore[now % _sentBefore.Length] = Sequence;

    /// <summary>
    /// True if message <paramref name="sequence"/> was sent in the last <paramref name="ticks"/> ticks, including the
    /// current tick.
    /// </summary>
    public bool WasSentWithin(long sequence, int ticks, long now)
    {
        if (ticks <= 0)
            return false;
        if (sequence == long.MaxValue)
            return true;
        var since = now - ticks + 1;
        return since <= StartedAt ? sequence > _baseline : sequence > _sentBefore[since % _sentBefore.Length];
    }
}
