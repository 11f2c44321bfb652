using System.Collections.Concurrent;
using System.Runtime.InteropServices;
using RaftLog.Client.Connections;
using RaftLog.Client.Metadata;
using RaftLog.Client.Producing.Transactions;
using RaftLog.Client.Serialization;
using RaftLog.Records;

namespace RaftLog.Client.Producing;

/// <summary>
/// Accepts serialized records: waits for topic metadata and memory, chooses the partition, and appends to its queue.
/// Thread-safe.
/// </summary>
internal sealed class RecordAccumulator : IAsyncDisposable
{
    /// <summary>The maximum encoded size of a record, excluding its key, value and headers.</summary>
    private const int RecordOverheadBytes = 1 + VarInt.Int64BytesMax + (5 * VarInt.Int32BytesMax);

    /// <summary>
    /// Size limits for the serialization buffer pool and for one pooled buffer. Each caller that waits for memory holds
    /// a buffer.
    /// </summary>
    private const int IdleBytesMax = 8 << 20;
    private const int BufferBytesMax = 1 << 20;
    private const int BufferOverheadBytes = 128;

    private static readonly TimeSpan FinalCleanupTimeout = TimeSpan.FromSeconds(1);

    private readonly ClientCore _client;
    private readonly ProducerSettings _settings;
    private readonly ConcurrentDictionary<string, TopicQueues> _topics = new();
    private readonly ConcurrentQueue<SerializedRecord> _idle = new();
    private readonly BuilderPool _builders;
    private readonly AdmissionQueues _waiting;
    private readonly BatchSender _sender;
    private readonly ProducerTimeouts _timeouts;
    private readonly Func<string, TopicQueues> _createQueues;
    private readonly Lazy<Task> _disposal;
    private TimeSpan _disposeTimeout;
    private int _idleBytes;
    private volatile bool _isDisposing;
    private volatile bool _isDisposed;

    internal RecordAccumulator(ClientCore client, ProducerSettings settings, ConnectionSet connections)
    {
        (_client, _settings) = (client, settings);
        Sends = new PendingSends(lingers: settings.Linger > TimeSpan.Zero);
        Report = new FlushReport(settings.FlushFailureRetention, client.Time, ProducerLog.Of(client));
        _builders = new BuilderPool(settings);
        _waiting = new AdmissionQueues(client, settings, this);
        _sender = new BatchSender(client, settings, connections, _builders, Report, Sends);
        _timeouts = ProducerTimeouts.Of(settings, client.Options);
        _disposeTimeout = settings.DisposeTimeout;
        _disposal = new Lazy<Task>(DisposeOnceAsync);
        _createQueues = _ => new TopicQueues(settings.BatchBytes, CreateQueue);
    }

    internal string ClientId => _client.Options.ClientId;

    internal PendingSends Sends { get; }

    internal FlushReport Report { get; }

    /// <summary>True when every record has its result.</summary>
    internal bool IsEmpty => _topics.Values.SelectMany(static t => t.All).All(static queue => queue.IsEmpty);

    private TimeProvider Time => _client.Time;

    /// <inheritdoc cref="BatchSender.SetTransaction"/>
    internal void SetTransaction(TransactionWork transaction) => _sender.SetTransaction(transaction);

    /// <summary>
    /// Rents a serialization buffer. It is returned when the record is appended, or by <see cref="Return"/>.
    /// </summary>
    internal SerializedRecord Rent()
    {
        Disposal.ThrowIf(_isDisposing, typeof(Producer<,>));
        if (!_idle.TryDequeue(out var record))
            return new SerializedRecord();
        Interlocked.Add(ref _idleBytes, -record.Capacity - BufferOverheadBytes);
        return record;
    }

    internal void Return(SerializedRecord record)
    {
        if (record.Capacity > BufferBytesMax || Volatile.Read(ref _idleBytes) >= IdleBytesMax)
            return;
        record.ClearHeaders();
        Interlocked.Add(ref _idleBytes, record.Capacity + BufferOverheadBytes);
        _idle.Enqueue(record);
    }

    /// <summary>
    /// Adds a record, synchronously if its topic is cached and memory is available. <paramref name="send"/> receives
    /// the result; if it is null, a flush reports failures.
    /// </summary>
    internal ValueTask<Delivery> AddAsync(
        string topic,
        SerializedRecord record,
        in RecordOptions options,
        PendingSend? send,
        CancellationToken ct
    )
    {
        if (
            record.Serialization is not null
            || _waiting.Has(topic)
            || !_client.Metadata.TryGetTopic(topic, out var view)
            || options.Partition >= view.Partitions.Length
        )
            return _waiting.AddAsync(topic, record, options, send, ct);
        var headers = HeadersOf(record);
        var bytes = BytesOf(record, headers);
        return _client.Memory.TryTake(bytes)
            ? ValueTask.FromResult(Append(view, record, options, headers, bytes, send))
            : _waiting.AddAsync(topic, record, options, send, ct);
    }

    /// <summary>
    /// Limits the wait for an async serializer, which may ignore its token: the topic's later records wait behind it.
    /// </summary>
    /// <exception cref="RaftLogException">The serializer exceeded the delivery timeout.</exception>
    internal async Task LimitSerializationAsync(string topic, Task serialization, CancellationToken ct)
    {
        await serialization
            .WaitAsync(_settings.DeliveryTimeout, Time, ct)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!serialization.IsCompleted)
        {
            ct.ThrowIfCancellationRequested();
            var problem = new Problem(
                ErrorCode.RequestTimedOut,
                Detail: "The async serializer did not complete within DeliveryTimeout.",
                Remedy: "Check the service that the serializer calls, such as a schema registry."
            );
            throw new RaftLogException($"Serializing a record for topic {topic}", problem, _settings.DeliveryTimeout);
        }

        await serialization.ConfigureAwait(false);
    }

    /// <summary>Sends all previously added records and waits for their results.</summary>
    internal Task FlushAsync(FlushScope? scope, CancellationToken ct) =>
        Report.FlushAsync(scope, WaitForResultsAsync, ct);

    /// <summary>
    /// Like <see cref="FlushAsync"/>, but leaves failures for the next flush or the disposal to report.
    /// </summary>
    internal async Task WaitForResultsAsync(CancellationToken ct)
    {
        if (_waiting.WaitForQueuedAsync() is { IsCompleted: false } admitted)
        {
            _ = FlushBatchesAsync(); // frees memory that those records may wait for
            await admitted.WaitAsync(ct).ConfigureAwait(false);
        }

        await FlushBatchesAsync().WaitAsync(ct).ConfigureAwait(false);
    }

    /// <summary>
    /// Flushes until the application's shutdown timeout expires. If it expires, the later disposal waits only briefly.
    /// </summary>
    internal async Task DrainAsync(CancellationToken ct)
    {
        try
        {
            await WaitForResultsAsync(ct).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            _disposeTimeout = FinalCleanupTimeout;
        }
    }

    /// <summary>Stops accepting records and flushes. Records still pending at the dispose timeout fail.</summary>
    public ValueTask DisposeAsync() => new(_disposal.Value);

    internal static ReadOnlySpan<RecordHeader> HeadersOf(SerializedRecord record)
    {
        var headers = record.Headers switch
        {
            null => [],
            RecordHeader[] array => array,
            List<RecordHeader> list => CollectionsMarshal.AsSpan(list),
            var others => others.ToArray(),
        };
        foreach (var header in headers)
        {
            if (header.Key is null)
                throw new ArgumentException("A header in RecordOptions.Headers has no key.");
        }

        return headers;
    }

    internal static int BytesOf(SerializedRecord record, ReadOnlySpan<RecordHeader> headers)
    {
        var bytes = RecordOverheadBytes + record.Length;
        foreach (var header in headers)
            bytes +=
                (2 * VarInt.Int32BytesMax)
                + System.Text.Encoding.UTF8.GetByteCount(header.Key)
                + (header.Value?.Length ?? 0);
        return bytes;
    }

    /// <summary>
    /// Appends a record to its partition queue. The caller has reserved its bytes from the memory budget.
    /// </summary>
    internal Delivery Append(
        TopicView topic,
        SerializedRecord record,
        in RecordOptions options,
        ReadOnlySpan<RecordHeader> headers,
        int bytes,
        PendingSend? send
    )
    {
        var isSequential = send is not null && (send.IsSequential = Sends.Begin());
        try
        {
            var queues = _topics.GetOrAdd(topic.Name, _createQueues);
            var queue = queues.Of(topic, PartitionOf(topic, queues, record, options, bytes));

            // Disposal misses a queue that is created concurrently, so close it here.
            if (_isDisposed)
                queue.Close();
            var timestamp = (options.Timestamp ?? Time.GetUtcNow()).ToUnixTimeMilliseconds();
            var (delivery, full, needsSender) = queue.Append(
                record,
                timestamp,
                headers,
                bytes,
                send,
                _builders,
                Time.GetTimestamp()
            );
            Return(record);
            if (full is not null)
                _builders.Return(full.Seal(_client.Services.Frames));
            if (full is not null || needsSender)
            {
                if (send is null || (_settings.Linger > TimeSpan.Zero && !isSequential))
                    _sender.Schedule(queue);
                else
                    _sender.ScheduleInline(queue);
            }

            return delivery;
        }
        catch
        {
            if (send is not null)
                Sends.End();
            _client.Memory.Return(bytes);
            throw;
        }
    }

    /// <summary>
    /// Sends the batches without linger. The task completes when all have their results, and never fails.
    /// </summary>
    private Task FlushBatchesAsync()
    {
        var completions = new List<Task>();
        foreach (var queue in _topics.Values.SelectMany(static t => t.All))
        {
            var before = completions.Count;
            queue.Flush(completions);
            if (completions.Count > before)
                _sender.Schedule(queue);
        }

        return Task.WhenAll(completions);
    }

    private async Task DisposeOnceAsync()
    {
        _isDisposing = true;
        var timeout = _disposeTimeout;

        // The records of an aborted transaction are not worth waiting for.
        if (_settings.Transactions is null && _waiting.WaitForQueuedAsync() is { IsCompleted: false } admitted)
        {
            var start = Time.GetTimestamp();
            _ = FlushBatchesAsync();
            await admitted.WaitAsync(timeout, Time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            timeout = TimeSpan.FromTicks(Math.Max(0, (timeout - Time.GetElapsedTime(start)).Ticks));
        }

        _isDisposed = true;
        foreach (var queue in _topics.Values.SelectMany(static t => t.All))
            queue.Close();
        var flushing = FlushBatchesAsync();
        await flushing.WaitAsync(timeout, Time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!flushing.IsCompleted)
            _sender.AbortBatches();
        await flushing.ConfigureAwait(false);

        // Only log: throwing from dispose could hide the caller's exception. To see failures, callers flush or await
        // the deliveries.
        if (Report.FindUnreported() is { } lost)
            ProducerLog.Undelivered(ProducerLog.Of(_client), lost.Records, lost.Message);
        _sender.Dispose();
        _client.Unregister(this);
    }

    private int PartitionOf(
        TopicView topic,
        TopicQueues queues,
        SerializedRecord record,
        in RecordOptions options,
        int bytes
    )
    {
        if (options.Partition is { } chosen)
        {
            return (uint)chosen < (uint)topic.Partitions.Length
                ? chosen
                : throw new ArgumentOutOfRangeException(
                    nameof(options),
                    chosen,
                    $"Topic {topic.Name} has no partition {chosen}: valid partitions are 0 to {topic.Partitions.Length - 1}."
                );
        }

        return (options.Partitioner ?? _settings.Partitioner).PartitionOf(
            topic.Name,
            record.Key,
            topic.Partitions.Length
        ) ?? queues.Sticky.Next(topic, bytes);
    }

    private PartitionBatchQueue CreateQueue(TopicPartition partition) =>
        new(partition, _timeouts, _settings.BatchBytes, Time, _client.Memory);
}
