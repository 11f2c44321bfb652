using System.Collections.Concurrent;
using RaftLog.Primitives;

namespace RaftLog.Server.Cluster.Partitions;

/// <summary>An assigned partition that this broker cannot open.</summary>
internal sealed record UnopenedPartition(RaftGroupId Group, TopicPartition Name, string Reason);

/// <summary>
/// Schedules retries for partitions that failed to open. The backoff doubles from 1 s and is capped at 30 s, because an
/// operator usually fixes the cause and then waits for the result. Thread-safe.
/// </summary>
internal sealed class UnopenedPartitions(TimeProvider time) : IDisposable
{
    private const int BackoffSecondsMax = 30;

    private readonly ConcurrentDictionary<
        RaftGroupId,
        (UnopenedPartition Partition, int Failures, long DueAt)
    > _partitions = new();
    private ITimer? _timer;

    /// <summary>Raised on the thread pool when a retry is due.</summary>
    internal event Action? Due;

    /// <summary>All unopened partitions, in no particular order.</summary>
    internal IEnumerable<UnopenedPartition> All => _partitions.Select(static each => each.Value.Partition);

    internal IEnumerable<RaftGroupId> DueNow =>
        _partitions.Where(each => each.Value.DueAt <= time.GetTimestamp()).Select(static each => each.Key);

    /// <summary>Records a failure and returns the delay before the next attempt.</summary>
    internal TimeSpan Add(UnopenedPartition partition)
    {
        var failures = _partitions.TryGetValue(partition.Group, out var known) ? known.Failures + 1 : 1;
        var backoff = ExponentialBackoff.Delay(
            TimeSpan.FromSeconds(1),
            TimeSpan.FromSeconds(BackoffSecondsMax),
            failures
        );
        _partitions[partition.Group] = (
            partition,
            failures,
            time.GetTimestamp() + (long)(backoff.TotalSeconds * time.TimestampFrequency)
        );
        return backoff;
    }

    /// <summary>
    /// Removes a partition that has opened or is no longer assigned. Returns false if it was not listed.
    /// </summary>
    internal bool Remove(RaftGroupId group) => _partitions.TryRemove(group, out _);

    /// <summary>Schedules <see cref="Due"/> for the next retry. Must not be called concurrently.</summary>
    internal void ScheduleRetry()
    {
        if (_partitions.IsEmpty)
            return;
        var dueAt = _partitions.Min(static each => each.Value.DueAt);
        var wait =
            TimeSpan.FromSeconds(Math.Max(0, dueAt - time.GetTimestamp()) / (double)time.TimestampFrequency)
            + TimeSpan.FromMilliseconds(1);
        _timer ??= time.CreateTimer(
            static list => ((UnopenedPartitions)list!).Due?.Invoke(),
            this,
            Timeout.InfiniteTimeSpan,
            Timeout.InfiniteTimeSpan
        );
        _timer.Change(wait, Timeout.InfiniteTimeSpan);
    }

    public void Dispose() => _timer?.Dispose();
}
