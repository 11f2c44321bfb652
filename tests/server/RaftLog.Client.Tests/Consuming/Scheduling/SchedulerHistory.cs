using RaftLog.Client.Consuming;
using RaftLog.Client.Consuming.Scheduling;

namespace RaftLog.Client.Tests.Consuming.Scheduling;

/// <summary>
/// Drives a scheduler with random fetches, retries, failures, pauses and handovers. The model keeps plain lists, and
/// derives from them what must and what must not happen.
/// </summary>
internal sealed class SchedulerHistory
{
    private const int QueueBytes = 600;
    private const int RecordBytesMax = 40;

    private readonly Random _random;
    private readonly int _workers;
    private readonly int _keys;
    private readonly double _failureRate;
    private readonly RecordScheduler _scheduler;
    private readonly Partition[] _partitions;

    /// <summary>The records whose failures count towards an outage, oldest first.</summary>
    private readonly List<Item> _failures = [];
    private int _successes;

    internal SchedulerHistory(int seed)
    {
        _random = new Random(seed);
        (_workers, _keys, _failureRate) = (Pick(1, 2, 4, 16), Pick(1, 3, 10, 1000), Pick(0, 0.1, 0.7, 1));
        _partitions = [.. Enumerable.Range(0, Pick(1, 2, 5)).Select(static _ => new Partition())];
        _scheduler = new RecordScheduler(_workers, 16 * QueueBytes) { Partitions = _partitions.Length };
    }

    private enum Step
    {
        Queued,
        Running,
        Suspended,
        Due,
    }

    private IEnumerable<Item> Items => _partitions.SelectMany(static p => p.Items);

    internal void Run()
    {
        for (var step = 0; step < 300; step++)
        {
            Act();
            StartAll();
        }

        // Progress: once nothing fails or is paused, every record that is left finishes.
        _scheduler.IsBackpressured = false;
        Array.ForEach(_partitions, static p => p.IsPaused = false);
        for (StartAll(); Items.Any(); StartAll())
        {
            if (Any(Step.Running) is { } running)
                Finish(running);
            else
                Resume(Any(Step.Suspended) ?? throw new InvalidOperationException("Queued records never start."));
        }

        Assert.All(_partitions, static p => Assert.Equal((true, 0), (p.IsEmpty, p.Bytes)));
        Array.ForEach(_partitions, CheckHandover);
    }

    /// <summary>A drain without a failure or a timeout leaves nothing for the next owner to repeat.</summary>
    private static void CheckHandover(Partition partition)
    {
        if (!partition.IsCutShort)
            Assert.All(partition.Finished, offset => Assert.True(offset < partition.Committed));
    }

    private void Act()
    {
        var index = _random.Next(_partitions.Length);
        var partition = _partitions[index];
        switch (_random.Next(100))
        {
            case < 20:
                Fetch(partition);
                break;
            case < 80 when Any(Step.Running) is { } running:
                EndAttempt(running);
                break;
            case >= 80 and < 88 when Any(Step.Suspended) is { } suspended:
                Resume(suspended);
                break;
            case 88 or 89 or 90:
                partition.IsPaused = !partition.IsClosed && _random.Next(3) == 0;
                break;
            case 91 or 92:
                _scheduler.IsBackpressured = _random.Next(3) == 0;
                break;
            case 93 when !partition.IsPaused:
                _scheduler.Drain(partition);
                Close(partition, partition.Started);
                break;
            case 94 when partition.IsClosed:
                _scheduler.Drop(partition);
                Close(partition, end: 0);
                partition.IsCutShort = true;
                break;
            case > 94 when partition is { IsClosed: true, Items: [] }:
                Assert.True(partition.IsEmpty);
                CheckHandover(partition);
                _partitions[index] = new Partition();
                break;
        }
    }

    private void Fetch(Partition partition)
    {
        for (var count = _random.Next(20); count > 0 && _scheduler.Accepts(partition); count--)
        {
            long? key = _random.Next(10) == 0 ? null : _random.Next(_keys);
            var item = new Item(partition, partition.Next, key, _random.Next(1, RecordBytesMax));
            partition.Next += _random.Next(1, 3); // offsets have gaps
            foreach (
                var other in Items.Where(other => key is not null && other.Key == key && other.Partition != partition)
            )
                other.IsShared = item.IsShared = true;
            partition.Tracker.Begin(item.Offset);
            partition.Items.Add(item);
            _scheduler.Add(item);
        }

        // Memory: a partition stays within its share, and only its own records can fill that share.
        var bytes = partition.Items.Sum(static item => item.Bytes);
        Assert.InRange(bytes, 0, QueueBytes + RecordBytesMax);
        Assert.Equal(bytes < QueueBytes && !partition.IsClosed, _scheduler.Accepts(partition));
    }

    private void StartAll()
    {
        while (_scheduler.TryStart(now: 0, out var record))
        {
            var item = (Item)record;
            Assert.True(MayStart(item), $"Offset {item.Offset} started out of turn.");

            // Fairness. A record that has waited for its key in another partition has had its turn already.
            if (!item.IsShared)
                Assert.DoesNotContain(Items, other => Busy(other) < Busy(item) && MayStart(other));
            item.Step = Step.Running;
            item.Partition.Started = Math.Max(item.Partition.Started, item.Offset);
            Assert.InRange(Items.Count(static each => each.Step == Step.Running), 1, _workers);
        }

        // No worker is idle while a record may start.
        if (Items.Count(static each => each.Step == Step.Running) < _workers)
            Assert.DoesNotContain(Items, MayStart);

        static int Busy(Item item) => item.Partition.Items.Count(static each => each.Step == Step.Running);
    }

    private bool MayStart(Item item)
    {
        if (item.Step is not (Step.Queued or Step.Due))
            return false;
        var partition = item.Partition;
        var waitsForKey =
            item.Key is not null
            && (
                partition.Items.First(other => other.Key == item.Key) != item
                || Items.Any(other => other.Key == item.Key && other.Step == Step.Running)
            );
        var waitsForOutage =
            !partition.IsClosed
            && _failures.Count >= _scheduler.FailuresMax
            && _failures.Exists(failure => failure.Partition == partition);
        var isHeld = partition.IsPaused || waitsForOutage || (_scheduler.IsBackpressured && partition.Items[0] != item);
        return !waitsForKey && (item.Step == Step.Due || !isHeld);
    }

    private void EndAttempt(Item item)
    {
        if (_random.NextDouble() >= (item.Attempts > 2 ? 0 : _failureRate))
        {
            Finish(item);
        }
        else if (_random.Next(50) > 0 && _scheduler.TrySuspend(item, isStalled: item.Attempts > 1))
        {
            item.Step = Step.Suspended;
            if (item.Attempts++ == 0)
                _failures.Add(item);
            else if (item.Attempts > 2)
                _failures.Remove(item);
        }
        else
        {
            _scheduler.Abandon(item);
            Close(item.Partition, item.Offset);
            Remove(item);
            item.Partition.IsCutShort = true;
        }
    }

    private void Finish(Item item)
    {
        var partition = item.Partition;
        _scheduler.Finish(item);
        if (item.Attempts == 0 && ++_successes % RecordScheduler.SuccessesPerFailure == 0 && _failures.Count > 0)
            _failures.RemoveAt(0);
        Remove(item);
        Assert.True(partition.Finished.Add(item.Offset));
        if (partition.Tracker.Finish(item.Offset, out var next))
            partition.Committed = next;

        // Commits never pass a record that is unfinished or was dropped.
        Assert.All(partition.Items.Concat(partition.Dropped), other =>
            Assert.True(other.Offset >= partition.Committed)
        );

        // Order per key also holds against dropped records, which the next owner processes.
        Assert.DoesNotContain(partition.Dropped, other =>
            item.Key is not null && other.Key == item.Key && other.Offset < item.Offset
        );
    }

    private void Resume(Item item)
    {
        _scheduler.Resume(item);
        item.Step = Step.Due;
    }

    private void Close(Partition partition, long end)
    {
        foreach (var item in partition.Items.Where(static item => item.Step != Step.Running).ToList())
        {
            Assert.Equal(item.Offset >= end, item.IsDropped);
            if (item.IsDropped)
            {
                Remove(item);
                partition.Dropped.Add(item);
            }
            else if (item.Step == Step.Suspended)
            {
                item.Step = Step.Due;
            }
        }
    }

    private void Remove(Item item)
    {
        item.Partition.Items.Remove(item);
        _failures.Remove(item);
    }

    private Item? Any(Step step) =>
        Items.Where(item => item.Step == step).ToArray() is [_, ..] items ? Pick(items) : null;

    private T Pick<T>(params T[] choices) => choices[_random.Next(choices.Length)];

    private sealed class Partition : PartitionQueue
    {
        internal List<Item> Items { get; } = [];

        internal List<Item> Dropped { get; } = [];

        internal HashSet<long> Finished { get; } = [];

        internal OffsetTracker Tracker { get; } = new();

        internal long Next { get; set; }

        internal long Started { get; set; } = -1;

        internal long Committed { get; set; }

        /// <summary>True after a record was abandoned, or a drain timed out.</summary>
        internal bool IsCutShort { get; set; }
    }

    private sealed class Item(Partition partition, long offset, long? key, int bytes)
        : ScheduledRecord(partition, offset, key, bytes)
    {
        internal Partition Partition { get; } = partition;

        internal Step Step { get; set; }

        internal int Attempts { get; set; }

        internal bool IsDropped { get; private set; }

        /// <summary>True if another partition has had a record with this key during this record's life.</summary>
        internal bool IsShared { get; set; }

        internal override void OnDropped() => IsDropped = true;
    }
}
