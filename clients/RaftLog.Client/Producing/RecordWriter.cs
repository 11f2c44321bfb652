using RaftLog.Client.Producing.Transactions;
using RaftLog.Client.Serialization;
using RaftLog.Client.Telemetry;

namespace RaftLog.Client.Producing;

/// <summary>
/// Serializes and traces the records of a producer or transaction, and passes them to the accumulator. Thread-safe.
/// </summary>
internal sealed class RecordWriter<TKey, TValue>(
    RecordAccumulator records,
    ISerializer<TKey> keys,
    ISerializer<TValue> values,
    TransactionWork? transaction
)
{
    private readonly bool _isAsync = keys is IAsyncRecordSerializer<TKey> || values is IAsyncRecordSerializer<TValue>;

    internal RecordAccumulator Records => records;

    internal ValueTask<RecordMetadata> SendAsync(
        string topic,
        TKey? key,
        TValue value,
        bool isTombstone,
        in RecordOptions options,
        CancellationToken ct
    ) =>
        ProducerTelemetry.IsTraced
            ? SendTracedAsync(topic, key, value, isTombstone, options, ct)
            : SendUntracedAsync(topic, key, value, isTombstone, options, ct);

    internal ValueTask<Delivery> EnqueueAsync(
        string topic,
        TKey? key,
        TValue value,
        in RecordOptions options,
        FlushScope? scope,
        CancellationToken ct
    ) =>
        ProducerTelemetry.IsTraced
            ? EnqueueTracedAsync(topic, key, value, options, scope, ct)
            : AddAsync(topic, key, value, isTombstone: false, options, send: null, scope, ct);

    private static async ValueTask<RecordMetadata> SendLaterAsync(
        ValueTask<Delivery> adding,
        PendingSend send,
        ValueTask<RecordMetadata> result
    )
    {
        try
        {
            await adding.ConfigureAwait(false);
        }
        catch
        {
            send.UnregisterCancellation();
            throw;
        }

        return await result.ConfigureAwait(false);
    }

    private ValueTask<RecordMetadata> SendUntracedAsync(
        string topic,
        TKey? key,
        TValue value,
        bool isTombstone,
        in RecordOptions options,
        CancellationToken ct
    )
    {
        var send = records.Sends.Rent();
        var result = send.WaitAsync(ct);
        try
        {
            var adding = AddAsync(topic, key, value, isTombstone, options, send, scope: null, ct);
            return adding.IsCompletedSuccessfully ? result : SendLaterAsync(adding, send, result);
        }
        catch
        {
            send.UnregisterCancellation();
            throw;
        }
    }

    private async ValueTask<RecordMetadata> SendTracedAsync(
        string topic,
        TKey? key,
        TValue value,
        bool isTombstone,
        RecordOptions options,
        CancellationToken ct
    )
    {
        using var span = ProducerTelemetry.BeginSend(topic, records.ClientId);
        try
        {
            var written = await SendUntracedAsync(
                    topic,
                    key,
                    value,
                    isTombstone,
                    ProducerTelemetry.WithTraceContext(options, span),
                    ct
                )
                .ConfigureAwait(false);
            span.SetResultTags(written);
            return written;
        }
        catch (Exception e)
        {
            span.Fail(e);
            throw;
        }
    }

    private async ValueTask<Delivery> EnqueueTracedAsync(
        string topic,
        TKey? key,
        TValue value,
        RecordOptions options,
        FlushScope? scope,
        CancellationToken ct
    )
    {
        using var span = ProducerTelemetry.BeginCreate(topic, records.ClientId);
        try
        {
            return await AddAsync(
                    topic,
                    key,
                    value,
                    isTombstone: false,
                    ProducerTelemetry.WithTraceContext(options, span),
                    send: null,
                    scope,
                    ct
                )
                .ConfigureAwait(false);
        }
        catch (Exception e)
        {
            span.Fail(e);
            throw;
        }
    }

    private ValueTask<Delivery> AddAsync(
        string topic,
        TKey? key,
        TValue value,
        bool isTombstone,
        in RecordOptions options,
        PendingSend? send,
        FlushScope? scope,
        CancellationToken ct
    )
    {
        ArgumentException.ThrowIfNullOrEmpty(topic);
        ct.ThrowIfCancellationRequested();
        transaction?.ThrowUnlessOpen();
        var record = records.Rent();
        (record.Scope, record.Headers) = (scope, options.Headers);
        try
        {
            if (_isAsync)
                Track(topic, record, record.WriteAsync(topic, key, keys, value, isTombstone, values, ct), ct);
            else
                record.Write(topic, key, keys, value, isTombstone, values);
        }
        catch
        {
            records.Return(record);
            throw;
        }

        return transaction is null
            ? records.AddAsync(topic, record, options, send, ct)
            : transaction.AddAsync(topic, record, options, send, ct);
    }

    /// <summary>
    /// Attaches a pending or failed serialization task to its record. The record then keeps its position in the topic's
    /// queue, and the queue awaits the task.
    /// </summary>
    private void Track(string topic, SerializedRecord record, ValueTask serialization, CancellationToken ct)
    {
        if (!serialization.IsCompletedSuccessfully)
            record.Serialization = records.LimitSerializationAsync(topic, serialization.AsTask(), ct);
    }
}
