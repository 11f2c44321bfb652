using RaftLog.Primitives;

namespace RaftLog.Raft;

/// <summary>How a leader feeds one follower.</summary>
internal enum ProgressState
{
    /// <summary>Looking for the place where the logs agree: one message at a time.</summary>
    Probe,

    /// <summary>It is known: messages are pipelined within a window.</summary>
    Replicate,

    /// <summary>The next entry is gone: a snapshot goes first.</summary>
    Snapshot,
}

/// <summary>What a leader knows of one member and what is under way to it (Raft figure 2: nextIndex and matchIndex).</summary>
internal sealed class Progress(Member member, bool isSelf, bool isVoter, LogIndex next, int windowMessages)
{
    // The last index of each message under way, oldest first, in a ring.
    private readonly LogIndex[] _window = isSelf ? [] : new LogIndex[windowMessages];
    private int _windowStart;
    private int _windowCount;

    public Member Member { get; } = member;

    public bool IsSelf { get; } = isSelf;

    public bool IsWitness { get; } = member.IsWitness;

    public bool IsVoter { get; set; } = isVoter;

    public ProgressState State { get; private set; } = ProgressState.Probe;

    /// <summary>The log up to here equals the leader's.</summary>
    public LogIndex Match { get; private set; }

    /// <summary>The part of it that is durable there.</summary>
    public LogIndex Ackable { get; private set; }

    /// <summary>The next index to send.</summary>
    public LogIndex Next { get; private set; } = next;

    /// <summary>A probe is under way; the next waits for its answer or for a heartbeat's.</summary>
    public bool IsProbing { get; set; }

    /// <summary>The highest commit index it was told.</summary>
    public LogIndex SentCommit { get; set; }

    /// <summary>The highest <see cref="RaftMessage.Sequence"/> it has answered in this term.</summary>
    public long AckedSequence { get; private set; }

    /// <summary>It lost entries it had acknowledged, and has not been refilled.</summary>
    public bool HasLostTail { get; private set; }

    /// <summary>The suspicion that is lifted: it durably holds all this leader held when it learned of it. 0 for none.</summary>
    public long ClearedNonce { get; private set; }

    /// <summary>Its newest answer says that it is under suspicion still: it has not been told yet that nothing is missing.</summary>
    public bool SaysItIsSuspect { get; private set; }

    /// <summary>It may have lost what it acknowledged, to whomever, and has not been refilled.</summary>
    public bool IsUnderSuspicion => SuspicionNonce != 0 && ClearedNonce != SuspicionNonce;

    /// <summary>It is silent, or its broker was gone, and it has not been heard since: what is known of it is of before.</summary>
    public bool IsLost { get; private set; }

    /// <summary>It was lost or far behind, and has not caught up since.</summary>
    public bool IsBehind { get; private set; }

    /// <summary>The last tick known whose end of the leader's log it durably holds.</summary>
    public long CaughtUpAt { get; set; } = long.MinValue / 2;

    /// <summary>Where the last heartbeat's answer found it.</summary>
    public LogIndex MatchAtHeartbeat { get; set; } = LogIndex.Zero - 1;

    /// <summary>The snapshot under way.</summary>
    public SnapshotDescriptor? Snapshot { get; private set; }

    /// <summary>Bytes of it that have arrived.</summary>
    public long SnapshotOffset { get; set; }

    /// <summary>The tick in which the chunk under way was sent; null when none is.</summary>
    public long? SnapshotSentAt { get; set; }

    public bool IsWindowFull => _windowCount == _window.Length;

    private (LogIndex End, long Tick) Chased { get; set; } = (new LogIndex(long.MaxValue), long.MinValue / 2);

    private long SuspicionNonce { get; set; }

    private LogIndex RefillTarget { get; set; }

    private long SuspectedAtSequence { get; set; }

    private long LostAtSequence { get; set; }

    private long MatchKnownSince { get; set; }

    private long AckableKnownSince { get; set; }

    public void Sent(LogIndex last)
    {
        Invariant.Check(State == ProgressState.Replicate && !IsWindowFull);
        _window[(_windowStart + _windowCount++) % _window.Length] = last;
        Next = last + 1;
    }

    /// <summary>
    /// Under a steady load a follower never holds the very end. It keeps up when it reaches, soon enough, what was the end a while ago.
    /// </summary>
    public void ChaseEnd(LogIndex end, long now)
    {
        if (IsLost)
        {
            // What it has to reach is the end that it finds when it is back.
            Chased = (end, now);
            return;
        }

        if (Ackable >= Chased.End) CaughtUpAt = Chased.Tick;
        if (Ackable >= end) CaughtUpAt = now;
        if (Ackable >= Chased.End || Chased.End > end) Chased = (end, now);
    }

    /// <summary>Falls behind after <paramref name="ticksMax"/>, and has caught up again once it is within <paramref name="ticksToReturn"/> of the end.</summary>
    public void JudgeLag(long now, int ticksMax, int ticksToReturn) => IsBehind = now - CaughtUpAt > (IsBehind ? ticksToReturn : ticksMax);

    /// <summary>Nothing that it said counts for its liveness any more; only an answer to what is sent from here on does.</summary>
    /// <param name="sentSequence">The last sequence sent.</param>
    public void Lose(long sentSequence)
    {
        (IsLost, IsBehind, LostAtSequence) = (true, true, sentSequence);
        CaughtUpAt = long.MinValue / 2;
    }

    public void BecomeProbe(LogIndex next)
    {
        State = ProgressState.Probe;
        Next = LogIndex.Max(next, Match + 1);
        IsProbing = false;
        Snapshot = null;
        SnapshotSentAt = null;
        _windowCount = 0;
    }

    public void BecomeReplicate()
    {
        BecomeProbe(Match + 1);
        State = ProgressState.Replicate;
    }

    public void BecomeSnapshot(SnapshotDescriptor snapshot)
    {
        BecomeProbe(Next);
        State = ProgressState.Snapshot;
        Snapshot = snapshot;
        SnapshotOffset = 0;
    }

    /// <summary>
    /// Takes an acknowledgement. An answer to a message sent after an index was known to be held, from a log that ends before it, means
    /// that the replica lost it: by a crash before the flush, or, where it was acknowledged as durable, by a disk that lied (traps 20, 31). A log
    /// that is longer but refuses the index lost it too, with the truncation before it: what had been there is back.
    /// </summary>
    /// <returns>True when <see cref="Ackable"/> rose.</returns>
    public bool Acknowledge(in RaftMessage response, long sentSequence)
    {
        if (response.Sequence > LostAtSequence) IsLost = false;
        if (response.Sequence >= AckedSequence) (AckedSequence, SaysItIsSuspect) = (response.Sequence, response.Suspect);
        var refuses = response.Rejected && response.PrevIndex > LogIndex.Zero; // a declined transfer names no index
        var end = refuses ? LogIndex.Min(response.LastIndex, response.PrevIndex - 1) : response.LastIndex;
        if (end < Ackable && response.Sequence > AckableKnownSince)
        {
            HasLostTail = true;
        }

        if (end < Match && response.Sequence > MatchKnownSince)
        {
            Match = LogIndex.Min(response.MatchIndex, Match);
            Ackable = LogIndex.Min(Ackable, Match);
            MatchKnownSince = AckableKnownSince = sentSequence;
            BecomeProbe(end + 1);
        }

        if (response.MatchIndex > Match)
        {
            Match = response.MatchIndex;
            MatchKnownSince = sentSequence;
        }

        var ackable = LogIndex.Min(response.AckableIndex, response.MatchIndex);
        if (ackable <= Ackable) return false;
        Ackable = ackable;
        AckableKnownSince = sentSequence;
        return true;
    }

    /// <summary>
    /// Follows a suspect replica's refill. Whatever it ever acknowledged, to this leader or to an earlier one, and a quorum relied on is in
    /// this leader's log by the time its suspicion is heard of; holding all of that durably it is as good as any other.
    /// </summary>
    public void TakeSuspicion(in RaftMessage response, LogIndex lastIndex, long sentSequence)
    {
        if (!response.Suspect)
        {
            // A late response can name a suspicion that has ended. Only a response to a message sent since then proves that.
            if (response.Sequence > SuspectedAtSequence) SuspicionNonce = ClearedNonce;
            return;
        }

        if (response.SuspectNonce == 0) return;
        if (response.SuspectNonce != SuspicionNonce) (SuspicionNonce, RefillTarget, SuspectedAtSequence) = (response.SuspectNonce, lastIndex, sentSequence);
        if (response.MatchIndex < RefillTarget || response.AckableIndex < RefillTarget) return;
        ClearedNonce = SuspicionNonce;
        HasLostTail = false;
    }

    /// <summary>Frees the window up to what is matched, and lifts <see cref="Next"/> over it.</summary>
    public void FreeWindow()
    {
        while (_windowCount > 0 && _window[_windowStart] <= Match)
        {
            _windowStart = (_windowStart + 1) % _window.Length;
            _windowCount--;
        }

        if (Next <= Match) Next = Match + 1;
    }

    public void Validate(LogIndex lastIndex)
    {
        if (IsSelf) return;
        Invariant.Check(Ackable <= Match);
        Invariant.Check(Match < Next);
        Invariant.Check(Match <= lastIndex);
        Invariant.Check(Next <= lastIndex + 1);
        Invariant.Check((State == ProgressState.Snapshot) == (Snapshot is not null));
    }
}
