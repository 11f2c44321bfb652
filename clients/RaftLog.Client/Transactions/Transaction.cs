using System.Diagnostics.CodeAnalysis;
using RaftLog.Client.Producing;
using RaftLog.Client.Transactions;

namespace RaftLog.Client;

/// <summary>
/// Records in any partitions, and offsets of consumers, that all count or none. Disposing it without a commit aborts it. Thread-safe; made by
/// <see cref="Producer{TKey,TValue}.BeginTransactionAsync"/>.
/// </summary>
/// <remarks>
/// Once a record or an offset has failed, the transaction cannot be committed, whether or not the program has looked. Dispose it and begin another. Only a
/// call that ends before its record is serialized, as when a synchronous serializer throws, leaves the transaction as it was. With an
/// <see cref="IAsyncRecordSerializer{T}"/>, a serialization failure fails the transaction: the program may not have awaited the call before it commits.
/// </remarks>
/// <typeparam name="TKey">The type of the keys.</typeparam>
/// <typeparam name="TValue">The type of the values.</typeparam>
public sealed class Transaction<TKey, TValue> : IRaftLogTransaction<TKey, TValue>
{
    private readonly TransactionSession _session;
    private readonly RecordWriter<TKey, TValue> _writer;

    internal Transaction(TransactionSession session, TransactionWork work, ISerializer<TKey> keys, ISerializer<TValue> values) =>
        (_session, Work, _writer) = (session, work, new RecordWriter<TKey, TValue>(work.Records, keys, values, work));

    /// <summary>What has become of it, as far as the client knows now.</summary>
    public TransactionOutcome Outcome => Work.Outcome;

    internal TransactionWork Work { get; }

    /// <summary>Sends a record and waits until the cluster has it. It counts only after the commit.</summary>
    /// <inheritdoc cref="Producer{TKey,TValue}.SendAsync"/>
    public ValueTask<RecordMetadata> SendAsync(
        string topic, [AllowNull] TKey key, TValue value, RecordOptions options = default, CancellationToken ct = default) =>
        _writer.SendAsync(topic, key, value, isTombstone: false, options, ct);

    /// <inheritdoc cref="Producer{TKey,TValue}.SendTombstoneAsync"/>
    public ValueTask<RecordMetadata> SendTombstoneAsync(string topic, [AllowNull] TKey key, RecordOptions options = default, CancellationToken ct = default) =>
        _writer.SendAsync(topic, key, default!, isTombstone: true, options, ct); // no value is looked at

    /// <summary>Puts a record on its way. <see cref="CommitAsync"/> waits for it, and fails if it does.</summary>
    /// <inheritdoc cref="Producer{TKey,TValue}.EnqueueAsync"/>
    public ValueTask<Delivery> EnqueueAsync(
        string topic, [AllowNull] TKey key, TValue value, RecordOptions options = default, CancellationToken ct = default) =>
        _writer.EnqueueAsync(topic, key, value, options, ct);

    /// <summary>The same transaction for records of other types. What ends one of the two ends both.</summary>
    /// <param name="keySerializer">Null for the default format of <typeparamref name="TOtherKey"/>.</param>
    /// <param name="valueSerializer">Null for the default format of <typeparamref name="TOtherValue"/>.</param>
    /// <exception cref="ArgumentException">A type needs a serializer.</exception>
    public Transaction<TOtherKey, TOtherValue> As<TOtherKey, TOtherValue>(
        ISerializer<TOtherKey>? keySerializer = null, ISerializer<TOtherValue>? valueSerializer = null) =>
        new(_session, Work, keySerializer ?? Serdes.Default<TOtherKey>(nameof(keySerializer)), valueSerializer ?? Serdes.Default<TOtherValue>(nameof(valueSerializer)));

    IRaftLogTransaction<TOtherKey, TOtherValue> IRaftLogTransaction<TKey, TValue>.As<TOtherKey, TOtherValue>(
        ISerializer<TOtherKey>? keySerializer, ISerializer<TOtherValue>? valueSerializer) => As(keySerializer, valueSerializer);

    /// <summary>
    /// Has a batch be done, for its consumer's group, exactly if this transaction is committed. Otherwise it comes again.
    /// </summary>
    /// <param name="batch">The last one that a consumer of the same cluster gave.</param>
    /// <param name="ct">Ends the wait. The transaction cannot be committed then.</param>
    /// <exception cref="RaftLogException">The partition has gone to another consumer, or the cluster did not take the offset.</exception>
    /// <exception cref="InvalidOperationException">The consumer has another mode than <see cref="AckMode.Transactional"/>, the batch is done already, or the transaction has ended.</exception>
    public Task SendOffsetsAsync<TConsumedKey, TConsumedValue>(ConsumedBatch<TConsumedKey, TConsumedValue> batch, CancellationToken ct = default)
    {
        ArgumentNullException.ThrowIfNull(batch);
        return Work.SendOffsetsAsync(batch.Origin, ct);
    }

    /// <summary>Waits for all records, and makes them count. Readers get them a moment later. A further call waits for the same commit.</summary>
    /// <param name="ct">Ends the wait, not the commit.</param>
    /// <exception cref="RaftLogException">It is aborted, or nobody knows yet: <see cref="Outcome"/> says which.</exception>
    /// <exception cref="InvalidOperationException">The program has aborted it.</exception>
    public Task CommitAsync(CancellationToken ct = default) => _session.CommitAsync(Work, ct);

    /// <summary>Makes nothing of it count. Records that are not written yet fail.</summary>
    /// <param name="ct">Ends the wait, not the abort.</param>
    /// <exception cref="RaftLogException">The cluster has not heard of it yet, so that readers still wait. It is aborted all the same.</exception>
    /// <exception cref="InvalidOperationException">It is committed, or may be.</exception>
    public Task AbortAsync(CancellationToken ct = default) => _session.AbortAsync(Work, ct);

    /// <summary>Aborts it if it is open, and waits for that for up to <see cref="ProducerOptions{TKey,TValue}.DisposeTimeout"/>. Does not throw.</summary>
    public ValueTask DisposeAsync() => Outcome == TransactionOutcome.Open ? new(_session.LeaveAsync(Work)) : ValueTask.CompletedTask;
}
