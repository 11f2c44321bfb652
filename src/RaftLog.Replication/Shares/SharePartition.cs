using RaftLog.Primitives;
using RaftLog.Protocol;

namespace RaftLog.Replication.Shares;

/// <summary>
/// Decides one share group's deliveries from one partition. This is the leader's working copy of a
/// <see cref="ShareState"/>, plus the locks. It does no I/O: time and log contents are passed in, and
/// <see cref="TakeUpdate"/> returns the outcomes to replicate. Call <see cref="Advance"/> before a decision.
/// </summary>
/// <remarks>
/// Each offset below the cursor is finished or in exactly one of four maps.
/// <code>
/// cursor, available → locked     acquired
/// cursor            → waiting    scheduled by its header
/// locked            → finished   accepted
/// locked            → available  released, lost or untried; through waiting if there is a delay
/// locked            → archiving  rejected or out of attempts; finished once the dead letter is committed
/// cursor, available, waiting → archiving  expired by retention
/// </code>
/// </remarks>
internal sealed class SharePartition
{
    /// <summary>Bounds the search for a range that is not isolated.</summary>
    private const int SkippedRangesMax = 64;

    /// <summary>More groups divide this many waiting limits equally, which bounds the size of a checkpoint.</summary>
    private const int FullWaitingGroupsMax = 10;

    private readonly RangeMap _available = new();
    private readonly RangeMap _locked = new();
    private readonly RangeMap _waiting = new();
    private readonly RangeMap _archiving = new();
    private readonly PriorityQueue<ShareRange, long> _dueTimes = new();
    private readonly SuspectLocks _suspects;
    private readonly List<ShareRange> _changes = [];
    private ShareContext _context;
    private ShareTotals _totals;
    private Offset _cursor;
    private long _nextExpiryMs = long.MaxValue;

    internal SharePartition(string groupId, ShareState state, in ShareContext context, SuspectLocks suspects)
    {
        (GroupId, Epoch, _cursor, _context, _suspects) = (groupId, state.Epoch, state.Cursor, context, suspects);
        foreach (var range in state.Unfinished.Ranges)
            Place(range);
    }

    internal string GroupId { get; }

    internal long Epoch { get; }

    internal ShareSettings Settings => _context.Settings;

    internal ShareTotals Totals => _totals;

    /// <summary>The failed records that need a dead letter.</summary>
    internal IReadOnlyCollection<ShareRange> Archiving => _archiving.Ranges;

    /// <summary>The fetches that hold locks, and whose responses still wait for a read or for the quorum.</summary>
    internal HashSet<Acquisition> Unsent { get; } = [];

    /// <summary>True if there are outcomes to replicate.</summary>
    internal bool HasChanges => _changes.Count > 0;

    /// <summary>
    /// The uptime at which a lock may expire or a record becomes due; <see cref="long.MaxValue"/> for never.
    /// </summary>
    internal long NextDeadlineMs =>
        _dueTimes.TryPeek(out _, out var dueMs)
            ? Math.Min(_nextExpiryMs, dueMs - _context.UnixMs + _context.UptimeMs)
            : _nextExpiryMs;

    /// <summary>The lowest offset that may still be read for a delivery.</summary>
    internal Offset FirstUndelivered => Offset.Min(_cursor, Offset.Min(_available.First, _waiting.First));

    private Offset StartOffset => Offset.Min(FirstUndelivered, Offset.Min(_locked.First, _archiving.First));

    private long InFlightRoom => Settings.InFlightMax - _locked.Count - _archiving.Count;

    private long WaitingRoom =>
        Math.Max(1, (long)Settings.WaitingMax * FullWaitingGroupsMax / Math.Max(FullWaitingGroupsMax, _context.Groups))
        - _waiting.Count;

    private bool IsWaitingFull => WaitingRoom <= 0;

    /// <summary>
    /// Expires locks, makes due records available, and finishes the records that retention has deleted.
    /// </summary>
    internal void Advance(in ShareContext context)
    {
        _context = context;
        if (_nextExpiryMs <= context.UptimeMs)
            ExpireLocks();
        if (FirstUndelivered < context.LogStartOffset)
            Trim(context.LogStartOffset);
        while (_dueTimes.TryPeek(out var due, out var dueMs) && dueMs <= context.UnixMs)
        {
            _dueTimes.Dequeue();
            _waiting.Remove(due.First, due.End).ForEach(Place);
        }

        ArchiveExpired();
    }

    /// <summary>Returns the next offsets that a fetch may acquire, which may lie beyond the log end, or null.</summary>
    internal ShareRange? FindNext(Acquisition fetch)
    {
        var held = _suspects.Of(GroupId, fetch.Member);
        held = fetch.HeldElsewhere > held ? fetch.HeldElsewhere : held;
        if (InFlightRoom <= 0 || held == Suspicion.Isolated)
            return null;

        var allowsIsolated = fetch.IsResponseEmpty && held == Suspicion.None;
        var from = fetch.Position;
        for (var skipped = 0; skipped < SkippedRangesMax && _available.AtOrAfter(from) is { } range; skipped++)
        {
            if (allowsIsolated || SuspicionOf(range) != Suspicion.Isolated)
                return range.Clip(from, range.End);
            from = range.End;
        }

        return from <= _cursor && InFlightRoom > _available.Count && !IsWaitingFull
            ? new ShareRange(_cursor, RangeMap.Unbounded)
            : null;
    }

    /// <summary>
    /// Locks records for a fetch, and settles the undeliverable and scheduled offsets that it passes.
    /// </summary>
    /// <param name="runs">The result of a read that started at the fetch's position.</param>
    internal void Acquire(Acquisition fetch, List<LogRun> runs)
    {
        var index = 0;
        while (FindNext(fetch) is { } next && next.First < runs[^1].End)
        {
            while (runs[index].End <= next.First)
                index++;
            if (!TryAcquire(fetch, next.Clip(next.First, runs[index].End), runs[index]))
                break;
        }

        fetch.Position = runs[^1].End;
    }

    /// <summary>Applies all the acknowledgements, which must not overlap, or none.</summary>
    internal ShareResult Acknowledge(string member, IReadOnlyList<Acknowledgement> acknowledgements)
    {
        foreach (var acknowledgement in acknowledgements)
        {
            if (Check(member, acknowledgement) is { IsOk: false } rejection)
                return rejection;
        }

        foreach (var acknowledgement in acknowledgements)
        {
            foreach (var range in Unlock(acknowledgement.First, acknowledgement.End))
                Apply(acknowledgement, range);
        }

        return default;
    }

    /// <summary>Releases a member's locks because its share session has ended.</summary>
    internal void ReleaseAll(string member, SessionEnd end)
    {
        foreach (var range in UnlockWhere(range => range.Member == member))
        {
            if (end == SessionEnd.Interrupted)
                Place(AttemptRules.Untried(range));
            else if (end == SessionEnd.Closed && range.Closes < AttemptRules.FreeClosesMax)
                Place(AttemptRules.Untried(range) with { Closes = (byte)(range.Closes + 1) });
            else
                Lose(range, FailureCause.Disconnected);
        }
    }

    /// <summary>Releases records that never reached the member, without counting the delivery.</summary>
    internal void Undo(IEnumerable<ShareRange> acquired)
    {
        foreach (var range in acquired)
        {
            if (_locked.AtOrAfter(range.First)?.Clip(range.First, range.End) != range)
                continue;
            Unlock(range.First, range.End);
            Place(AttemptRules.Untried(range));
        }
    }

    /// <summary>Drops all locks, because this instance is no longer used.</summary>
    internal void Close() => Unlock(Offset.Zero, RangeMap.Unbounded);

    /// <summary>Finishes failed records whose dead letters are committed, or are no longer wanted.</summary>
    internal void Archived(IEnumerable<ShareRange> ranges, bool isWritten)
    {
        foreach (var range in Unarchive(ranges))
        {
            if (!isWritten && range.Status == DeliveryStatus.Expired)
            {
                // Without a dead-letter topic, retention waits for the record.
                Record(range with { Status = DeliveryStatus.Pending });
                continue;
            }

            Finish(range);
            if (isWritten)
                _totals.DeadLettered += range.Count;
            else
                _totals.Discarded += range.Count;
        }

        ArchiveExpired();
    }

    /// <summary>Finishes expired offsets that have turned out to hold no deliverable record.</summary>
    internal void SkipLetters(IEnumerable<ShareRange> ranges)
    {
        Unarchive(ranges).ForEach(Finish);
        ArchiveExpired();
    }

    /// <summary>Returns the outcomes since the last call.</summary>
    internal ShareUpdate TakeUpdate()
    {
        var start = StartOffset;
        List<ShareRange> changes =
        [
            .. _changes.Where(change => change.End > start).Select(change => change.Clip(start, change.End)),
        ];
        _changes.Clear();
        return new ShareUpdate(GroupId, Epoch, start, changes);
    }

    internal ShareProgress Describe(string? deadLetterFailure = null) =>
        new(GroupId, Epoch, StartOffset, _cursor)
        {
            Available = _available.Count,
            Locked = _locked.Count,
            Waiting = _waiting.Count,
            Archiving = _archiving.Count,
            IsInFlightFull = InFlightRoom <= 0,
            IsWaitingFull = IsWaitingFull,
            DeadLetterFailure = deadLetterFailure,
            Totals = _totals,
        };

    /// <summary>
    /// Handles the first offsets of a range that lies within one run. Returns false if the fetch is full.
    /// </summary>
    private bool TryAcquire(Acquisition fetch, ShareRange range, in LogRun run)
    {
        if (run.Batch.IsEmpty)
        {
            Finish(Claim(fetch, range));
        }
        else if (range.DeliveryCount == 0 && run.DueMs > _context.UnixMs)
        {
            Record(Claim(fetch, range.Take(Math.Max(1, WaitingRoom))) with { DeadlineMs = run.DueMs });
        }
        else
        {
            var suspicion = SuspicionOf(range);
            var roomMax = suspicion == Suspicion.Isolated ? 1 : InFlightRoom;
            range = range.Take(Math.Min(roomMax, fetch.Admit(range, run.Batch)));
            if (range.Count == 0)
                return false;
            _totals.Redelivered += range.DeliveryCount > 0 ? range.Count : 0;
            _totals.Isolated += suspicion == Suspicion.Isolated ? 1 : 0;
            range = Claim(fetch, range) with
            {
                Member = fetch.Member,
                DeliveryCount = (short)(range.DeliveryCount + 1),
                Suspicion = suspicion,
                TimestampMs = run.TimestampMs,
            };
            fetch.Add(Lock(range), run.Batch);
        }

        return true;
    }

    private Suspicion SuspicionOf(in ShareRange range) => AttemptRules.SuspicionOf(range, Settings.DeliveryCountLimit);

    /// <summary>Takes a range from the available records or from the cursor.</summary>
    private ShareRange Claim(Acquisition fetch, ShareRange range)
    {
        if (range.First == _cursor)
            _cursor = range.End;
        else
            _available.Remove(range.First, range.End);
        fetch.Position = range.End;
        return range;
    }

    private ShareResult Check(string member, in Acknowledgement acknowledgement)
    {
        var (first, end, type, delayMs) = acknowledgement;
        var isDelayed = type == AcknowledgeType.Release && delayMs > 0 && !acknowledgement.IsUntried;
        if (isDelayed && delayMs > Settings.DelayMsMax)
            return new(
                ErrorCode.PolicyViolation,
                $"The release delay of {delayMs} ms exceeds the topic's retention of {Settings.DelayMsMax} ms. Use a shorter delay, or raise retention.ms."
            );
        if (type == AcknowledgeType.Renew && !Settings.AllowsRenewal)
            return new(
                ErrorCode.InvalidRecordState,
                "The group does not allow lock renewal. Set its config share.renew.acknowledge.enable to true."
            );

        // As in Kafka, offsets below the start offset are ignored.
        for (var next = Offset.Max(first, StartOffset); next < end; )
        {
            // A range wholly beyond the cursor is a lost lock: the previous leader may have delivered it.
            if (next >= _cursor && first < _cursor && _locked.Count > 0)
                return new(
                    ErrorCode.InvalidRequest,
                    $"The acknowledged range continues to offset {end - 1}, but delivery has only reached offset {_cursor - 1}."
                );
            if (_locked.AtOrAfter(next) is not { } held || held.First > next || held.Member != member)
                return new(
                    ErrorCode.InvalidRecordState,
                    $"The member holds no lock on offset {next}. The lock may have expired, or the partition's leader may have changed."
                );
            var ageMs = _context.UnixMs - held.TimestampMs;
            if (isDelayed && held.TimestampMs > 0 && ageMs + delayMs > Settings.RecordAgeMsMax)
                return new(
                    ErrorCode.PolicyViolation,
                    $"The release delay of {delayMs} ms ends after the retention of offset {next}, which is {ageMs} ms old and is kept for {Settings.RecordAgeMsMax} ms. Use a shorter delay, raise retention.ms, or set share.retention.policy=wait."
                );
            next = held.End;
        }

        return default;
    }

    private void Apply(in Acknowledgement acknowledgement, ShareRange locked)
    {
        switch (acknowledgement.Type)
        {
            case AcknowledgeType.Renew:
                Lock(locked);
                break;
            case AcknowledgeType.Release when acknowledgement.IsUntried:
                Place(AttemptRules.Untried(locked));
                break;
            case AcknowledgeType.Release:
                Retry(AttemptRules.Released(locked), acknowledgement.DelayMs, acknowledgement.Reason);
                break;
            case AcknowledgeType.Reject:
                var rejected = AttemptRules.Unlocked(locked, locked.DeliveryCount);
                Fail(rejected with { Cause = FailureCause.Rejected }, DeliveryStatus.Rejected, acknowledgement.Reason);
                break;
            default:
                _totals.Accepted += acknowledgement.Type == AcknowledgeType.Accept ? locked.Count : 0;
                Finish(locked);
                break;
        }
    }

    private ShareRange Lock(ShareRange range)
    {
        range = range with { DeadlineMs = _context.UptimeMs + Settings.LockDurationMs };
        _locked.Add(range);
        _suspects.Add(GroupId, range);
        _nextExpiryMs = Math.Min(_nextExpiryMs, range.DeadlineMs);
        return range;
    }

    private List<ShareRange> Unlock(Offset first, Offset end)
    {
        var ranges = _locked.Remove(first, end);
        foreach (var range in ranges)
            _suspects.Remove(GroupId, range);
        return ranges;
    }

    private List<ShareRange> UnlockWhere(Func<ShareRange, bool> isSelected) =>
        [.. _locked.Ranges.Where(isSelected).ToList().SelectMany(range => Unlock(range.First, range.End))];

    private void ExpireLocks()
    {
        foreach (var fetch in Unsent)
            Undo(fetch.Ranges.Where(range => range.DeadlineMs <= _context.UptimeMs));
        foreach (var range in UnlockWhere(range => range.DeadlineMs <= _context.UptimeMs))
        {
            _totals.Expired += range.Count;
            Lose(range, FailureCause.LockExpired);
        }

        _nextExpiryMs = _locked.Count == 0 ? long.MaxValue : _locked.Ranges.Min(static range => range.DeadlineMs);
    }

    /// <summary>Locked records stay, because their member can still process them.</summary>
    private void Trim(Offset logStart)
    {
        var lost = _waiting.Remove(Offset.Zero, logStart);
        if (lost.Count > 0)
        {
            _dueTimes.Clear();
            _dueTimes.EnqueueRange(_waiting.Ranges.Select(static range => (range, range.DeadlineMs)));
        }

        lost.AddRange(_available.Remove(Offset.Zero, logStart));
        if (_cursor < logStart)
            lost.Add(new ShareRange(_cursor, logStart));
        _cursor = Offset.Max(_cursor, logStart);
        _totals.Trimmed += lost.Sum(static range => range.Count);
        lost.ForEach(Finish);
    }

    /// <summary>
    /// Locked records stay until their lock ends. Half of the in-flight limit is left for deliveries, which must
    /// continue while the dead-letter topic is down.
    /// </summary>
    private void ArchiveExpired()
    {
        while (Settings.HasDeadLetters && FirstUndelivered is var first && first < _context.ExpiredEnd)
        {
            var room = ((Settings.InFlightMax + 1) / 2) - _archiving.Count;
            if (room <= 0)
                return;
            var map = _available.First == first ? _available : _waiting;
            var range = (map.AtOrAfter(first) ?? new(first, RangeMap.Unbounded)).Clip(first, _context.ExpiredEnd);
            range = range.Take(room);
            map.Remove(range.First, range.End);
            _cursor = Offset.Max(_cursor, range.End);
            Fail(range with { Cause = FailureCause.RetentionExpired, DeadlineMs = 0 }, DeliveryStatus.Expired, null);
        }
    }

    private List<ShareRange> Unarchive(IEnumerable<ShareRange> ranges) =>
        [.. ranges.SelectMany(range => _archiving.Remove(range.First, range.End))];

    private void Lose(ShareRange locked, FailureCause cause) =>
        Retry(AttemptRules.Lost(locked, cause, Settings.DeliveryCountLimit));

    private void Retry(ShareRange range, long delayMs = -1, string? reason = null)
    {
        if (delayMs < 0)
            delayMs = Settings.BackoffMsAfter(range.DeliveryCount);

        // The clock is rounded down to a millisecond, so one more keeps the delay from ending early.
        if (range.DeliveryCount < Settings.DeliveryCountLimit)
            Record(range with { DeadlineMs = delayMs == 0 ? 0 : _context.UnixMs + delayMs + 1 });
        else
            Fail(range, DeliveryStatus.Exhausted, reason);
    }

    private void Fail(ShareRange range, DeliveryStatus status, string? reason)
    {
        if (Settings.HasDeadLetters)
        {
            Record(range with { Status = status, Reason = reason });
            return;
        }

        _totals.Discarded += range.Count;
        Finish(range);
    }

    private void Finish(ShareRange range) =>
        new ShareRange(range.First, range.End) { Status = DeliveryStatus.Finished }.AppendTo(_changes);

    private void Record(ShareRange range)
    {
        range.AppendTo(_changes);
        Place(range);
    }

    /// <summary>Puts an unfinished, unlocked range into its map.</summary>
    private void Place(ShareRange range)
    {
        if (range.Status != DeliveryStatus.Pending)
        {
            _archiving.Add(range);
        }
        else if (range.DeadlineMs > _context.UnixMs)
        {
            _waiting.Add(range);
            _dueTimes.Enqueue(range, range.DeadlineMs);
        }
        else
        {
            _available.Add(range with { DeadlineMs = 0 });
        }
    }
}
