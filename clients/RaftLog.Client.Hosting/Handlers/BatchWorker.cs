using System.Collections.Concurrent;
using System.Runtime.ExceptionServices;
using RaftLog.Client.Consuming;
using RawRecord = RaftLog.Client.ConsumedRecord<byte[], byte[]>;

namespace RaftLog.Client.Hosting.Handlers;

/// <summary>
/// Passes batches to a batch handler. A failed batch is split by partition and then in halves, until the failing record
/// is isolated and can be retried. This recovery runs in the background while the record's partition is paused, so that
/// the other partitions continue. A record is acknowledged only after its processing has finished.
/// </summary>
/// <param name="worker">Processes single records. Its consumer has <see cref="AckMode.Explicit"/>.</param>
/// <param name="handler">The handler.</param>
/// <param name="batching">The handler's batch limits and call.</param>
internal sealed class BatchWorker<TKey, TValue>(
    RecordWorker<TKey, TValue> worker,
    GroupHandler<TKey, TValue> handler,
    Batching<TKey, TValue> batching
)
{
    /// <summary>
    /// The latest background task of each partition that splits and retries a failed batch. These tasks never fault.
    /// </summary>
    private readonly ConcurrentDictionary<TopicPartition, Task> _recoveries = new();
    private Exception? _recoveryFailure;

    private Consumer<byte[], byte[]> Consumer => worker.Consumer;

    /// <summary>
    /// Runs until cancelled or until an exception occurs. The next call resumes at the unacknowledged records.
    /// </summary>
    internal async Task RunAsync(CancellationToken stopping)
    {
        using var run = CancellationTokenSource.CreateLinkedTokenSource(stopping);
        try
        {
            await Consumer
                .RunBatchesAsync((batch, ct) => HandleAsync(batch, run, ct), batching.Options, run.Token)
                .ConfigureAwait(false);
        }
        finally
        {
            await run.CancelAsync().ConfigureAwait(false);
            await Task.WhenAll(_recoveries.Values).ConfigureAwait(false);
            if (Interlocked.Exchange(ref _recoveryFailure, null) is { } failure)
                ExceptionDispatchInfo.Throw(failure);
        }
    }

    /// <summary>
    /// Waits until no record of these partitions is being processed. The partitions are already revoked or lost, so
    /// their background retries start no new attempts.
    /// </summary>
    internal ValueTask WaitForRecoveriesAsync(PartitionsChange change) =>
        new(
            Task.WhenAll(
                change.Partitions.Select(p =>
                    _recoveries.TryRemove(p, out var recovery) ? recovery : Task.CompletedTask
                )
            )
        );

    private async ValueTask HandleAsync(
        IReadOnlyList<RawRecord> batch,
        CancellationTokenSource run,
        CancellationToken stopping
    )
    {
        var endings = batch.DistinctBy(PartitionOf).Select(first => Consumer.EndTokenOf(first));
        using var stopOrRevoke = CancellationTokenSource.CreateLinkedTokenSource([stopping, .. endings]);
        handler.Status.ClearConsumeFailure();
        await worker.WaitUntilDueAsync(batch.Max(static r => r.Timestamp), stopOrRevoke.Token).ConfigureAwait(false);
        if (batch is [var only])
        {
            if (await worker.TryAsync(only, attempt: 1, stopOrRevoke.Token).ConfigureAwait(false) is { } failure)
                Recover(only, run, ct => RetryAsync(only, failure, ct));
            else
                Consumer.Acknowledge(only);
        }
        else if (await TryAsync(batch, stopOrRevoke.Token).ConfigureAwait(false) is { } batchFailure)
        {
            HandlerLog.SplitsBatch(
                handler.Log,
                batchFailure.Reason,
                handler.Status.Handler,
                batch.Count,
                PartitionOf(batch[0]),
                batch[0].Offset
            );
            foreach (var partition in batch.GroupBy(PartitionOf))
            {
                RawRecord[] records = [.. partition];
                Recover(records[0], run, ct => IsolateAsync(records, records.Length == batch.Count, batchFailure, ct));
            }
        }
    }

    /// <summary>Pauses a record's partition until the given background work completes.</summary>
    private void Recover(in RawRecord first, CancellationTokenSource run, Func<CancellationToken, Task> work)
    {
        var (partition, ending) = (PartitionOf(first), Consumer.EndTokenOf(first));
        var previous = _recoveries.GetValueOrDefault(partition, Task.CompletedTask);
        Consumer.Pause([partition]);
        _recoveries[partition] = Task.Run(RecoverAsync, CancellationToken.None);

        async Task RecoverAsync()
        {
            await previous.ConfigureAwait(false);
            using var stopOrRevoke = CancellationTokenSource.CreateLinkedTokenSource(run.Token, ending);
            try
            {
                await work(stopOrRevoke.Token).ConfigureAwait(false);
            }
            catch (OperationCanceledException) when (stopOrRevoke.IsCancellationRequested)
            {
                // Unacknowledged records are redelivered.
            }
            catch (Exception e)
            {
                // Error boundary: later records of the partition must not be processed before the failed records, so
                // restart consumption.
                Interlocked.CompareExchange(ref _recoveryFailure, e, null);
                await run.CancelAsync().ConfigureAwait(false);
            }

            Consumer.Resume([partition]);
        }
    }

    /// <summary>Processes one partition's records of a failed batch.</summary>
    private async Task IsolateAsync(
        RawRecord[] records,
        bool isWholeBatch,
        Failure failure,
        CancellationToken stopOrRevoke
    )
    {
        var (partition, offset) = (PartitionOf(records[0]), records[0].Offset);

        // In an outage each attempt can take a whole timeout, so many minutes pass before a record fails alone.
        if (failure.Kind == FailureKind.Outage)
            handler.Status.SetStalled(partition, offset, failure.StallReason);
        try
        {
            var processing = isWholeBatch ? SplitAsync(records, stopOrRevoke) : ProcessAsync(records, stopOrRevoke);
            await processing.ConfigureAwait(false);
        }
        finally
        {
            handler.Status.ClearStalled(partition, offset);
        }
    }

    /// <summary>Processes records of one partition until all are done.</summary>
    private async Task ProcessAsync(RawRecord[] records, CancellationToken stopOrRevoke)
    {
        if (records is [var only])
        {
            await worker.HandleAsync(only, new Delay(worker.Time, stopOrRevoke), stopOrRevoke).ConfigureAwait(false);
            Consumer.Acknowledge(only);
        }
        else if (await TryAsync(records, stopOrRevoke).ConfigureAwait(false) is not null)
        {
            await SplitAsync(records, stopOrRevoke).ConfigureAwait(false);
        }
    }

    private async Task SplitAsync(RawRecord[] records, CancellationToken stopOrRevoke)
    {
        await ProcessAsync(records[..(records.Length / 2)], stopOrRevoke).ConfigureAwait(false);
        await ProcessAsync(records[(records.Length / 2)..], stopOrRevoke).ConfigureAwait(false);
    }

    private async Task RetryAsync(RawRecord record, Failure failure, CancellationToken stopOrRevoke)
    {
        await worker
            .RetryAsync(record, failure, new Delay(worker.Time, stopOrRevoke), stopOrRevoke)
            .ConfigureAwait(false);
        Consumer.Acknowledge(record);
    }

    /// <summary>Makes one attempt at several records, and acknowledges them if it succeeds.</summary>
    /// <returns>Null on success.</returns>
    private async Task<Failure?> TryAsync(IReadOnlyList<RawRecord> batch, CancellationToken stopOrRevoke)
    {
        await handler.BatchLock.WaitAsync(stopOrRevoke).ConfigureAwait(false);
        try
        {
            RawRecord[] originals = [.. batch.Select(record => worker.OriginalOf(record))];
            var attempt = worker.Processor.TryBatchAsync(
                originals,
                (records, ct) => CallAsync(records, originals, ct),
                worker.ShutdownTimeout
            );
            if (await attempt.ConfigureAwait(false) is { } failure)
                return failure;
        }
        finally
        {
            handler.BatchLock.Release();
        }

        foreach (var record in batch)
            Consumer.Acknowledge(record);
        return null;
    }

    private async ValueTask CallAsync(
        IReadOnlyList<ConsumedRecord<TKey, TValue>> records,
        RawRecord[] originals,
        CancellationToken ct
    ) =>
        await handler
            .Pipeline.RunAsync(
                worker.Processor,
                batching.Call,
                records,
                records,
                originals,
                attempt: 1,
                worker.Progress,
                ct
            )
            .ConfigureAwait(false);

    private static TopicPartition PartitionOf(RawRecord record) => new(record.Topic, record.Partition);

    /// <summary>A recovery has no worker to release, so it only waits.</summary>
    private sealed class Delay(TimeProvider time, CancellationToken stopOrRevoke) : IRetryWaiter
    {
        public Task WaitAsync(TimeSpan backoff, bool isStalled) => Task.Delay(backoff, time, stopOrRevoke);
    }
}
