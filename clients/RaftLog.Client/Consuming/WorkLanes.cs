using System.Threading.Channels;
using RaftLog.Client.Producing;

namespace RaftLog.Client.Consuming;

/// <summary>
/// Works on records, several at once. Those of one lane wait for each other; each lane has room for a few. One caller adds; the records of a partition that is
/// given up are not begun any more.
/// </summary>
/// <remarks>
/// With <see cref="Ordering.PerPartition"/> a whole batch goes to one lane, so a short lane would keep the next partition's batch from its idle lane. Such lanes
/// are bounded by <see cref="QueuedBytes"/> instead.
/// </remarks>
internal sealed class WorkLanes<TKey, TValue>
{
    private const int LaneRecordsMax = 8;
    private const long QueuedBytesMax = 64 << 20;

    private readonly Func<ConsumedRecord<TKey, TValue>, CancellationToken, ValueTask> _handler;
    private readonly CancellationTokenSource _stop;
    private readonly CancellationToken _ct;
    private readonly Pulse _pulse;
    private readonly bool _hasLongLanes;
    private readonly Lane[] _lanes;
    private readonly Task[] _workers;
    private readonly AsyncSignal _finished = new();
    private readonly QueuedBytes _queued = new(QueuedBytesMax);
    private Exception? _failure;
    private volatile bool _isAwaited;
    private volatile Passage? _mustFinish;
    private int _next;

    /// <param name="handler">The program's work on one record.</param>
    /// <param name="options">Order and number of lanes.</param>
    /// <param name="pulse">Tracks the progress of the handlers.</param>
    /// <param name="stop">Cancelled when a record fails.</param>
    /// <param name="ct">For the handler.</param>
    internal WorkLanes(
        Func<ConsumedRecord<TKey, TValue>, CancellationToken, ValueTask> handler, ProcessingOptions options, Pulse pulse, CancellationTokenSource stop, CancellationToken ct)
    {
        (_handler, _pulse, _stop, _ct) = (handler, pulse, stop, ct);
        _hasLongLanes = options.Ordering == Ordering.PerPartition;
        _lanes = [.. Enumerable.Range(0, options.MaxConcurrency).Select(_ => new Lane(_hasLongLanes ? int.MaxValue : LaneRecordsMax))];
        if (_hasLongLanes) pulse.BlockedTime = BlockedTime;
        _workers = [.. _lanes.Select(lane => Task.Run(() => WorkAsync(lane), CancellationToken.None))];
    }

    /// <summary>Called when a record is done and its passage knows.</summary>
    internal Action? OnFinished { get; init; }

    /// <summary>Called when a partition that had too many records waiting can be fetched again.</summary>
    internal required Action OnRoom { get; init; }

    /// <summary>True if the program acknowledges records itself, so that the end of a handler proves nothing.</summary>
    internal bool IsExplicit { get; init; }

    /// <summary>Puts a record in its lane; false when there is no room.</summary>
    /// <param name="record">The record.</param>
    /// <param name="passage">What it is part of.</param>
    /// <param name="order">Equal for records that wait for each other; null for one that waits for nobody.</param>
    /// <param name="batchBytes">For the last record of a batch in a long lane, the memory of the batch; otherwise 0.</param>
    internal bool TryAdd(in ConsumedRecord<TKey, TValue> record, Passage passage, int? order, long batchBytes)
    {
        if (_queued.IsFull) return false;
        if (batchBytes > 0)
        {
            // A long lane always accepts the record.
            _queued.Add(batchBytes);
            passage.Queued.Add(batchBytes);
        }

        var work = new Work(record, passage, batchBytes);
        if (order is { } lane) return _lanes[(uint)lane % _lanes.Length].Queue.Writer.TryWrite(work);
        for (var i = 0; i < _lanes.Length; i++)
        {
            _next = (_next + 1) % _lanes.Length;
            if (_lanes[_next].Queue.Writer.TryWrite(work)) return true;
        }

        return false;
    }

    /// <summary>Completes when the next record is finished. Take it, try to add, then wait for it.</summary>
    internal Task NextFinished()
    {
        // A worker that sees the flag takes it down and then signals. Taken after that, the next signal would be one that nobody gives.
        var next = _finished.Next;
        _isAwaited = true;

        // A worker finishes, and then looks whether anybody waits; this is the other way round.
        Interlocked.MemoryBarrier();
        return next;
    }

    /// <summary>Waits until nobody works on records of these partitions, which have ended.</summary>
    internal async Task SettleAsync(IReadOnlyCollection<OwnedPartition> partitions)
    {
        // Likewise a worker says what it begins, and then looks whether it may.
        while (true)
        {
            var finished = NextFinished();
            if (!Array.Exists(_lanes, lane => lane.Current is { IsOver: true } passage && partitions.Contains(passage.Partition))) return;
            await finished.ConfigureAwait(false);
        }
    }

    /// <summary>Has the lanes look at the records that they have set aside, after a partition was resumed.</summary>
    internal void Wake()
    {
        // A lane with queued records looks after the next one anyway.
        foreach (var lane in _lanes.Where(static lane => lane.Queue.Reader.Count == 0)) lane.Queue.Writer.TryWrite(default);
    }

    /// <summary>Takes no more records, and waits for all that it has.</summary>
    /// <param name="mustFinish">A passage whose records are processed even if it is paused, because the program may seek past them next.</param>
    internal Task DrainAsync(Passage? mustFinish = null)
    {
        _mustFinish = mustFinish;
        if (mustFinish is not null) Wake();
        foreach (var lane in _lanes) lane.Queue.Writer.TryComplete();
        return Task.WhenAll(_workers);
    }

    /// <summary>Waits for the records that are being worked on, and begins no others.</summary>
    /// <returns>Why the first record that failed did so; null when none has.</returns>
    internal async Task<Exception?> EndAsync()
    {
        await _stop.CancelAsync().ConfigureAwait(false);
        await DrainAsync().ConfigureAwait(false);
        _pulse.BlockedTime = null;
        return _failure;
    }

    /// <summary>
    /// The age of the oldest running handler that has a backlog. A short lane with such a backlog blocks the caller that adds, which stops the pulse; a long
    /// lane does not.
    /// </summary>
    private TimeSpan BlockedTime() => _lanes.Max(lane =>
        lane.Current is { } passage && (lane.Queue.Reader.Count > LaneRecordsMax || passage.Queued.IsFull) ? _pulse.Time.GetElapsedTime(lane.BeganAt) : TimeSpan.Zero);

    private async Task WorkAsync(Lane lane)
    {
        // A handler's flush then reports the handler's records, whichever of its methods enqueued them.
        FlushScope.Current = new FlushScope();
        while (await lane.Queue.Reader.WaitToReadAsync(CancellationToken.None).ConfigureAwait(false))
        {
            while (TryTake(lane, out var work))
            {
                if (_hasLongLanes) lane.BeganAt = _pulse.Time.GetTimestamp();
                lane.Begin(work.Passage);
                if (!work.Passage.IsOver && !_stop.IsCancellationRequested) await HandleAsync(work).ConfigureAwait(false);
                lane.End();
                _pulse.Beat();
                SignalFinished();
            }
        }
    }

    /// <summary>The lane's next record to process. Those of paused partitions are set aside, so that the other partitions continue.</summary>
    private bool TryTake(Lane lane, out Work work)
    {
        while (!lane.TryTakeResumed(_mustFinish, out work))
        {
            if (!lane.Queue.Reader.TryRead(out work)) return false;
            if (work.BatchBytes > 0) Release(work);
            if (work.Passage is not null && !lane.TrySetAside(work)) break;
            SignalFinished(); // there is room in the lane
        }

        return true;
    }

    private void SignalFinished()
    {
        if (!_isAwaited) return;
        _isAwaited = false;
        _finished.Set();
    }

    private void Release(in Work work)
    {
        if (_queued.Remove(work.BatchBytes)) _finished.Set();
        if (work.Passage.Queued.Remove(work.BatchBytes)) OnRoom();
    }

    private async ValueTask HandleAsync(Work work)
    {
        try
        {
            await _handler(work.Record, _ct).ConfigureAwait(false);
            if (!IsExplicit) work.Passage.Finish(work.Record.Offset);
            OnFinished?.Invoke();
        }
        catch (OperationCanceledException) when (work.Passage.IsOver)
        {
            // Given up while it waited for another attempt. It comes again where the partition goes.
        }
        catch (Exception e)
        {
            // The seam: who runs the consumer gets it, and the record comes again.
            Interlocked.CompareExchange(ref _failure, e, null);
            await _stop.CancelAsync().ConfigureAwait(false);
        }
    }

    /// <summary>A record in a lane. The default value only wakes the lane.</summary>
    private readonly record struct Work(ConsumedRecord<TKey, TValue> Record, Passage Passage, long BatchBytes);

    private sealed class Lane(int capacity)
    {
        private readonly Dictionary<Passage, Queue<Work>> _paused = [];
        private Passage? _current;

        internal Channel<Work> Queue { get; } = Channel.CreateBounded<Work>(new BoundedChannelOptions(capacity) { SingleReader = true });

        internal Passage? Current => Volatile.Read(ref _current);

        /// <summary>In a long lane, the timestamp at which the current record began. Set before <see cref="Begin"/>.</summary>
        internal long BeganAt { get; set; }

        /// <summary>Keeps a record if its partition is paused, or if earlier records of that partition are still set aside.</summary>
        internal bool TrySetAside(in Work work)
        {
            if (_paused.Count == 0 || !_paused.TryGetValue(work.Passage, out var queue))
            {
                if (!work.Passage.Partition.IsPaused) return false;
                _paused[work.Passage] = queue = new Queue<Work>();
            }

            queue.Enqueue(work);
            return true;
        }

        internal bool TryTakeResumed(Passage? mustFinish, out Work work)
        {
            work = default;
            if (_paused.Count == 0) return false;
            foreach (var (passage, queue) in _paused)
            {
                if (passage.Partition.IsPaused && !passage.IsOver && passage != mustFinish) continue;
                work = queue.Dequeue();
                if (queue.Count == 0) _paused.Remove(passage);
                return true;
            }

            return false;
        }

        internal void Begin(Passage passage) => Interlocked.Exchange(ref _current, passage);

        internal void End() => Interlocked.Exchange(ref _current, null);
    }
}
