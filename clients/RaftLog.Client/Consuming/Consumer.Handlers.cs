using System.Runtime.ExceptionServices;
using RaftLog.Client.Consuming;

namespace RaftLog.Client;

// The methods that pass records to a handler concurrently.
public sealed partial class Consumer<TKey, TValue>
{
    /// <summary>Notifies an exactly-once host each time <see cref="RunAsync"/> finishes a record.</summary>
    internal Action? OnFinished { get; set; }

    /// <summary>
    /// Returns true while the output buffer of an exactly-once handler is full. Records that follow an unfinished
    /// record must then wait.
    /// </summary>
    internal Func<bool>? IsBackpressured { get; set; }

    /// <summary>
    /// Calls a handler for each record, concurrently. A record is acknowledged when the handler returns, or by
    /// <see cref="Acknowledge"/> with <see cref="AckMode.Explicit"/>. Offsets are committed up to the first
    /// unacknowledged record. Runs until <paramref name="ct"/> is cancelled or an exception occurs.
    /// </summary>
    /// <param name="handler">
    /// Processes one record. If it throws, this method finishes the records before it, waits for running calls, and
    /// rethrows. A later call redelivers the record.
    /// </param>
    /// <param name="options">Ordering and concurrency; null for 16 concurrent records, ordered per key.</param>
    /// <param name="ct">
    /// Stops reading, and is passed to the handler. Records that finished after an unfinished record are redelivered.
    /// Disposing the consumer instead drains first; see <see cref="ProcessingOptions.DrainTimeout"/>.
    /// </param>
    /// <exception cref="RaftLogException">
    /// The group rejected this consumer, or reading kept failing for the whole call timeout.
    /// </exception>
    /// <exception cref="RecordFormatException">
    /// A record cannot be deserialized. All earlier records of its partition were delivered, and a later call retries
    /// the same record.
    /// </exception>
    /// <exception cref="InvalidOffsetException">
    /// An offset is missing or out of range, and the options forbid a reset.
    /// </exception>
    public async Task RunAsync(
        Func<ConsumedRecord<TKey, TValue>, CancellationToken, ValueTask> handler,
        ProcessingOptions? options = null,
        CancellationToken ct = default
    )
    {
        ArgumentNullException.ThrowIfNull(handler);
        options ??= new ProcessingOptions();
        options.Check();
        await RunHandlerAsync((record, _, _) => _telemetry.ProcessAsync(handler, record, ct), options, ct, ct)
            .ConfigureAwait(false);
    }

    /// <summary>Runs a handler that may retry its record.</summary>
    /// <param name="handler">Its token is cancelled when the run ends for any reason.</param>
    /// <param name="options">Ordering and concurrency.</param>
    /// <param name="stopping">Ends the run in order, with a drain.</param>
    /// <param name="abort">Ends the drain.</param>
    internal async Task RunHandlerAsync(
        Func<ConsumedRecord<TKey, TValue>, IRetryWaiter, CancellationToken, ValueTask> handler,
        ProcessingOptions options,
        CancellationToken stopping,
        CancellationToken abort
    )
    {
        while (true)
            await RunWorkersAsync(handler, options with { }, stopping, abort).ConfigureAwait(false);
    }

    /// <summary>
    /// Dispatches records to the workers until cancellation or a failure. Returns normally in one case: the workers
    /// were drained because a record could not be deserialized, and a revocation or seek has made that error obsolete.
    /// </summary>
    private async Task RunWorkersAsync(
        Func<ConsumedRecord<TKey, TValue>, IRetryWaiter, CancellationToken, ValueTask> handler,
        ProcessingOptions options,
        CancellationToken stopping,
        CancellationToken abort
    )
    {
        using var reading = _flow.BeginReading();
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(stopping);
        using var call = _flow.BeginCall(); // The workers inherit the AsyncLocal value that BeginCall sets.
        var token = stop.Token;
        var workers = new HandlerWorkers<TKey, TValue>(
            _flow,
            (record, waiter) => handler(record, waiter, token),
            options,
            stop,
            abort
        )
        {
            OnFinished = OnFinished,
            IsBackpressured = IsBackpressured,
        };
        (_flow.DrainHandlers, _flow.Queues, _flow.PollTimer.BlockedTime) = (
            workers.DrainAsync,
            workers,
            workers.BlockedTime
        );

        // The dispatcher may be busy in a callback, so the drain does not wait for it to notice the stop.
        using var draining = token.Register(() => _ = workers.StopAsync());
        try
        {
            await DispatchAsync(workers, token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (token.IsCancellationRequested)
        {
            // A handler failed, or the caller cancelled.
        }
        catch (RaftLogException e) when (_flow.Settings.Group.OnFailure is { } report)
        {
            report(e);
            throw;
        }
        finally
        {
            await stop.CancelAsync().ConfigureAwait(false);
            await workers.StopAsync().ConfigureAwait(false);
            (_flow.DrainHandlers, _flow.Queues, _flow.PollTimer.BlockedTime) = (null, null, null);
        }

        if (workers.Failure is { } failure)
            ExceptionDispatchInfo.Throw(failure);
        if (_isExplicit && !_hasAcknowledged && _flow.Owned.Values.Any(static p => p.FetchState.HasUnfinished))
            ConsumerLog.NothingAcknowledged(_log, _flow.Offsets.GroupId);
        stopping.ThrowIfCancellationRequested();
    }

    private async Task DispatchAsync(HandlerWorkers<TKey, TValue> workers, CancellationToken ct)
    {
        var decoder = NewDecoder(summarizes: true);
        while (true)
        {
            var batch = await _flow.NextAsync(ct).ConfigureAwait(false);
            var fetchState = batch.FetchState;
            await decoder.PrepareAsync(batch, ct).ConfigureAwait(false);
            var records = decoder.Decode(batch, out var failure);
            if (failure is not null && !await TrySkipAsync(decoder, batch, failure, workers, ct).ConfigureAwait(false))
                return;
            var due = 0;
            while (
                due < records.Count
                && DueTimes?.TryDefer(fetchState, records[due].Offset, records[due].Timestamp) != true
            )
                due++;
            if (due == 0)
                continue;

            // Summaries is not null: the decoder was created with summarizes.
            var added = workers.Add(batch, records, decoder.Of(fetchState.Partition.Id.Topic).Summaries!, due);
            if (added > 0)
                _telemetry.Consumed(fetchState.Partition.Id.Name, added);
            if (added == due)
                continue;
            if (_isExplicit && fetchState.IsFull)
                ReportStall(fetchState);
            fetchState.Rewind(records[added].Offset);
        }
    }

    /// <summary>Skips a malformed record, or throws. Returns false if its partition was revoked meanwhile.</summary>
    private async Task<bool> TrySkipAsync(
        ConsumerDecoder<TKey, TValue> decoder,
        ReadyBatch batch,
        RecordFormatException failure,
        HandlerWorkers<TKey, TValue> workers,
        CancellationToken ct
    )
    {
        try
        {
            await decoder.SkipAsync(batch, failure, ct).ConfigureAwait(false);
            return true;
        }
        catch (Exception e)
        {
            // The application may seek past this record, so finish the earlier records first. One of them may fail.
            await _flow.WaitAsync(workers.FinishAsync(batch.FetchState), ct).ConfigureAwait(false);
            ct.ThrowIfCancellationRequested();

            // Do not report the error after a revocation. Its drain may have dropped queued records, so a seek past the
            // malformed record would commit their offsets although they were not processed.
            if (batch.FetchState.IsEnded && e == failure)
                return false;
            throw;
        }
    }

    /// <summary>
    /// Logs once per <c>PartitionFetchState</c>, because an application that acknowledges slowly hits the limit
    /// repeatedly.
    /// </summary>
    private void ReportStall(PartitionFetchState fetchState)
    {
        if (fetchState.IsStallReported)
            return;
        fetchState.IsStallReported = true;
        ConsumerLog.StalledByUnacknowledged(
            _log,
            _flow.Offsets.GroupId,
            fetchState.Partition.Id.Name,
            fetchState.ProcessedOffset,
            OffsetTracker.UnfinishedMax
        );
    }
}
