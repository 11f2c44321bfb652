using System.Runtime.CompilerServices;
using RaftLog.Client.Consuming;

namespace RaftLog.Client;

// The methods that read batches limited by record count and wait time.
public sealed partial class Consumer<TKey, TValue>
{
    /// <summary>
    /// Reads batches of records from any partitions, limited by count and time. A batch is never empty, and is grouped
    /// by partition and in offset order. Requesting the next batch acknowledges the previous batch. Use this instead of
    /// <c>ReadAsync().Chunk(n)</c>, which commits records before they are processed.
    /// </summary>
    /// <remarks>
    /// A rebalance or cancellation does not wait for an incomplete batch: the affected records are left out, and are
    /// not committed.
    /// </remarks>
    /// <param name="options">The limits; null for 500 records and one second.</param>
    /// <param name="ct">Stops reading. The consumer stays in its group until it is disposed.</param>
    /// <inheritdoc cref="ReadAsync" path="/exception"/>
    public async IAsyncEnumerable<IReadOnlyList<ConsumedRecord<TKey, TValue>>> CollectBatchesAsync(
        BatchOptions? options = null,
        [EnumeratorCancellation] CancellationToken ct = default
    )
    {
        var collector = NewCollector(options);
        using var reading = _flow.BeginReading();
        while (true)
        {
            yield return await collector.CollectAsync(ct).ConfigureAwait(false);
            collector.Complete();
        }
    }

    /// <summary>
    /// Calls a handler for each batch of <see cref="CollectBatchesAsync"/>, one at a time. A batch is acknowledged when
    /// the handler returns, or by <see cref="Acknowledge"/> with <see cref="AckMode.Explicit"/>. A revocation waits for
    /// the handler. Runs until <paramref name="ct"/> is cancelled or an exception occurs.
    /// </summary>
    /// <param name="handler">
    /// Processes one batch. If it throws, this method rethrows, and a later call redelivers the records.
    /// </param>
    /// <param name="options">The limits; null for 500 records and one second.</param>
    /// <param name="ct">Stops reading. Also passed to the handler.</param>
    /// <inheritdoc cref="ReadAsync" path="/exception"/>
    public async Task RunBatchesAsync(
        Func<IReadOnlyList<ConsumedRecord<TKey, TValue>>, CancellationToken, ValueTask> handler,
        BatchOptions? options = null,
        CancellationToken ct = default
    )
    {
        ArgumentNullException.ThrowIfNull(handler);
        var collector = NewCollector(options);
        using var reading = _flow.BeginReading();
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(ct);
        using var call = _flow.BeginCall();
        var (handled, processing) = (Task.CompletedTask, Task.CompletedTask);
        _flow.DrainHandlers = _ => Volatile.Read(ref handled);
        try
        {
            while (true)
            {
                processing = ProcessAsync(await collector.CollectAsync(ct).ConfigureAwait(false));
                await _flow.WaitAsync(processing, ct).ConfigureAwait(false);
                await processing.ConfigureAwait(false);
            }
        }
        catch (RaftLogException e) when (_flow.Settings.Group.OnFailure is { } report)
        {
            report(e);
            throw;
        }
        finally
        {
            await stop.CancelAsync().ConfigureAwait(false);
            await handled.ConfigureAwait(false);
            _flow.DrainHandlers = null;
            await processing.ConfigureAwait(false);
        }

        async Task ProcessAsync(ConsumedRecord<TKey, TValue>[] batch)
        {
            // DisposeAsync ends each PartitionFetchState and then reads this task. This code publishes the task and
            // then checks the fetch states, so at least one of the two threads sees the other's write.
            var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            _ = Interlocked.Exchange(ref handled, done.Task);
            try
            {
                if (collector.HasEndedFetchState)
                {
                    collector.Redeliver();
                    return;
                }

                // A hosted handler retries until it succeeds, so it has to be stopped when the reading fails.
                if (_isHosted)
                    await handler(batch, stop.Token).ConfigureAwait(false);
                else
                    await _telemetry.ProcessBatchAsync(handler, batch, ct).ConfigureAwait(false);
                collector.Complete();
            }
            catch (OperationCanceledException) when (collector.HasEndedFetchState || stop.IsCancellationRequested)
            {
                collector.Redeliver();
            }
            finally
            {
                done.SetResult();
            }
        }
    }

    private BatchCollector<TKey, TValue> NewCollector(BatchOptions? options)
    {
        options = options is null ? new BatchOptions() : options with { };
        options.Check();
        return new BatchCollector<TKey, TValue>(_flow, NewDecoder(), _telemetry, options, DueTimes);
    }
}
