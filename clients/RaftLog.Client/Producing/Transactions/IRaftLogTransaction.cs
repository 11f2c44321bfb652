namespace RaftLog.Client;

/// <summary>
/// The operations of a <see cref="Transaction{TKey,TValue}"/>, for mocks and decorators. Disposing it without a commit
/// aborts it.
/// </summary>
/// <typeparam name="TKey">The type of the keys.</typeparam>
/// <typeparam name="TValue">The type of the values.</typeparam>
public interface IRaftLogTransaction<TKey, TValue> : IAsyncDisposable
{
    /// <inheritdoc cref="Transaction{TKey,TValue}.Outcome"/>
    TransactionOutcome Outcome { get; }

    /// <inheritdoc cref="Transaction{TKey,TValue}.SendAsync"/>
    ValueTask<RecordMetadata> SendAsync(
        string topic,
        TKey? key,
        TValue value,
        RecordOptions options = default,
        CancellationToken ct = default
    );

    /// <inheritdoc cref="Transaction{TKey,TValue}.SendTombstoneAsync"/>
    ValueTask<RecordMetadata> SendTombstoneAsync(
        string topic,
        TKey? key,
        RecordOptions options = default,
        CancellationToken ct = default
    );

    /// <inheritdoc cref="Transaction{TKey,TValue}.EnqueueAsync"/>
    ValueTask<Delivery> EnqueueAsync(
        string topic,
        TKey? key,
        TValue value,
        RecordOptions options = default,
        CancellationToken ct = default
    );

    /// <inheritdoc cref="Transaction{TKey,TValue}.As"/>
    IRaftLogTransaction<TOtherKey, TOtherValue> As<TOtherKey, TOtherValue>(
        ISerializer<TOtherKey>? keySerializer = null,
        ISerializer<TOtherValue>? valueSerializer = null
    );

    /// <inheritdoc cref="Transaction{TKey,TValue}.SendOffsetsAsync"/>
    Task SendOffsetsAsync<TConsumedKey, TConsumedValue>(
        ConsumedBatch<TConsumedKey, TConsumedValue> batch,
        CancellationToken ct = default
    );

    /// <inheritdoc cref="Transaction{TKey,TValue}.CommitAsync"/>
    Task CommitAsync(CancellationToken ct = default);

    /// <inheritdoc cref="Transaction{TKey,TValue}.AbortAsync"/>
    Task AbortAsync(CancellationToken ct = default);
}
