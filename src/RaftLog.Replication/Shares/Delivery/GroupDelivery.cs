using RaftLog.Primitives;

namespace RaftLog.Replication.Shares.Delivery;

/// <summary>
/// Runs one <see cref="SharePartition"/> until a reset, a deletion or the end of the term. Pump only unless noted.
/// </summary>
internal sealed class GroupDelivery
{
    private readonly ShareLeader _leader;
    private volatile ShareProgress _progress;
    private bool _isTouched = true;
    private bool _isClosed;
    private bool _isBackoffTooLong;

    internal GroupDelivery(ShareLeader leader, string groupId, ShareState stored, SuspectLocks suspects)
    {
        _leader = leader;
        State = new SharePartition(groupId, stored, leader.ContextOf(groupId), suspects);
        Fetches = new ShareFetchQueue(leader, this);
        DeadLetters = new DeadLetterQueue(leader, this);
        Oldest = new OldestRecord(leader, this);
        _progress = State.Describe();
        leader.Active.Groups.Add(this);
    }

    internal SharePartition State { get; }

    internal ShareFetchQueue Fetches { get; }

    internal DeadLetterQueue DeadLetters { get; }

    internal OldestRecord Oldest { get; }

    /// <summary>The uptime of the next timed work; <see cref="long.MaxValue"/> for never.</summary>
    internal long NextDeadlineMs =>
        State.FirstUndelivered < _leader.Partition.Status.LogStartOffset
            ? 0
            : Math.Min(State.NextDeadlineMs, Math.Min(DeadLetters.NextDeadlineMs, Oldest.NextDeadlineMs));

    /// <summary>True if neither a round nor the timer has work for this group.</summary>
    internal bool IsIdle =>
        !_isTouched
        && Fetches.IsEmpty
        && !State.HasChanges
        && StartIndex is not null
        && NextDeadlineMs == long.MaxValue;

    /// <summary>The progress as of the last pump round. Thread-safe.</summary>
    internal ShareProgress Progress => _progress;

    /// <summary>The index of the command that stores the group's start offset; null until it is proposed.</summary>
    internal LogIndex? StartIndex { get; set; }

    /// <summary>
    /// Nothing is delivered before the start offset is committed. Otherwise a new leader could choose a later start,
    /// and skip records that were delivered but never acknowledged.
    /// </summary>
    internal bool MayDeliver => StartIndex <= _leader.Log.CommitIndex && !_leader.Commits.IsStalled;

    /// <summary>Brings the state up to date with the clocks, the configs and the log start offset.</summary>
    internal void Advance()
    {
        var before = State.Totals.Trimmed;
        State.Advance(_leader.ContextOf(State.GroupId));
        if (State.Totals.Trimmed - before is > 0 and var trimmed)
            ShareLog.RecordsTrimmed(_leader.Logger, trimmed, _leader.Partition.Name, State.GroupId);
        _isTouched = true;
        _leader.Active.Groups.Add(this);

        // Either config can change at any time, and only the leader sees both.
        var (backoffMs, retentionMs) = (State.Settings.TotalBackoffMs, State.Settings.DelayMsMax);
        if (backoffMs > retentionMs && !_isBackoffTooLong)
            ShareLog.BackoffExceedsRetention(
                _leader.Logger,
                State.GroupId,
                backoffMs,
                _leader.Partition.Name,
                retentionMs
            );
        _isBackoffTooLong = backoffMs > retentionMs;
    }

    /// <summary>
    /// Runs work on the pump. If this instance is closed by then, disposes the work's input. Thread-safe.
    /// </summary>
    internal void Post(Action work, IDisposable? input = null) =>
        _leader.Shares.Post(input is null ? null : _ => input.Dispose(), (_, failed) =>
        {
            if (_isClosed)
            {
                failed.Send(ShareResult.NotLeader);
                return;
            }

            Advance();
            work();
        });

    internal void RoundEnded()
    {
        if (_isTouched)
            _progress = State.Describe(DeadLetters.Failure) with { OldestTimestampMs = Oldest.TimestampMs };
        _isTouched = false;
        Fetches.WakeWaiters();
    }

    internal void Close()
    {
        _isClosed = true;
        _leader.Active.Remove(this);
        Fetches.Close();
        State.Close();
    }
}
