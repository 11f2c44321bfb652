using System.Collections.Concurrent;
using System.Runtime.ExceptionServices;
using Microsoft.Extensions.DependencyInjection;
using RawRecord = RaftLog.Client.ConsumedRecord<byte[], byte[]>;

namespace RaftLog.Client.Hosting.Handlers;

/// <summary>
/// Passes batches to a batch handler. A failed batch is split by partition and then in halves, until the failing record
/// is isolated and can be retried. This recovery runs in the background while the record's partition is paused, so that
/// the other partitions continue. A record is acknowledged only after its processing has finished.
/// </summary>
/// <param name="worker">Processes single records. Its consumer has <see cref="AckMode.Explicit"/>.</param>
/// <param name="call">Calls the handler.</param>
/// <param name="handlerLock">Held during each call of the handler, also by <paramref name="worker"/>.</param>
internal sealed class BatchWorker<TKey, TValue>(
    RecordWorker<TKey, TValue> worker,
    HandlerCall<IReadOnlyList<ConsumedRecord<TKey, TValue>>> call,
    SemaphoreSlim handlerLock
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
    internal async Task RunAsync(BatchOptions options, CancellationToken stopping)
    {
        using var run = CancellationTokenSource.CreateLinkedTokenSource(stopping);
        try
        {
            await Consumer
                .RunBatchesAsync((batch, ct) => HandleAsync(batch, run, ct), options, run.Token)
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
        worker.Status.ClearConsumeFailure();
        if (batch is [var only])
        {
            if (await worker.TryAsync(only, attempt: 1, stopOrRevoke.Token).ConfigureAwait(false) is { } failure)
                Recover(only, run, ct => RetryAsync(only, failure, ct));
            else
                Consumer.Acknowledge(only);
        }
        else if (await TryAsync(batch, stopOrRevoke.Token).ConfigureAwait(false) is { } reason)
        {
            HandlerLog.SplitsBatch(
                worker.Log,
                reason,
                worker.Status.Handler,
                batch.Count,
                PartitionOf(batch[0]),
                batch[0].Offset
            );
            foreach (var partition in batch.GroupBy(PartitionOf))
            {
                RawRecord[] records = [.. partition];
                Recover(records[0], run, ct =>
                    records.Length == batch.Count ? SplitAsync(records, ct) : ProcessAsync(records, ct)
                );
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
            FlushScope.Current = new FlushScope();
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

    /// <summary>Processes records of one partition until all are done.</summary>
    private async Task ProcessAsync(RawRecord[] records, CancellationToken stopOrRevoke)
    {
        if (records is [var only])
        {
            await worker.HandleAsync(only, stopOrRevoke).ConfigureAwait(false);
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

    private async Task RetryAsync(RawRecord record, HandlerFailure failure, CancellationToken stopOrRevoke)
    {
        await worker.RetryAsync(record, failure, stopOrRevoke).ConfigureAwait(false);
        Consumer.Acknowledge(record);
    }

    /// <summary>Makes one attempt at several records, and acknowledges them if it succeeds.</summary>
    /// <returns>The exception of the handler or a deserializer; null on success.</returns>
    private async Task<Exception?> TryAsync(IReadOnlyList<RawRecord> batch, CancellationToken stopOrRevoke)
    {
        await handlerLock.WaitAsync(stopOrRevoke).ConfigureAwait(false);
        worker.Status.BeginProcessing(batch[0]);
        try
        {
            var typed = new ConsumedRecord<TKey, TValue>[batch.Count];
            for (var i = 0; i < typed.Length; i++)
                typed[i] = await worker.DeserializeAsync(batch[i]).ConfigureAwait(false);
            await worker
                .Telemetry.ProcessBatchAsync(HandleInScopeAsync, typed, worker.ShutdownTimeout)
                .ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (worker.ShutdownTimeout.IsCancellationRequested)
        {
            throw;
        }
        catch (Exception e)
        {
            // Error boundary: any application exception counts as a failure of these records.
            return e;
        }
        finally
        {
            worker.Status.EndProcessing(batch[0]);
            handlerLock.Release();
        }

        foreach (var record in batch)
            Consumer.Acknowledge(record);
        return null;
    }

    private async ValueTask HandleInScopeAsync(
        IReadOnlyList<ConsumedRecord<TKey, TValue>> records,
        CancellationToken ct
    )
    {
        var scope = worker.Scopes.CreateAsyncScope();
        await using (scope.ConfigureAwait(false))
            await worker
                .Pipeline.RunAsync(scope.ServiceProvider, call, records, records, attempt: 1, ct)
                .ConfigureAwait(false);
    }

    private static TopicPartition PartitionOf(RawRecord record) => new(record.Topic, record.Partition);
}
