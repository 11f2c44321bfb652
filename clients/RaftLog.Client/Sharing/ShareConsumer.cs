using System.Runtime.CompilerServices;
using RaftLog.Client.Consuming;
using RaftLog.Client.Processing;
using RaftLog.Client.Serialization;
using RaftLog.Client.Sharing;

namespace RaftLog.Client;

/// <summary>
/// A member of a share group, which uses topics as a work queue (KIP-932). Any number of members can work on one
/// partition, and each record is acknowledged by itself. Delivery is at least once and unordered. Needs RaftLog, or
/// Apache Kafka 4.2 or later.
/// </summary>
/// <remarks>
/// The consumer retries through outages. A malformed record is logged and released, so it counts as a failed delivery.
/// After any other failure of a deserializer, such as a schema registry outage, the record stays locked and is retried.
/// </remarks>
public sealed class ShareConsumer<TKey, TValue> : IAsyncDisposable
{
    private static readonly TimeSpan RetryBackoffMax = TimeSpan.FromSeconds(5);

    private readonly ShareFlow _flow;
    private readonly ConsumerTelemetry _telemetry;
    private readonly IProcessingMonitor? _monitor;
    private readonly Lazy<Task> _disposal;

    internal ShareConsumer(ClientCore client, ShareConsumerOptions<TKey, TValue> options)
    {
        options.Check();
        (_telemetry, _monitor) = (new ConsumerTelemetry(client.Options, options.GroupId), options.Monitor);
        var values = SerdeChecks.WarnOfCase(options.ValueDeserializer, client.Options);
        Processor = new(options.KeyDeserializer, values, _telemetry, _monitor);
        _flow = new ShareFlow(client, options.GroupId, options.Topics, _monitor)
        {
            Capacity = options.MaxConcurrency,
            Prefetch = options.Prefetch,
            ProcessingTimeMax = options.ProcessingTimeMax,
        };
        _disposal = new(async () =>
        {
            await _flow.DisposeAsync().ConfigureAwait(false);
            client.Unregister(this);
        });
    }

    internal RecordProcessor<TKey, TValue> Processor { get; }

    /// <summary>
    /// Runs a handler for each record, up to <see cref="ShareConsumerOptions{TKey,TValue}.MaxConcurrency"/> at once.
    /// Unless the handler has acknowledged the record itself, returning accepts the record and throwing releases it.
    /// </summary>
    /// <param name="handler">
    /// Its token is cancelled with <paramref name="ct"/>, when the reading fails, and when the record's lock is lost.
    /// If the handler then throws, RaftLog does not count the delivery as an attempt.
    /// </param>
    /// <param name="ct">Stops acquiring records. The task ends after the running handlers have returned.</param>
    /// <exception cref="RaftLogException">An error that a retry cannot fix, such as a missing ACL.</exception>
    /// <exception cref="OperationCanceledException"><paramref name="ct"/> was cancelled.</exception>
    public Task RunAsync(
        Func<ShareDelivery<TKey, TValue>, CancellationToken, ValueTask> handler,
        CancellationToken ct = default
    ) => RunAsync(handler, stopping: ct, abort: ct);

    /// <summary>
    /// Returns deliveries, each of which the application must acknowledge. The sequence pauses while
    /// <see cref="ShareConsumerOptions{TKey,TValue}.MaxConcurrency"/> deliveries are unacknowledged, and ends when the
    /// consumer is disposed. A record is acquired when the loop asks for it, unless
    /// <see cref="ShareConsumerOptions{TKey,TValue}.Prefetch"/> is set.
    /// </summary>
    /// <exception cref="RaftLogException">An error that a retry cannot fix, such as a missing ACL.</exception>
    public async IAsyncEnumerable<ShareDelivery<TKey, TValue>> ReadAsync(
        [EnumeratorCancellation] CancellationToken ct = default
    )
    {
        await foreach (var held in ReadHeldAsync(isContinuous: false, ct).ConfigureAwait(false))
        {
            ShareDelivery<TKey, TValue>? delivery = null;
            await ProcessAsync(
                    held,
                    (raw, token) => Processor.TryReadAsync(raw, record => delivery = new(record, held), token),
                    stopping: ct,
                    abort: ct
                )
                .ConfigureAwait(false);
            if (delivery is not null)
                yield return delivery;
        }
    }

    /// <summary>Sends the pending acknowledgements, releases all other records, and leaves the group.</summary>
    public ValueTask DisposeAsync() => new(_disposal.Value);

    /// <param name="handler">Processes one delivery.</param>
    /// <param name="stopping">Stops acquiring records and retrying them.</param>
    /// <param name="abort">Cancels the running handlers.</param>
    internal async Task RunAsync(
        Func<ShareDelivery<TKey, TValue>, CancellationToken, ValueTask> handler,
        CancellationToken stopping,
        CancellationToken abort
    )
    {
        ArgumentNullException.ThrowIfNull(handler);
        using var aborted = CancellationTokenSource.CreateLinkedTokenSource(abort);
        List<Task> running = [];
        try
        {
            await foreach (var held in ReadHeldAsync(isContinuous: true, stopping).ConfigureAwait(false))
            {
                held.SetInHandler(true);
                if (running.Count >= 2 * _flow.Capacity)
                    running.RemoveAll(static task => task.IsCompletedSuccessfully);
                running.Add(
                    Task.Run(() => HandleAsync(held, handler, stopping, aborted.Token), CancellationToken.None)
                );
            }
        }
        catch (Exception) when (!stopping.IsCancellationRequested)
        {
            // A long job would otherwise delay the error, while the free capacity stays unused.
            await aborted.CancelAsync().ConfigureAwait(false);
            throw;
        }
        finally
        {
            await Task.WhenAll(running).ConfigureAwait(false);
        }
    }

    private async IAsyncEnumerable<HeldRecord> ReadHeldAsync(
        bool isContinuous,
        [EnumeratorCancellation] CancellationToken ct
    )
    {
        Disposal.ThrowIf(_disposal.IsValueCreated, GetType());
        var failure = new TaskCompletionSource<Exception>(TaskCreationOptions.RunContinuationsAsynchronously);
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(ct);
        _flow.BeginReading(e => failure.TrySetResult(e));
        try
        {
            while (true)
            {
                ct.ThrowIfCancellationRequested();
                if (_flow.Ready.TryRead(out var held))
                {
                    yield return held;
                    continue;
                }

                _flow.Demand(isContinuous);
                var ready = _flow.Ready.WaitToReadAsync(ended.Token).AsTask();
                if (await Task.WhenAny(failure.Task, ready).ConfigureAwait(false) != ready)
                    throw await failure.Task.ConfigureAwait(false);
                ct.ThrowIfCancellationRequested();
                if (!await ready.ConfigureAwait(false))
                    yield break;
            }
        }
        finally
        {
            _flow.EndReading();
            await ended.CancelAsync().ConfigureAwait(false);
        }
    }

    private async Task HandleAsync(
        HeldRecord held,
        Func<ShareDelivery<TKey, TValue>, CancellationToken, ValueTask> handler,
        CancellationToken stopping,
        CancellationToken abort
    )
    {
        try
        {
            await ProcessAsync(held, (raw, ct) => Processor.TryAsync(raw, CallAsync, ct), stopping, abort)
                .ConfigureAwait(false);
        }
        finally
        {
            held.SetInHandler(false);
        }

        async ValueTask CallAsync(ConsumedRecord<TKey, TValue> record, CancellationToken ct)
        {
            await handler(new ShareDelivery<TKey, TValue>(record, held), ct).ConfigureAwait(false);
            held.TryAcknowledge(Acknowledgement.Accepted);
        }
    }

    /// <summary>
    /// Makes attempts until one succeeds, or until the record is released. After a transient failure the record stays
    /// locked, because Apache Kafka counts every release as an attempt.
    /// </summary>
    private async Task ProcessAsync(
        HeldRecord held,
        Func<ConsumedRecord<byte[], byte[]>, CancellationToken, ValueTask<Failure?>> attempt,
        CancellationToken stopping,
        CancellationToken abort
    )
    {
        if (held is not { LockLost.IsCancellationRequested: false, Record: { } raw })
            return;
        using var cancelled = CancellationTokenSource.CreateLinkedTokenSource(abort, held.LockLost);
        using var stopped = CancellationTokenSource.CreateLinkedTokenSource(cancelled.Token, stopping);
        var (partition, options) = (held.Partition.Name, _flow.Client.Options);
        _telemetry.Consumed(partition, records: 1);
        Backoff? backoff = null;
        try
        {
            while (true)
            {
                stopped.Token.ThrowIfCancellationRequested();
                held.BegunAt = _flow.Now;
                if (await attempt(raw, cancelled.Token).ConfigureAwait(false) is not { Reason: var reason } failure)
                    return;

                // The failure may be an effect of the shutdown.
                stopped.Token.ThrowIfCancellationRequested();
                if (!failure.IsTransient || held.IsSettled)
                {
                    ShareLog.DeliveryFailed(
                        _flow.Log,
                        reason,
                        held.DeliveryCount,
                        held.Offset,
                        partition,
                        _flow.GroupId
                    );
                    held.TryAcknowledge(Acknowledgement.Threw(reason));
                    return;
                }

                held.BegunAt = null;
                _monitor?.SetStalled(partition, held.Offset, failure.StallReason);
                ShareLog.ProcessingRetried(_flow.Log, reason, held.Offset, partition);
                backoff ??= new Backoff(options.RetryBackoff, RetryBackoffMax);
                await Task.Delay(backoff.Next(), options.TimeProvider, stopped.Token).ConfigureAwait(false);
            }
        }
        catch (OperationCanceledException)
        {
            held.TryAcknowledge(Acknowledgement.Untried);
        }
        finally
        {
            _monitor?.ClearStalled(partition, held.Offset);
        }
    }
}
