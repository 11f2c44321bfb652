using System.Diagnostics.CodeAnalysis;
using RaftLog.Client.Producing;
using RaftLog.Client.Producing.Transactions;

namespace RaftLog.Client;

/// <summary>
/// Atomically writes records to any partitions and commits consumer offsets. Disposing an uncommitted transaction
/// aborts it. Thread-safe. Created by <see cref="Producer{TKey,TValue}.BeginTransactionAsync"/>.
/// </summary>
/// <remarks>
/// Once a record or offset has failed, the transaction cannot commit, even if the application never observed the
/// failure. Dispose it and begin another. Only a call that fails before its record is serialized, as when a synchronous
/// serializer throws, leaves the transaction intact. A failure in an <see cref="IAsyncRecordSerializer{T}"/> does fail
/// the transaction, because the application may commit without awaiting the call.
/// </remarks>
/// <typeparam name="TKey">The type of the keys.</typeparam>
/// <typeparam name="TValue">The type of the values.</typeparam>
public sealed class Transaction<TKey, TValue> : IRaftLogTransaction<TKey, TValue>
{
    private readonly TransactionSession _session;
    private readonly RecordWriter<TKey, TValue> _writer;

    internal Transaction(
        TransactionSession session,
        TransactionWork work,
        ISerializer<TKey> keys,
        ISerializer<TValue> values
    ) => (_session, Work, _writer) = (session, work, new RecordWriter<TKey, TValue>(work.Records, keys, values, work));

    /// <summary>The outcome as currently known to the client.</summary>
    public TransactionOutcome Outcome => Work.Outcome;

    internal TransactionWork Work { get; }

    /// <summary>
    /// Sends a record and waits for the cluster's acknowledgment. <c>read_committed</c> consumers see it only after the
    /// commit.
    /// </summary>
    /// <inheritdoc cref="Producer{TKey,TValue}.SendAsync"/>
    public ValueTask<RecordMetadata> SendAsync(
        string topic,
        [AllowNull] TKey key,
        TValue value,
        RecordOptions options = default,
        CancellationToken ct = default
    ) => _writer.SendAsync(topic, key, value, isTombstone: false, options, ct);

    /// <inheritdoc cref="Producer{TKey,TValue}.SendTombstoneAsync"/>
    public ValueTask<RecordMetadata> SendTombstoneAsync(
        string topic,
        [AllowNull] TKey key,
        RecordOptions options = default,
        CancellationToken ct = default
    ) => _writer.SendAsync(topic, key, default!, isTombstone: true, options, ct); // the value is ignored

    /// <summary>
    /// Queues a record for sending. <see cref="CommitAsync"/> waits for the record, and fails if its delivery fails.
    /// </summary>
    /// <inheritdoc cref="Producer{TKey,TValue}.EnqueueAsync"/>
    public ValueTask<Delivery> EnqueueAsync(
        string topic,
        [AllowNull] TKey key,
        TValue value,
        RecordOptions options = default,
        CancellationToken ct = default
    ) => _writer.EnqueueAsync(topic, key, value, options, scope: null, ct);

    /// <summary>
    /// Returns a view of this transaction for other key and value types. Committing, aborting or disposing either view
    /// ends both.
    /// </summary>
    /// <param name="keySerializer">Null for the default serializer of <typeparamref name="TOtherKey"/>.</param>
    /// <param name="valueSerializer">Null for the default serializer of <typeparamref name="TOtherValue"/>.</param>
    /// <exception cref="ArgumentException">A type needs a serializer.</exception>
    public Transaction<TOtherKey, TOtherValue> As<TOtherKey, TOtherValue>(
        ISerializer<TOtherKey>? keySerializer = null,
        ISerializer<TOtherValue>? valueSerializer = null
    ) =>
        new(
            _session,
            Work,
            keySerializer ?? Serdes.Default<TOtherKey>(nameof(keySerializer)),
            valueSerializer ?? Serdes.Default<TOtherValue>(nameof(valueSerializer))
        );

    IRaftLogTransaction<TOtherKey, TOtherValue> IRaftLogTransaction<TKey, TValue>.As<TOtherKey, TOtherValue>(
        ISerializer<TOtherKey>? keySerializer,
        ISerializer<TOtherValue>? valueSerializer
    ) => As(keySerializer, valueSerializer);

    /// <summary>
    /// Adds a consumed batch's offset to the transaction. The group's offset advances if the transaction commits;
    /// otherwise the batch is redelivered.
    /// </summary>
    /// <param name="batch">The latest batch from a consumer of the same cluster.</param>
    /// <param name="ct">Cancels the wait, after which the transaction cannot commit.</param>
    /// <exception cref="RaftLogException">
    /// The consumer no longer owns the partition, or the offset commit failed.
    /// </exception>
    /// <exception cref="InvalidOperationException">
    /// The consumer does not use <see cref="AckMode.Transactional"/>, the batch's offset was already sent, or the
    /// transaction has ended.
    /// </exception>
    public Task SendOffsetsAsync<TConsumedKey, TConsumedValue>(
        ConsumedBatch<TConsumedKey, TConsumedValue> batch,
        CancellationToken ct = default
    )
    {
        ArgumentNullException.ThrowIfNull(batch);
        return Work.SendOffsetsAsync(batch.Origin, ct);
    }

    /// <summary>
    /// Flushes all records and commits. The records become visible shortly afterwards. A repeated call waits for the
    /// same commit.
    /// </summary>
    /// <param name="ct">Cancels the wait, but not the commit.</param>
    /// <exception cref="RaftLogException">
    /// The transaction was aborted, or its outcome is still unknown. Check <see cref="Outcome"/>.
    /// </exception>
    /// <exception cref="InvalidOperationException">The application has already aborted the transaction.</exception>
    public Task CommitAsync(CancellationToken ct = default) => _session.CommitAsync(Work, ct);

    /// <summary>Aborts the transaction. Records that are not written yet fail.</summary>
    /// <param name="ct">Cancels the wait, but not the abort.</param>
    /// <exception cref="RaftLogException">
    /// The coordinator has not confirmed the abort, so <c>read_committed</c> consumers may still be blocked. The
    /// transaction will never commit.
    /// </exception>
    /// <exception cref="InvalidOperationException">The transaction is, or may be, committed.</exception>
    public Task AbortAsync(CancellationToken ct = default) => _session.AbortAsync(Work, ct);

    /// <summary>
    /// Aborts the transaction if it is open, waiting up to <see cref="ProducerOptions{TKey,TValue}.DisposeTimeout"/>.
    /// Does not throw.
    /// </summary>
    public ValueTask DisposeAsync() =>
        Outcome == TransactionOutcome.Open ? new(_session.AbortIfOpenAsync(Work)) : ValueTask.CompletedTask;
}
