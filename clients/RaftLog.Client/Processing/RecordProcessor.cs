using RaftLog.Client.Consuming;
using RaftLog.Client.Reading;
using RawRecord = RaftLog.Client.ConsumedRecord<byte[], byte[]>;

namespace RaftLog.Client.Processing;

/// <summary>
/// Makes one attempt for a record, batch, exactly-once or queue handler: deserializes, runs the handler in a span,
/// reports progress, and classifies the failure. The caller decides on retries and acknowledgements. Thread-safe.
/// </summary>
/// <remarks>
/// Each method returns null on success. If an attempt fails after its token was cancelled, the method throws
/// <see cref="OperationCanceledException"/>: a database driver may report a cancellation with any exception.
/// </remarks>
internal sealed class RecordProcessor<TKey, TValue>(
    IDeserializer<TKey>? keyDeserializer,
    IDeserializer<TValue>? valueDeserializer,
    ConsumerTelemetry telemetry,
    IProcessingMonitor? monitor
)
{
    private readonly IDeserializer<TKey> _keys = keyDeserializer ?? Serdes.Default<TKey>("KeyDeserializer");
    private readonly IDeserializer<TValue> _values = valueDeserializer ?? Serdes.Default<TValue>("ValueDeserializer");
    private volatile bool _hasDeserialized;

    /// <summary>True once a value has been deserialized, which shows that the handler's types are right.</summary>
    internal bool HasDeserialized => _hasDeserialized;

    internal ValueTask<Failure?> TryAsync(
        RawRecord record,
        Func<ConsumedRecord<TKey, TValue>, CancellationToken, ValueTask> handler,
        CancellationToken ct
    ) =>
        TryAsync(
            record,
            record,
            static (self, raw, token) => self.DeserializeAsync(raw, token),
            handler,
            static (spans, call, typed, token) => spans.ProcessAsync(call, typed, token),
            ct
        );

    internal ValueTask<Failure?> TryBatchAsync(
        IReadOnlyList<RawRecord> batch,
        Func<IReadOnlyList<ConsumedRecord<TKey, TValue>>, CancellationToken, ValueTask> handler,
        CancellationToken ct
    ) =>
        TryAsync(
            batch[0],
            batch,
            static (self, raw, token) => self.DeserializeAsync(raw, token),
            handler,
            static (spans, call, typed, token) => spans.ProcessBatchAsync(call, typed, token),
            ct
        );

    /// <summary>Only deserializes, for an application that processes the record in its own loop.</summary>
    internal ValueTask<Failure?> TryReadAsync(
        RawRecord record,
        Action<ConsumedRecord<TKey, TValue>> onRead,
        CancellationToken ct
    ) =>
        TryAsync(
            record,
            record,
            static (self, raw, token) => self.DeserializeAsync(raw, token),
            onRead,
            static (_, call, typed, _) =>
            {
                call(typed);
                return ValueTask.CompletedTask;
            },
            ct
        );

    /// <summary>The delegates get their state as arguments, so that a record allocates no closure.</summary>
    private async ValueTask<Failure?> TryAsync<TRaw, TInput, THandler>(
        RawRecord first,
        TRaw raw,
        Func<RecordProcessor<TKey, TValue>, TRaw, CancellationToken, ValueTask<TInput>> deserialize,
        THandler handler,
        Func<ConsumerTelemetry, THandler, TInput, CancellationToken, ValueTask> handle,
        CancellationToken ct
    )
    {
        var (partition, isDeserialized) = (new TopicPartition(first.Topic, first.Partition), false);
        monitor?.BeginProcessing(partition, first.Offset);
        try
        {
            var input = await deserialize(this, raw, ct).ConfigureAwait(false);
            isDeserialized = true;
            using var attempt = new HandlerAttempt(ct);
            await handle(telemetry, handler, input, attempt.Token).ConfigureAwait(false);
            monitor?.CountAttempt(partition, first.Offset, failure: null);
            return null;
        }
        catch (Exception e)
        {
            // Error boundary: the caller gets any exception of the application as a failure.
            if (ct.IsCancellationRequested)
                throw new OperationCanceledException("The attempt was cancelled.", e, ct);
            monitor?.CountAttempt(partition, first.Offset, e);
            return isDeserialized ? Failure.OfHandler(e) : Failure.OfDeserializer(e);
        }
        finally
        {
            monitor?.EndProcessing(partition, first.Offset);
        }
    }

    private async ValueTask<ConsumedRecord<TKey, TValue>> DeserializeAsync(RawRecord record, CancellationToken ct)
    {
        var typed = await RawRecords.DeserializeAsync(record, _keys, _values, ct).ConfigureAwait(false);
        // A tombstone does not show that the value type is right, because null fits any type.
        if (!record.IsTombstone)
            _hasDeserialized = true;
        return typed;
    }

    internal async ValueTask<ConsumedRecord<TKey, TValue>[]> DeserializeAsync(
        IReadOnlyList<RawRecord> batch,
        CancellationToken ct
    )
    {
        var typed = new ConsumedRecord<TKey, TValue>[batch.Count];
        for (var i = 0; i < typed.Length; i++)
            typed[i] = await DeserializeAsync(batch[i], ct).ConfigureAwait(false);
        return typed;
    }
}
