using RaftLog.Primitives;

namespace RaftLog.Replication.Shares.Delivery;

/// <summary>
/// Moves one group's failed records to its dead-letter topic: commits the failure, writes the letters, and only then
/// finishes the records. A new leader repeats an interrupted write, so a letter may appear twice.
/// </summary>
/// <remarks>
/// The writes cycle through the failed records in offset order. The next write starts after a failed write's records,
/// so a letter that cannot be read or written does not block the others.
/// </remarks>
internal sealed class DeadLetterQueue(ShareLeader leader, GroupDelivery group)
{
    private const int ReadBytes = 512 << 10;
    private const int RangesMax = 1000;
    private static readonly TimeSpan FirstRetry = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan RetryMax = TimeSpan.FromSeconds(5);

    private bool _isWriting;
    private Offset _next;
    private int _failures;
    private int _failuresTotal;
    private long _retryAtMs;

    /// <summary>The reason why the last write failed, or null.</summary>
    internal string? Failure { get; private set; }

    /// <summary>The uptime at which to start the next write; <see cref="long.MaxValue"/> for never.</summary>
    internal long NextDeadlineMs => _isWriting || group.State.Archiving.Count == 0 ? long.MaxValue : _retryAtMs;

    /// <summary>Starts a write if one is due. Pump only.</summary>
    internal void StartIfDue()
    {
        if (NextDeadlineMs > leader.UptimeMs)
            return;
        _isWriting = true;
        var from = group.State.Archiving.Any(range => range.End > _next) ? _next : Offset.Zero;
        var ranges = Between(group.State.Archiving, from, RangeMap.Unbounded);
        leader.Commits.Await(leader.Shares.ReplyTo(committed => Read(ranges, committed)));
    }

    private static List<ShareRange> Between(IEnumerable<ShareRange> ranges, Offset first, Offset end) =>
        [.. ranges.Select(range => range.Clip(first, end)).Where(static range => range.Count > 0).Take(RangesMax)];

    private void Read(List<ShareRange> ranges, ShareResult committed)
    {
        if (committed.IsOk)
            leader.Reader.Read(new ShareReadQuery(ranges[0].First, ReadBytes, group.State.Settings.OnlyStable), read =>
                Write(ranges, read)
            );
        else
            Fail($"the source partition could not commit ({committed.Error})", ranges[0].First);
    }

    private void Write(List<ShareRange> ranges, ShareRead read)
    {
        // Retention expires offsets unread, so they may be transaction markers, aborted or compacted.
        var expired = ranges.Where(static range => range.Status == DeliveryStatus.Expired);
        if (read.Runs is { } runs && LogRun.GapsIn(expired, runs) is { Count: > 0 } gaps)
        {
            read.Batches?.Dispose();
            group.Post(() =>
            {
                group.State.SkipLetters(gaps);
                _isWriting = false;
            });
            return;
        }

        // A record that retention has deleted still gets a letter with its offset.
        var end = read.Batches?.EndOffset ?? leader.Partition.Status.LogStartOffset;
        if (end <= ranges[0].First)
        {
            // The unreadable part may be shorter than the range.
            Fail($"the records could not be read ({read.Error})", ranges[0].First + ((ranges[0].Count + 1) / 2));
            return;
        }

        ranges = Between(ranges, Offset.Zero, end);
        var records = new FailedRecords(
            leader.Partition,
            group.State.GroupId,
            ranges,
            read.Batches?.Batches ?? [],
            _failuresTotal,
            leader.Reader.AbortedBetween
        );
        leader.Host.WriteDeadLetters(records, outcome =>
        {
            read.Batches?.Dispose();
            group.Post(() => Completed(ranges, outcome));
        });
    }

    private void Fail(string reason, Offset next) =>
        group.Post(() => Completed([], new DeadLetterOutcome(IsWritten: false, reason) { End = next }));

    private void Completed(List<ShareRange> ranges, DeadLetterOutcome outcome)
    {
        _next = outcome.End ?? ranges[^1].End;
        if (outcome.Failure is { } reason)
        {
            _failuresTotal++;
            if (reason != Failure)
                ShareLog.DeadLettersFailed(leader.Logger, group.State.GroupId, leader.Partition.Name, reason);
            _retryAtMs =
                leader.UptimeMs + (long)ExponentialBackoff.Delay(FirstRetry, RetryMax, ++_failures).TotalMilliseconds;
        }
        else
        {
            if (_failures > 0 && outcome.IsWritten)
                ShareLog.DeadLettersResumed(leader.Logger, group.State.GroupId, leader.Partition.Name);
            _failures = 0;
            group.State.Archived(Between(ranges, Offset.Zero, _next), outcome.IsWritten);
        }

        (_isWriting, Failure) = (false, outcome.Failure);
    }
}
