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
    private readonly Lane[] _lanes;
    private readonly Task[] _workers;
    private readonly AsyncSignal _finished = new();
    private readonly QueuedBytes _queued = new(QueuedBytesMax);
    private Exception? _failure;
    private volatile bool _isAwaited;
    private int _next;

    /// <param name="handler">The program's work on one record.</param>
    /// <param name="options">Order and number of lanes.</param>
    /// <param name="stop">Cancelled when a record fails.</param>
    /// <param name="ct">For the handler.</param>
    internal WorkLanes(
        Func<ConsumedRecord<TKey, TValue>, CancellationToken, ValueTask> handler, ProcessingOptions options, CancellationTokenSource stop, CancellationToken ct)
    {
        (_handler, _stop, _ct) = (handler, stop, ct);
        _lanes = [.. Enumerable.Range(0, options.MaxConcurrency).Select(_ => new Lane(options.Ordering == Ordering.PerPartition ? int.MaxValue : LaneRecordsMax))];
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

    /// <summary>Takes no more records, and waits for all that it has.</summary>
    internal Task DrainAsync()
    {
        foreach (var lane in _lanes) lane.Queue.Writer.TryComplete();
        return Task.WhenAll(_workers);
    }

    /// <summary>Waits for the records that are being worked on, and begins no others.</summary>
    /// <returns>Why the first record that failed did so; null when none has.</returns>
    internal async Task<Exception?> EndAsync()
    {
        await _stop.CancelAsync().ConfigureAwait(false);
        await DrainAsync().ConfigureAwait(false);
        return _failure;
    }

    private async Task WorkAsync(Lane lane)
    {
        // A handler's flush then reports the handler's records, whichever of its methods enqueued them.
        FlushScope.Current = new FlushScope();
        while (await lane.Queue.Reader.WaitToReadAsync(CancellationToken.None).ConfigureAwait(false))
        {
            while (lane.Queue.Reader.TryRead(out var work))
            {
                if (work.BatchBytes > 0) Release(work);
                lane.Begin(work.Passage);
                if (!work.Passage.IsOver && !_stop.IsCancellationRequested) await HandleAsync(work).ConfigureAwait(false);
                lane.End();
                if (!_isAwaited) continue;
                _isAwaited = false;
                _finished.Set();
            }
        }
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

    private readonly record struct Work(ConsumedRecord<TKey, TValue> Record, Passage Passage, long BatchBytes);

    private sealed class Lane(int capacity)
    {
        private Passage? _current;

        internal Channel<Work> Queue { get; } = Channel.CreateBounded<Work>(new BoundedChannelOptions(capacity) { SingleReader = true, SingleWriter = true });

        internal Passage? Current => Volatile.Read(ref _current);

        internal void Begin(Passage passage) => Interlocked.Exchange(ref _current, passage);

        internal void End() => Interlocked.Exchange(ref _current, null);
    }
}
