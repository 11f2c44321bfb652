using System.Diagnostics.CodeAnalysis;
using RaftLog.Client.Producing;
using RaftLog.Client.Transactions;

namespace RaftLog.Client;

/// <summary>
/// Writes records to topics. Each is written once and in order: those that one caller sends to a partition one after the other are there in that order,
/// whatever happens to brokers and connections. Thread-safe; made by <see cref="RaftLogClient.CreateProducer{TKey,TValue}"/>.
/// </summary>
/// <remarks>
/// The order is that of the calls, whether or not they are awaited. A call that waits for memory holds its serialized record outside
/// <see cref="RaftLogClientOptions.MemoryBytesMax"/>, so await <see cref="EnqueueAsync"/> to get backpressure.
/// </remarks>
/// <typeparam name="TKey">The type of the keys.</typeparam>
/// <typeparam name="TValue">The type of the values.</typeparam>
public sealed class Producer<TKey, TValue> : IRaftLogProducer<TKey, TValue>
{
    // It has one of these two.
    private readonly RecordWriter<TKey, TValue>? _writer;
    private readonly TransactionSession? _session;
    private readonly ISerializer<TKey> _keys;
    private readonly ISerializer<TValue> _values;

    internal Producer(RecordAccumulator records, ISerializer<TKey> keys, ISerializer<TValue> values) =>
        (_writer, _keys, _values) = (new RecordWriter<TKey, TValue>(records, keys, values, transaction: null), keys, values);

    internal Producer(TransactionSession session, ISerializer<TKey> keys, ISerializer<TValue> values) => (_session, _keys, _values) = (session, keys, values);

    private RecordWriter<TKey, TValue> Writer => _writer
        ?? throw new InvalidOperationException("A producer with a TransactionalId writes only in transactions. Call BeginTransactionAsync, and send with what it returns.");

    private TransactionSession Session => _session ?? throw new InvalidOperationException("Transactions need a TransactionalId in the producer's options.");

    /// <summary>
    /// Sends a record and waits until the cluster has it. For many records call <see cref="EnqueueAsync"/>: who awaits each one sends one at a time.
    /// </summary>
    /// <param name="topic">The topic. A broker that is configured so creates it.</param>
    /// <param name="key">Decides the partition: see <see cref="ProducerOptions{TKey,TValue}.Partitioner"/>. Null for a record without a key.</param>
    /// <param name="value">The value; null for a tombstone.</param>
    /// <param name="options">Headers, timestamp, partition.</param>
    /// <param name="ct">Ends the wait. A record that is on its way stays so.</param>
    /// <returns>Where it was written. Await it once, as any <see cref="ValueTask{TResult}"/>.</returns>
    /// <exception cref="RaftLogException">It could not be delivered in time, or was refused.</exception>
    public ValueTask<RecordMetadata> SendAsync(
        string topic, [AllowNull] TKey key, TValue value, RecordOptions options = default, CancellationToken ct = default) =>
        Writer.SendAsync(topic, key, value, isTombstone: false, options, ct);

    /// <summary>Sends a record without a value: a compacted topic forgets the key.</summary>
    /// <inheritdoc cref="SendAsync(string, TKey, TValue, RecordOptions, CancellationToken)"/>
    public ValueTask<RecordMetadata> SendTombstoneAsync(string topic, [AllowNull] TKey key, RecordOptions options = default, CancellationToken ct = default) =>
        Writer.SendAsync(topic, key, default!, isTombstone: true, options, ct); // no value is looked at

    /// <summary>
    /// Puts a record on its way. Waits only for an async serializer, while the client's memory is full, or while the topic is new to the client.
    /// The <see cref="Delivery"/> can be awaited, too; <see cref="FlushAsync"/> speaks for those that are not.
    /// </summary>
    /// <param name="topic">The topic. A broker that is configured so creates it.</param>
    /// <param name="key">Decides the partition: see <see cref="ProducerOptions{TKey,TValue}.Partitioner"/>. Null for a record without a key.</param>
    /// <param name="value">The value; null for a tombstone.</param>
    /// <param name="options">Headers, timestamp, partition.</param>
    /// <param name="ct">Ends the wait; the record is not sent then.</param>
    /// <exception cref="RaftLogException">There is no such topic.</exception>
    public ValueTask<Delivery> EnqueueAsync(
        string topic, [AllowNull] TKey key, TValue value, RecordOptions options = default, CancellationToken ct = default) =>
        Writer.EnqueueAsync(topic, key, value, options, ct);

    /// <summary>Sends all that was enqueued before the call, without linger, and waits for the answers.</summary>
    /// <remarks>
    /// On a shared producer, a failure is reported to the method or handler that enqueued the record, even if another caller's flush has reported it first.
    /// Outside handlers this requires that the flushing method, or one of its callers, has called <see cref="EnqueueAsync"/> itself, and that at most 4,096
    /// method calls have begun to enqueue since the producer's last flush. Otherwise await each <see cref="Delivery"/>.
    /// </remarks>
    /// <param name="ct">Ends the wait; the records stay on their way.</param>
    /// <exception cref="RaftLogException">A record that was enqueued since the last flush could not be delivered. It is the first such failure, and counts the others.</exception>
    public Task FlushAsync(CancellationToken ct = default) => _session?.FlushAsync(ct) ?? Writer.Records.FlushAsync(ct);

    /// <summary>
    /// Takes the <see cref="ProducerOptions{TKey,TValue}.TransactionalId"/> over: fences the producer that had it, and ends what that one left open. The first
    /// transaction does so, too. Call it before reading, so that a consumer does not wait until the time of such a transaction is over.
    /// </summary>
    /// <inheritdoc cref="BeginTransactionAsync"/>
    public async Task InitTransactionsAsync(CancellationToken ct = default) =>
        await Session.LeaveAsync(await Session.BeginAsync(ct).ConfigureAwait(false), ct).ConfigureAwait(false);

    /// <summary>Begins a transaction. A producer has one at a time, so this waits until the last one has ended.</summary>
    /// <param name="ct">Ends the wait.</param>
    /// <exception cref="RaftLogException">The cluster refuses or cannot be reached, or the producer is fenced: see <see cref="RaftLogException.IsFatal"/>.</exception>
    /// <exception cref="InvalidOperationException">The producer has no <see cref="ProducerOptions{TKey,TValue}.TransactionalId"/>.</exception>
    public async ValueTask<Transaction<TKey, TValue>> BeginTransactionAsync(CancellationToken ct = default) =>
        new(Session, await Session.BeginAsync(ct).ConfigureAwait(false), _keys, _values);

    async ValueTask<IRaftLogTransaction<TKey, TValue>> IRaftLogProducer<TKey, TValue>.BeginTransactionAsync(CancellationToken ct) =>
        await BeginTransactionAsync(ct).ConfigureAwait(false);

    /// <summary>
    /// Sends what is on its way, for up to <see cref="ProducerOptions{TKey,TValue}.DisposeTimeout"/>, and takes no more. Does not throw for records that fail:
    /// the log counts them, and <see cref="FlushAsync"/> before it throws. A transaction that is open is aborted.
    /// </summary>
    public ValueTask DisposeAsync() => _session is null ? Writer.Records.DisposeAsync() : _session.DisposeAsync();

    /// <inheritdoc cref="RecordAccumulator.DrainAsync"/>
    internal Task DrainAsync(CancellationToken ct) => _session?.DrainAsync(ct) ?? Writer.Records.DrainAsync(ct);
}
