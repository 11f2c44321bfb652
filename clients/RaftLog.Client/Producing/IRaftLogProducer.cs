namespace RaftLog.Client;

/// <summary>The operations of a <see cref="Producer{TKey,TValue}"/>, for mocks and decorators.</summary>
/// <typeparam name="TKey">The type of the keys.</typeparam>
/// <typeparam name="TValue">The type of the values.</typeparam>
public interface IRaftLogProducer<TKey, TValue> : IAsyncDisposable
{
    /// <inheritdoc cref="Producer{TKey,TValue}.SendAsync"/>
    ValueTask<RecordMetadata> SendAsync(
        string topic,
        TKey? key,
        TValue value,
        RecordOptions options = default,
        CancellationToken ct = default
    );

    /// <inheritdoc cref="Producer{TKey,TValue}.SendTombstoneAsync"/>
    ValueTask<RecordMetadata> SendTombstoneAsync(
        string topic,
        TKey? key,
        RecordOptions options = default,
        CancellationToken ct = default
    );

    /// <inheritdoc cref="Producer{TKey,TValue}.EnqueueAsync"/>
    ValueTask<Delivery> EnqueueAsync(
        string topic,
        TKey? key,
        TValue value,
        RecordOptions options = default,
        CancellationToken ct = default
    );

    /// <inheritdoc cref="Producer{TKey,TValue}.FlushAsync"/>
    Task FlushAsync(CancellationToken ct = default);

    /// <inheritdoc cref="Producer{TKey,TValue}.CreateFlushScope" path="/summary"/>
    /// <remarks>A decorator should wrap the inner scope.</remarks>
    IRaftLogProducer<TKey, TValue> CreateFlushScope();

    /// <inheritdoc cref="Producer{TKey,TValue}.InitTransactionsAsync"/>
    Task InitTransactionsAsync(CancellationToken ct = default);

    /// <inheritdoc cref="Producer{TKey,TValue}.BeginTransactionAsync"/>
    ValueTask<IRaftLogTransaction<TKey, TValue>> BeginTransactionAsync(CancellationToken ct = default);
}
