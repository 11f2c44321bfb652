using RaftLog.Primitives;
using RaftLog.Replication.Shares;

namespace RaftLog.Replication.Partitions.Delivery;

/// <summary>
/// Moves one group's failed records to its dead-letter topic: commits the failure, writes the letters, and only then
/// finishes the records. A new leader repeats an interrupted write, so a letter may appear twice.
/// </summary>
internal sealed class DeadLetterQueue(ShareLeader leader, GroupDelivery group)
{
    private const int ReadBytes = 512 << 10;
    private const int RangesMax = 1000;
    private static readonly TimeSpan FirstRetry = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan RetryMax = TimeSpan.FromSeconds(5);

    private bool _isWriting;
    private int _failures;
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
        List<ShareRange> ranges = [.. group.State.Archiving.Take(RangesMax)];
        leader.Commits.Await(new ShareReply(leader.Partition.Replica, committed => Read(ranges, committed)));
    }

    private void Read(List<ShareRange> ranges, ShareResult committed)
    {
        if (committed.IsOk)
            leader.Reader.Read(new ShareReadQuery(ranges[0].First, ReadBytes), read => Write(ranges, read));
        else
            Fail($"the source partition could not commit ({committed.Error})");
    }

    private void Write(List<ShareRange> ranges, ShareRead read)
    {
        // A record that retention has deleted still gets a letter with its offset.
        var end = read.Batches?.EndOffset ?? leader.Partition.Status.LogStartOffset;
        ranges = [.. ranges.Where(range => range.First < end).Select(range => range.Clip(range.First, end))];
        if (ranges.Count == 0)
        {
            Fail($"the records could not be read ({read.Error})");
            return;
        }

        var records = new FailedRecords(
            leader.Partition,
            group.State.GroupId,
            ranges,
            read.Batches?.Batches ?? [],
            _failures
        );
        leader.Host.WriteDeadLetters(records, outcome =>
        {
            read.Batches?.Dispose();
            group.Post(() => Completed(ranges, outcome));
        });
    }

    private void Fail(string reason) =>
        group.Post(() => Completed([], new DeadLetterOutcome(IsWritten: false, reason)));

    private void Completed(List<ShareRange> ranges, DeadLetterOutcome outcome)
    {
        if (outcome.Failure is { } reason)
        {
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
            group.State.Archived(ranges, outcome.IsWritten);
        }

        (_isWriting, Failure) = (false, outcome.Failure);
    }
}
