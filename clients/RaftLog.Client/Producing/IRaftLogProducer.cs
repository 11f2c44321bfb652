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
    /// <remarks>
    /// A decorator should call the inner producer from a method that is not <c>async</c>. An async method keeps the
    /// producer from identifying the caller. A failed record may then be reported only to another caller's concurrent
    /// flush. See <see cref="Producer{TKey,TValue}.FlushAsync"/>.
    /// </remarks>
    ValueTask<Delivery> EnqueueAsync(
        string topic,
        TKey? key,
        TValue value,
        RecordOptions options = default,
        CancellationToken ct = default
    );

    /// <inheritdoc cref="Producer{TKey,TValue}.FlushAsync"/>
    Task FlushAsync(CancellationToken ct = default);

    /// <inheritdoc cref="Producer{TKey,TValue}.InitTransactionsAsync"/>
    Task InitTransactionsAsync(CancellationToken ct = default);

    /// <inheritdoc cref="Producer{TKey,TValue}.BeginTransactionAsync"/>
    ValueTask<IRaftLogTransaction<TKey, TValue>> BeginTransactionAsync(CancellationToken ct = default);
}
