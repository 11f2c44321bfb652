using RaftLog.Primitives;

namespace RaftLog.Raft;

/// <summary>The leader's replication mode for one follower.</summary>
internal enum ProgressState
{
    /// <summary>Searching for the index where the logs match, one message at a time.</summary>
    Probe,

    /// <summary>The match index is known, and messages are pipelined within a window.</summary>
    Replicate,

    /// <summary>Sending a snapshot because the follower's next entry has been trimmed.</summary>
    Snapshot,
}

/// <summary>
/// The leader's replication state and in-flight messages for one member (Raft figure 2: nextIndex and matchIndex).
/// </summary>
internal sealed class Progress(Member member, bool isSelf, bool isVoter, LogIndex next, int windowMessages)
{
    // Ring buffer of the last index of each in-flight message, oldest first.
    private readonly LogIndex[] _window = isSelf ? [] : new LogIndex[windowMessages];
    private int _windowStart;
    private int _windowCount;

    public Member Member { get; } = member;

    public bool IsSelf { get; } = isSelf;

    public bool IsWitness { get; } = member.IsWitness;

    public bool IsVoter { get; set; } = isVoter;

    public ProgressState State { get; private set; } = ProgressState.Probe;

    /// <summary>The highest index known to match the leader's log.</summary>
    public LogIndex Match { get; private set; }

    /// <summary>The highest matching index that is durable on the member.</summary>
    public LogIndex Ackable { get; private set; }

    /// <summary>The next index to send.</summary>
    public LogIndex Next { get; private set; } = next;

    /// <summary>
    /// True while a probe is in flight. The next probe waits for a probe response or a heartbeat response.
    /// </summary>
    public bool IsProbing { get; set; }

    /// <summary>
    /// True once a probe has carried the entries at <see cref="Next"/>. On a slow link, that probe is still on its way
    /// when the next heartbeat response arrives, so further probes are empty.
    /// </summary>
    public bool HasProbedWithEntries { get; set; }

    /// <summary>The highest commit index sent to the member.</summary>
    public LogIndex SentCommit { get; set; }

    /// <summary>The follower's <see cref="RaftNode.WantsCommits"/>, as of its last acknowledgement.</summary>
    public bool WantsCommits { get; set; }

    /// <summary>The highest <see cref="RaftMessage.Sequence"/> that the member has responded to in this term.</summary>
    public long AckedSequence { get; private set; }

    /// <summary>True if the member lost acknowledged entries and has not been refilled.</summary>
    public bool HasLostTail { get; private set; }

    /// <summary>
    /// The nonce that identifies the suspect state which this leader has cleared, or 0. It is set once the member
    /// durably holds every entry that the leader had when it learned that the member was suspect.
    /// </summary>
    public long ClearedNonce { get; private set; }

    /// <summary>
    /// True if the member's latest response has the suspect flag, which means that the member still considers itself
    /// suspect.
    /// </summary>
    public bool ReportsSuspect { get; private set; }

    /// <summary>
    /// True if the member may have lost entries that it acknowledged to any leader, and has not been refilled.
    /// </summary>
    public bool IsUnderSuspicion => SuspicionNonce != 0 && ClearedNonce != SuspicionNonce;

    /// <summary>
    /// True if the member timed out or its broker went down, and it has not responded since. Its progress is then
    /// stale.
    /// </summary>
    public bool IsLost { get; private set; }

    /// <summary>True if the member was unreachable or lagged too far, and has not caught up since.</summary>
    public bool IsBehind { get; private set; }

    /// <summary>
    /// The tick up to which the member has caught up: the member durably holds every entry that the leader had at that
    /// tick.
    /// </summary>
    public long CaughtUpAt { get; set; } = long.MinValue / 2;

    /// <summary>The match index at the last heartbeat response.</summary>
    public LogIndex MatchAtHeartbeat { get; set; } = LogIndex.Zero - 1;

    public SnapshotDescriptor? Snapshot { get; private set; }

    /// <summary>The number of snapshot bytes that the member has received.</summary>
    public long SnapshotOffset { get; set; }

    /// <summary>The tick at which the in-flight chunk was sent, or null if there is none.</summary>
    public long? SnapshotSentAt { get; set; }

    public bool IsWindowFull => _windowCount == _window.Length;

    private (LogIndex End, long Tick) CatchUpTarget { get; set; } = (new LogIndex(long.MaxValue), long.MinValue / 2);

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
    /// Updates <c>CaughtUpAt</c>. Under steady load a follower never reaches the current log end, so lag is measured
    /// against a log end that was sampled earlier.
    /// </summary>
    public void UpdateCaughtUpAt(LogIndex end, long now)
    {
        if (IsLost)
        {
            // A member that was unreachable counts as caught up only when it reaches the log end that the leader had
            // when the member returned.
            CatchUpTarget = (end, now);
            return;
        }

        if (Ackable >= CatchUpTarget.End)
            CaughtUpAt = CatchUpTarget.Tick;
        if (Ackable >= end)
            CaughtUpAt = now;
        if (Ackable >= CatchUpTarget.End || CatchUpTarget.End > end)
            CatchUpTarget = (end, now);
    }

    /// <summary>
    /// Sets <c>IsBehind</c> when the lag exceeds <paramref name="ticksMax"/>, and clears it when the lag falls to
    /// <paramref name="ticksToReturn"/>.
    /// </summary>
    public void UpdateIsBehind(long now, int ticksMax, int ticksToReturn) =>
        IsBehind = now - CaughtUpAt > (IsBehind ? ticksToReturn : ticksMax);

    /// <summary>Marks the member as unreachable until it responds to a message sent after this call.</summary>
    /// <param name="sentSequence">The last sequence sent.</param>
    public void MarkLost(long sentSequence)
    {
        (IsLost, IsBehind, LostAtSequence) = (true, true, sentSequence);
        CaughtUpAt = long.MinValue / 2;
    }

    public void BecomeProbe(LogIndex next)
    {
        State = ProgressState.Probe;
        Next = LogIndex.Max(next, Match + 1);
        IsProbing = HasProbedWithEntries = false;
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
    /// Records an acknowledgement and detects lost entries. The member has lost an entry if it was known to hold the
    /// entry, and its response to a later message shows a shorter log. Either the member crashed before the flush or,
    /// if it acknowledged the entry as durable, its disk did not honor the fsync (traps 20, 31). A member may also
    /// report a longer log but reject that entry's index. It has then lost both the entry and the truncation before it,
    /// so the truncated entries have reappeared.
    /// </summary>
    /// <returns>True when <see cref="Ackable"/> rose.</returns>
    public bool Acknowledge(in RaftMessage response, long sentSequence)
    {
        if (response.Sequence > LostAtSequence)
            IsLost = false;
        if (response.Sequence >= AckedSequence)
            (AckedSequence, ReportsSuspect) = (response.Sequence, response.Suspect);
        // A declined leadership transfer also sets Rejected, but has no PrevIndex.
        var refuses = response.Rejected && response.PrevIndex > LogIndex.Zero;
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
        if (ackable <= Ackable)
            return false;
        Ackable = ackable;
        AckableKnownSince = sentSequence;
        return true;
    }

    /// <summary>
    /// Tracks a suspect replica's refill. When the leader learns that the replica is suspect, the leader's log contains
    /// every entry that the replica helped to commit, under any leader. The leader clears the suspect state once the
    /// replica durably holds the log up to that point.
    /// </summary>
    public void TrackSuspectState(in RaftMessage response, LogIndex lastIndex, long sentSequence)
    {
        if (!response.Suspect)
        {
            // A delayed response may have reported a suspect state that had already ended. Only a response to a message
            // sent after that report proves that the member is no longer suspect.
            if (response.Sequence > SuspectedAtSequence)
                SuspicionNonce = ClearedNonce;
            return;
        }

        if (response.SuspectNonce == 0)
            return;
        if (response.SuspectNonce != SuspicionNonce)
            (SuspicionNonce, RefillTarget, SuspectedAtSequence) = (response.SuspectNonce, lastIndex, sentSequence);
        if (response.MatchIndex < RefillTarget || response.AckableIndex < RefillTarget)
            return;
        ClearedNonce = SuspicionNonce;
        HasLostTail = false;
    }

    /// <summary>
    /// Removes matched messages from the in-flight window, and advances <see cref="Next"/> past the match index.
    /// </summary>
    public void FreeWindow()
    {
        while (_windowCount > 0 && _window[_windowStart] <= Match)
        {
            _windowStart = (_windowStart + 1) % _window.Length;
            _windowCount--;
        }

        if (Next <= Match)
            Next = Match + 1;
    }

    public void Validate(LogIndex lastIndex)
    {
        if (IsSelf)
            return;
        Invariant.Check(Ackable <= Match);
        Invariant.Check(Match < Next);
        Invariant.Check(Match <= lastIndex);
        Invariant.Check(Next <= lastIndex + 1);
        Invariant.Check((State == ProgressState.Snapshot) == (Snapshot is not null));
    }
}
