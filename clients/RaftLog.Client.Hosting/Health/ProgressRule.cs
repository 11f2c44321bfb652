namespace RaftLog.Client.Hosting.Health;

/// <summary>
/// Decides whether a handler of any kind makes progress: its backlogs move, and not nearly all of its records fail.
/// Thread-safe.
/// </summary>
internal sealed class ProgressRule(TimeProvider time)
{
    private const int Records = 10;
    private const int FailuresMax = 8;

    /// <summary>Without further records, failures are reported for this long.</summary>
    private static readonly TimeSpan FailureLifetime = TimeSpan.FromMinutes(1);

    private readonly Lock _gate = new();

    /// <summary>The latest outcome of the last records, oldest first. Empty while none of them has failed.</summary>
    private readonly List<(TopicPartition Partition, long Offset, Exception? Failure)> _outcomes = [];
    private Dictionary<TopicPartition, (long Position, long Since)> _backlogs = [];
    private long _failedAt;
    private volatile bool _hasFailures;
    private volatile bool _hasAttempt;

    /// <summary>Returns true if an attempt has ended since the last call.</summary>
    internal bool TakeActivity()
    {
        (var hasAttempt, _hasAttempt) = (_hasAttempt, false);
        return hasAttempt;
    }

    internal void CountAttempt(TopicPartition partition, long offset, Exception? failure)
    {
        if (!_hasAttempt)
            _hasAttempt = true;
        if (failure is null && !_hasFailures)
            return;
        lock (_gate)
        {
            Add(partition, offset, failure);
            if (failure is not null)
                _failedAt = time.GetTimestamp();
            _hasFailures = _outcomes.Exists(static outcome => outcome.Failure is not null);
            if (!_hasFailures)
                _outcomes.Clear();
        }
    }

    /// <summary>Replaces the partitions that have a backlog.</summary>
    internal void Observe(IEnumerable<Backlog> backlogs)
    {
        lock (_gate)
        {
            Dictionary<TopicPartition, (long, long)> next = [];
            foreach (var (partition, position) in backlogs)
                next[partition] =
                    _backlogs.TryGetValue(partition, out var known) && known.Position == position
                        ? known
                        : (position, time.GetTimestamp());
            _backlogs = next;
        }
    }

    /// <summary>Describes the failures if nearly every recent record has failed; otherwise null.</summary>
    internal string? DescribeFailures()
    {
        lock (_gate)
        {
            Exception[] failures = [.. _outcomes.Select(static outcome => outcome.Failure).OfType<Exception>()];
            return failures.Length > FailuresMax && time.GetElapsedTime(_failedAt) < FailureLifetime
                ? $"{failures.Length} of the last {_outcomes.Count} records have failed. {failures[^1].Message}"
                : null;
        }
    }

    /// <summary>Names the backlog that has not moved for longest, if that is above a limit; otherwise null.</summary>
    internal string? DescribeStuckBacklog(TimeSpan limit)
    {
        lock (_gate)
        {
            var stuck = _backlogs
                .Where(b => time.GetElapsedTime(b.Value.Since) > limit)
                .OrderBy(static b => b.Value.Since)
                .ToList();
            if (stuck is not [var (partition, (position, since)), ..])
                return null;
            var others = stuck.Count > 1 ? $" (and of {stuck.Count - 1} others)" : "";
            var elapsed = TimeSpan.FromSeconds((long)time.GetElapsedTime(since).TotalSeconds);
            return $"the backlog of {partition}{others} has stayed at offset {position} for {elapsed}";
        }
    }

    private void Add(TopicPartition partition, long offset, Exception? failure)
    {
        _outcomes.RemoveAll(outcome => outcome.Offset == offset && outcome.Partition == partition);
        _outcomes.Add((partition, offset, failure));
        if (_outcomes.Count > Records)
            _outcomes.RemoveAt(0);
    }
}
