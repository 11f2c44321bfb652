using System.Diagnostics.CodeAnalysis;
using RaftLog.Client.Producing;
using RaftLog.Client.Producing.Transactions;

namespace RaftLog.Client;

/// <summary>
/// An idempotent producer. Each record is written once, and one caller's records keep their order within a partition,
/// even across broker and connection failures. Thread-safe. Created by
/// <see cref="RaftLogClient.CreateProducer{TKey,TValue}"/>.
/// </summary>
/// <remarks>
/// Records are written in call order, whether or not the calls are awaited. A call that waits for memory holds its
/// serialized record outside <see cref="RaftLogClientOptions.MemoryBytesMax"/>, so await <see cref="EnqueueAsync"/> to
/// get backpressure.
/// </remarks>
/// <typeparam name="TKey">The type of the keys.</typeparam>
/// <typeparam name="TValue">The type of the values.</typeparam>
public sealed class Producer<TKey, TValue> : IRaftLogProducer<TKey, TValue>, IDisposable
{
    // Exactly one of _writer and _session is set.
    private readonly RecordWriter<TKey, TValue>? _writer;
    private readonly TransactionSession? _session;
    private readonly ISerializer<TKey> _keys;
    private readonly ISerializer<TValue> _values;

    /// <summary>Null for the shared scope.</summary>
    private readonly FlushScope? _scope;
    private readonly bool _isBorrowed;

    internal Producer(RecordAccumulator records, ISerializer<TKey> keys, ISerializer<TValue> values) =>
        (_writer, _keys, _values) = (
            new RecordWriter<TKey, TValue>(records, keys, values, transaction: null),
            keys,
            values
        );

    internal Producer(TransactionSession session, ISerializer<TKey> keys, ISerializer<TValue> values) =>
        (_session, _keys, _values) = (session, keys, values);

    private Producer(Producer<TKey, TValue> owner, FlushScope? scope)
    {
        (_writer, _session, _keys, _values) = (owner._writer, owner._session, owner._keys, owner._values);
        (_scope, _isBorrowed) = (scope, true);
    }

    private RecordWriter<TKey, TValue> Writer =>
        _writer
        ?? throw new InvalidOperationException(
            "A producer with a TransactionalId writes only in transactions. Call BeginTransactionAsync, and send through the returned transaction."
        );

    private TransactionSession Session =>
        _session
        ?? throw new InvalidOperationException("Transactions need a TransactionalId in the producer's options.");

    /// <summary>
    /// Sends a record and waits for the cluster's acknowledgment. Awaiting each call sends one record at a time, so use
    /// <see cref="EnqueueAsync"/> for throughput.
    /// </summary>
    /// <param name="topic">The topic. The broker creates it if auto-creation is enabled.</param>
    /// <param name="key">
    /// The key, or null for none. Determines the partition; see <see cref="ProducerOptions{TKey,TValue}.Partitioner"/>.
    /// </param>
    /// <param name="value">The value; null for a tombstone.</param>
    /// <param name="options">Optional headers, timestamp and partition.</param>
    /// <param name="ct">Cancels the wait. A record that is already queued is still sent.</param>
    /// <returns>
    /// The record's partition and offset. Like any <see cref="ValueTask{TResult}"/>, it may be awaited only once.
    /// </returns>
    /// <exception cref="RaftLogException">The delivery timed out, or the broker rejected the record.</exception>
    public ValueTask<RecordMetadata> SendAsync(
        string topic,
        [AllowNull] TKey key,
        TValue value,
        RecordOptions options = default,
        CancellationToken ct = default
    ) => Writer.SendAsync(topic, key, value, isTombstone: false, options, ct);

    /// <summary>Sends a tombstone: a record without a value, which deletes the key from a compacted topic.</summary>
    /// <inheritdoc cref="SendAsync(string, TKey, TValue, RecordOptions, CancellationToken)"/>
    public ValueTask<RecordMetadata> SendTombstoneAsync(
        string topic,
        [AllowNull] TKey key,
        RecordOptions options = default,
        CancellationToken ct = default
    ) => Writer.SendAsync(topic, key, default!, isTombstone: true, options, ct); // the value is ignored

    /// <summary>
    /// Queues a record for sending. Waits only for an async serializer, for buffer memory, or for a new topic's
    /// metadata. Await the returned <see cref="Delivery"/> for the result, or rely on <see cref="FlushAsync"/> to
    /// report failures.
    /// </summary>
    /// <param name="topic">The topic. The broker creates it if auto-creation is enabled.</param>
    /// <param name="key">
    /// The key, or null for none. Determines the partition; see <see cref="ProducerOptions{TKey,TValue}.Partitioner"/>.
    /// </param>
    /// <param name="value">The value; null for a tombstone.</param>
    /// <param name="options">Optional headers, timestamp and partition.</param>
    /// <param name="ct">Cancels the wait. The record is then not sent.</param>
    /// <exception cref="RaftLogException">The topic does not exist.</exception>
    public ValueTask<Delivery> EnqueueAsync(
        string topic,
        [AllowNull] TKey key,
        TValue value,
        RecordOptions options = default,
        CancellationToken ct = default
    ) => Writer.EnqueueAsync(topic, key, value, options, _scope ?? Writer.Records.Report.ScopeOf(ct), ct);

    /// <summary>Sends all previously enqueued records without linger and waits for their results.</summary>
    /// <remarks>
    /// A producer cannot tell its callers apart. Every flush therefore reports a failed record, whichever caller
    /// enqueued it, until <see cref="ProducerOptions{TKey,TValue}.FlushFailureRetention"/> after the first report. To
    /// get only your own failures, enqueue and flush through <see cref="CreateFlushScope"/>. In a hosted handler or
    /// a queue handler, passing the handler's cancellation token to both calls has the same effect.
    /// </remarks>
    /// <param name="ct">Cancels the wait, but not the deliveries.</param>
    /// <exception cref="RaftLogException">
    /// An enqueued record could not be delivered. The exception describes the first failure and gives the number of
    /// failed records.
    /// </exception>
    public Task FlushAsync(CancellationToken ct = default) =>
        _session?.FlushAsync(ct) ?? Writer.Records.FlushAsync(_scope, ct);

    /// <summary>
    /// Returns a view of this producer for one unit of work, such as a request. It shares the producer's batches and
    /// connections, and need not be disposed. Once a record that was enqueued through the scope has failed, every
    /// <see cref="FlushAsync"/> of the scope throws.
    /// </summary>
    /// <remarks>
    /// A scope does not report the failures of other scopes. It does report a record that was enqueued without a scope
    /// and failed after the scope was created, because that record may be the caller's.
    /// </remarks>
    public Producer<TKey, TValue> CreateFlushScope() => new(this, new FlushScope());

    IRaftLogProducer<TKey, TValue> IRaftLogProducer<TKey, TValue>.CreateFlushScope() => CreateFlushScope();

    /// <summary>
    /// Initializes the <see cref="ProducerOptions{TKey,TValue}.TransactionalId"/>: fences the previous producer with
    /// that id and ends its open transaction. The first transaction does this implicitly. Call it before consuming, so
    /// that the consumer does not wait for the old transaction to time out.
    /// </summary>
    /// <inheritdoc cref="BeginTransactionAsync"/>
    public async Task InitTransactionsAsync(CancellationToken ct = default) =>
        await Session.AbortIfOpenAsync(await Session.BeginAsync(ct).ConfigureAwait(false), ct).ConfigureAwait(false);

    /// <summary>
    /// Begins a transaction. A producer runs one transaction at a time, so this waits for the previous transaction to
    /// end.
    /// </summary>
    /// <param name="ct">Cancels the wait.</param>
    /// <exception cref="RaftLogException">
    /// The cluster rejected the request or is unreachable, or the producer is fenced; see
    /// <see cref="RaftLogException.IsFatal"/>.
    /// </exception>
    /// <exception cref="InvalidOperationException">
    /// The producer has no <see cref="ProducerOptions{TKey,TValue}.TransactionalId"/>.
    /// </exception>
    public async ValueTask<Transaction<TKey, TValue>> BeginTransactionAsync(CancellationToken ct = default) =>
        new(Session, await Session.BeginAsync(ct).ConfigureAwait(false), _keys, _values);

    async ValueTask<IRaftLogTransaction<TKey, TValue>> IRaftLogProducer<TKey, TValue>.BeginTransactionAsync(
        CancellationToken ct
    ) => await BeginTransactionAsync(ct).ConfigureAwait(false);

    /// <summary>
    /// Stops accepting records and flushes for up to <see cref="ProducerOptions{TKey,TValue}.DisposeTimeout"/>. Aborts
    /// any open transaction. Delivery failures are logged, not thrown; call <see cref="FlushAsync"/> first to get an
    /// exception. Does nothing on a flush scope or an injected producer.
    /// </summary>
    public ValueTask DisposeAsync() =>
        _isBorrowed ? default : _session?.DisposeAsync() ?? Writer.Records.DisposeAsync();

    /// <summary>
    /// Blocks on <see cref="DisposeAsync"/>. A service scope that is disposed synchronously needs it.
    /// </summary>
    void IDisposable.Dispose() => DisposeAsync().AsTask().GetAwaiter().GetResult();

    /// <summary>Returns a view that has the same flush scope, and whose disposal does nothing.</summary>
    internal Producer<TKey, TValue> Borrow() => new(this, _scope);

    /// <inheritdoc cref="RecordAccumulator.DrainAsync"/>
    internal Task DrainAsync(CancellationToken ct) => _session?.DrainAsync(ct) ?? Writer.Records.DrainAsync(ct);
}
