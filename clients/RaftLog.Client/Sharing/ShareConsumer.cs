using System.Runtime.CompilerServices;
using RaftLog.Client.Consuming;
using RaftLog.Client.Reading;
using RaftLog.Client.Sharing;

namespace RaftLog.Client;

/// <summary>
/// A member of a share group, which uses topics as a work queue (KIP-932). Any number of members can work on one
/// partition, and each record is acknowledged by itself. Delivery is at least once and unordered. Needs RaftLog, or
/// Apache Kafka 4.2 or later.
/// </summary>
/// <remarks>
/// The consumer retries through outages. A record that cannot be deserialized is logged and released, so it counts as a
/// failed delivery.
/// </remarks>
public sealed class ShareConsumer<TKey, TValue> : IAsyncDisposable
{
    private readonly ShareFlow _flow;
    private readonly IDeserializer<TKey> _keys;
    private readonly IDeserializer<TValue> _values;
    private readonly ConsumerTelemetry _telemetry;
    private readonly Lazy<Task> _disposal;

    internal ShareConsumer(RaftLogClient client, ShareConsumerOptions<TKey, TValue> options)
    {
        options.Check();
        _keys = options.KeyDeserializer ?? Serdes.Default<TKey>(nameof(options.KeyDeserializer));
        _values = options.ValueDeserializer ?? Serdes.Default<TValue>(nameof(options.ValueDeserializer));
        _telemetry = new ConsumerTelemetry(client.Options, options.GroupId);
        _flow = new ShareFlow(client, options.GroupId, options.Topics)
        {
            Capacity = options.MaxConcurrency,
            ProcessingTimeMax = options.ProcessingTimeMax,
        };
        _disposal = new(async () =>
        {
            await _flow.DisposeAsync().ConfigureAwait(false);
            client.Unregister(this);
        });
    }

    /// <summary>
    /// Runs a handler for each record, up to <see cref="ShareConsumerOptions{TKey,TValue}.MaxConcurrency"/> at once.
    /// Unless the handler has acknowledged the record itself, returning accepts the record and throwing releases it.
    /// </summary>
    /// <param name="handler">
    /// Its token is cancelled with <paramref name="ct"/>, and when the record's lock is lost.
    /// </param>
    /// <param name="ct">Stops acquiring records. The task ends after the running handlers have returned.</param>
    /// <exception cref="RaftLogException">An error that a retry cannot fix, such as a missing ACL.</exception>
    /// <exception cref="OperationCanceledException"><paramref name="ct"/> was cancelled.</exception>
    public async Task RunAsync(
        Func<ShareDelivery<TKey, TValue>, CancellationToken, ValueTask> handler,
        CancellationToken ct = default
    )
    {
        ArgumentNullException.ThrowIfNull(handler);
        using var slots = new SemaphoreSlim(_flow.Capacity);
        try
        {
            await foreach (var held in ReadHeldAsync(ct).ConfigureAwait(false))
            {
                await slots.WaitAsync(CancellationToken.None).ConfigureAwait(false);
                held.SetInHandler(true);
                _ = Task.Run(() => HandleAsync(held, handler, slots, ct), CancellationToken.None);
            }
        }
        finally
        {
            for (var i = 0; i < _flow.Capacity; i++)
                await slots.WaitAsync(CancellationToken.None).ConfigureAwait(false);
        }
    }

    /// <summary>
    /// Returns deliveries, each of which the application must acknowledge. The sequence pauses while
    /// <see cref="ShareConsumerOptions{TKey,TValue}.MaxConcurrency"/> deliveries are unacknowledged, and ends when the
    /// consumer is disposed.
    /// </summary>
    /// <exception cref="RaftLogException">An error that a retry cannot fix, such as a missing ACL.</exception>
    public async IAsyncEnumerable<ShareDelivery<TKey, TValue>> ReadAsync(
        [EnumeratorCancellation] CancellationToken ct = default
    )
    {
        await foreach (var held in ReadHeldAsync(ct).ConfigureAwait(false))
        {
            if (await DeserializeAsync(held, ct).ConfigureAwait(false) is { } delivery)
                yield return delivery;
        }
    }

    /// <summary>Sends the pending acknowledgements, releases all other records, and leaves the group.</summary>
    public ValueTask DisposeAsync() => new(_disposal.Value);

    private async IAsyncEnumerable<HeldRecord> ReadHeldAsync([EnumeratorCancellation] CancellationToken ct)
    {
        Disposal.ThrowIf(_disposal.IsValueCreated, GetType());
        var failure = new TaskCompletionSource<Exception>(TaskCreationOptions.RunContinuationsAsynchronously);
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(ct);
        _flow.BeginReading(e => failure.TrySetResult(e));
        try
        {
            while (true)
            {
                var ready = _flow.Ready.WaitToReadAsync(ended.Token).AsTask();
                if (await Task.WhenAny(ready, failure.Task).ConfigureAwait(false) != ready)
                    throw await failure.Task.ConfigureAwait(false);
                ct.ThrowIfCancellationRequested();
                if (!await ready.ConfigureAwait(false))
                    yield break;
                if (_flow.Ready.TryRead(out var held))
                    yield return held;
            }
        }
        finally
        {
            _flow.EndReading();
            await ended.CancelAsync().ConfigureAwait(false);
        }
    }

    /// <summary>Returns null if the lock is already lost, or if the record had to be released.</summary>
    private async ValueTask<ShareDelivery<TKey, TValue>?> DeserializeAsync(HeldRecord held, CancellationToken ct)
    {
        if (held is not { LockLost.IsCancellationRequested: false, Record: { } raw })
            return null;
        try
        {
            ct.ThrowIfCancellationRequested();
            _telemetry.Consumed(new TopicPartition(raw.Topic, raw.Partition), 1);
            Backoff? backoff = null;
            while (true)
            {
                try
                {
                    return new(await RawRecords.DeserializeAsync(raw, _keys, _values, ct).ConfigureAwait(false), held);
                }
                catch (Exception e)
                    when (TransientFailure.IsCauseOf(e)
                        && !held.LockLost.IsCancellationRequested
                        && !_disposal.IsValueCreated
                    )
                {
                    // Keep the lock during a schema registry outage. Releasing would use up the delivery attempts.
                    backoff ??= new Backoff(TimeSpan.FromMilliseconds(100), TimeSpan.FromSeconds(5));
                    ct.ThrowIfCancellationRequested();
                    ShareLog.DeserializationRetried(_flow.Log, e, held.Offset, held.Partition.Name);
                    await Task.Delay(backoff.Next(), _flow.Client.Options.TimeProvider, ct).ConfigureAwait(false);
                }
            }
        }
        catch (Exception e)
        {
            held.Acknowledge(ShareOutcome.Released, ReportFailure(held, e, ct));
            return null;
        }
    }

    private async Task HandleAsync(
        HeldRecord held,
        Func<ShareDelivery<TKey, TValue>, CancellationToken, ValueTask> handler,
        SemaphoreSlim slots,
        CancellationToken ct
    )
    {
        using var cancellation = CancellationTokenSource.CreateLinkedTokenSource(ct, held.LockLost);
        ShareDelivery<TKey, TValue>? delivery = null;
        try
        {
            if ((delivery = await DeserializeAsync(held, cancellation.Token).ConfigureAwait(false)) is null)
                return;
            await _telemetry
                .ProcessAsync((_, token) => handler(delivery, token), delivery.Record, cancellation.Token)
                .ConfigureAwait(false);
            delivery.TryAcknowledge(ShareOutcome.Accepted);
        }
        catch (Exception e)
        {
            delivery?.TryAcknowledge(ShareOutcome.Released, ReportFailure(held, e, cancellation.Token));
        }
        finally
        {
            held.SetInHandler(false);
            slots.Release();
        }
    }

    /// <returns>The release delay. A cancellation is not the record's fault, so it skips the group's backoff.</returns>
    private TimeSpan? ReportFailure(HeldRecord held, Exception failure, CancellationToken ct)
    {
        if (failure is OperationCanceledException && ct.IsCancellationRequested)
            return TimeSpan.Zero;
        ShareLog.DeliveryFailed(
            _flow.Log,
            failure,
            held.DeliveryCount,
            held.Offset,
            held.Partition.Name,
            _flow.GroupId
        );
        return null;
    }
}
