namespace RaftLog.Client.Consuming;

/// <summary>
/// Collects records of all partitions into batches by count and time. Collected records are not delivered yet, so a
/// rebalance drops them instead of waiting. Not thread-safe.
/// </summary>
internal sealed class BatchCollector<TKey, TValue>(
    ConsumerFlow flow,
    ConsumerDecoder<TKey, TValue> decoder,
    ConsumerTelemetry telemetry,
    BatchOptions options,
    DueTimes? dueTimes
)
{
    private readonly Dictionary<PartitionFetchState, List<ConsumedRecord<TKey, TValue>>> _collected = [];
    private readonly bool _isExplicit = flow.Settings.AckMode == AckMode.Explicit;
    private int _count;

    /// <summary>
    /// The last fetched batch. Its records starting at index <see cref="_taken"/> are not collected yet.
    /// </summary>
    private ReadyBatch _fetched;
    private IReadOnlyList<ConsumedRecord<TKey, TValue>> _decoded = [];
    private int _taken;

    /// <summary>
    /// True if a partition of the delivered batch has since been revoked, lost or repositioned by a seek.
    /// </summary>
    internal bool HasEndedFetchState => _collected.Keys.Any(static p => p.IsEnded);

    /// <summary>
    /// Delivers the next batch. Call <see cref="Complete"/> or <see cref="Redeliver"/> before the next call.
    /// </summary>
    internal async ValueTask<ConsumedRecord<TKey, TValue>[]> CollectAsync(CancellationToken ct)
    {
        while (true)
        {
            await FillAsync(ct).ConfigureAwait(false);
            ct.ThrowIfCancellationRequested();
            if (flow.NeedsReconciliation)
                await flow.ReconcileAsync(ct).ConfigureAwait(false);
            DropEndedOrPaused();
            if (_count > 0)
                return Deliver();
        }
    }

    /// <summary>Marks the batch as processed.</summary>
    internal void Complete()
    {
        foreach (var (fetchState, records) in _collected)
        {
            if (!_isExplicit)
                fetchState.MarkProcessed(records[^1].Offset + 1);
            fetchState.IsCollected = false;
        }

        Clear();
    }

    /// <summary>Rewinds so that the unprocessed batch is redelivered.</summary>
    internal void Redeliver()
    {
        foreach (var fetchState in _collected.Keys.Where(static p => !p.IsEnded))
            fetchState.Partition.ResetTo(fetchState.ProcessedOffset);
        Clear();
    }

    private void Clear()
    {
        _collected.Clear();
        _count = 0;
        flow.PollTimer.RecordProgress();
    }

    /// <summary>Collects until the batch is full, MaxWait expires, or the next record cannot be deserialized.</summary>
    private async ValueTask FillAsync(CancellationToken ct)
    {
        using var due = new CancellationTokenSource(Timeout.InfiniteTimeSpan, flow.PollTimer.Time);
        // The state argument is not null: it is the flow that is passed to UnsafeRegister.
        using var waking = due.Token.UnsafeRegister(static state => ((ConsumerFlow)state!).Wake(), flow);
        var isTimed = false;
        while (true)
        {
            TakeDecoded();
            if (_count == options.MaxRecords)
                return;
            if (_count > 0 && !isTimed)
            {
                isTimed = true;
                if (options.MaxWait == TimeSpan.Zero)
                    await due.CancelAsync().ConfigureAwait(false);
                else
                    due.CancelAfter(options.MaxWait);
            }

            _fetched = await flow.NextAsync(ct, due.Token).ConfigureAwait(false);
            if (_fetched.FetchState is null)
                return;
            await decoder.PrepareAsync(_fetched, ct).ConfigureAwait(false);
            (_decoded, _taken) = (decoder.Decode(_fetched, out var failure), 0);
            if (failure is null)
                continue;
            if (_count > 0)
                return;
            await decoder.SkipAsync(_fetched, failure, ct).ConfigureAwait(false);
        }
    }

    private void TakeDecoded()
    {
        List<ConsumedRecord<TKey, TValue>>? records = null;
        for (; _taken < _decoded.Count && _count < options.MaxRecords; _count++)
        {
            var (fetchState, record) = (_fetched.FetchState, _decoded[_taken++]);
            if (!_fetched.IsCurrent || dueTimes?.TryDefer(fetchState, record.Offset, record.Timestamp) == true)
            {
                _taken = _decoded.Count;
                return;
            }

            if (records is null && !_collected.TryGetValue(fetchState, out records))
                _collected[fetchState] = records = [];
            fetchState.IsCollected = true;
            records.Add(record);
        }
    }

    private void DropEndedOrPaused()
    {
        foreach (var (fetchState, records) in _collected)
        {
            if (!fetchState.IsEnded && !fetchState.Partition.IsPaused)
                continue;
            fetchState.Rewind(records[0].Offset);
            fetchState.IsCollected = false;
            _collected.Remove(fetchState);
            _count -= records.Count;
        }
    }

    private ConsumedRecord<TKey, TValue>[] Deliver()
    {
        var batch = new ConsumedRecord<TKey, TValue>[_count];
        var at = 0;
        foreach (var (fetchState, records) in _collected)
        {
            if (_isExplicit)
            {
                foreach (var record in records)
                    fetchState.Begin(record.Offset);
            }

            fetchState.MarkDelivered(records[^1].Offset + 1);
            telemetry.Consumed(fetchState.Partition.Id.Name, records.Count);
            records.CopyTo(batch, at);
            at += records.Count;
        }

        return batch;
    }
}
