namespace RaftLog.Client;

/// <summary>The calls of <see cref="Consumer{TKey,TValue}"/>, for mocks and decorators.</summary>
/// <typeparam name="TKey">The type of the keys.</typeparam>
/// <typeparam name="TValue">The type of the values.</typeparam>
public interface IRaftLogConsumer<TKey, TValue> : IAsyncDisposable
{
    /// <inheritdoc cref="Consumer{TKey,TValue}.Partitions"/>
    IReadOnlyCollection<TopicPartition> Partitions { get; }

    /// <inheritdoc cref="Consumer{TKey,TValue}.ReadAsync"/>
    IAsyncEnumerable<ConsumedRecord<TKey, TValue>> ReadAsync(CancellationToken ct = default);

    /// <inheritdoc cref="Consumer{TKey,TValue}.ReadBatchesAsync"/>
    IAsyncEnumerable<ConsumedBatch<TKey, TValue>> ReadBatchesAsync(CancellationToken ct = default);

    /// <inheritdoc cref="Consumer{TKey,TValue}.CollectBatchesAsync"/>
    IAsyncEnumerable<IReadOnlyList<ConsumedRecord<TKey, TValue>>> CollectBatchesAsync(
        BatchOptions? options = null,
        CancellationToken ct = default
    );

    /// <inheritdoc cref="Consumer{TKey,TValue}.RunAsync"/>
    Task RunAsync(
        Func<ConsumedRecord<TKey, TValue>, CancellationToken, ValueTask> handler,
        ProcessingOptions? options = null,
        CancellationToken ct = default
    );

    /// <inheritdoc cref="Consumer{TKey,TValue}.RunBatchesAsync"/>
    Task RunBatchesAsync(
        Func<IReadOnlyList<ConsumedRecord<TKey, TValue>>, CancellationToken, ValueTask> handler,
        BatchOptions? options = null,
        CancellationToken ct = default
    );

    /// <inheritdoc cref="Consumer{TKey,TValue}.Acknowledge"/>
    void Acknowledge(in ConsumedRecord<TKey, TValue> record);

    /// <inheritdoc cref="Consumer{TKey,TValue}.CommitAsync"/>
    Task CommitAsync(CancellationToken ct = default);

    /// <inheritdoc cref="Consumer{TKey,TValue}.CommitThroughAsync"/>
    Task CommitThroughAsync(ConsumedRecord<TKey, TValue> record, CancellationToken ct = default);

    /// <inheritdoc cref="Consumer{TKey,TValue}.CommitRecordsAsync"/>
    Task<IReadOnlyList<TopicPartition>> CommitRecordsAsync(
        IEnumerable<ConsumedRecord<TKey, TValue>> records,
        CancellationToken ct = default
    );

    /// <inheritdoc cref="Consumer{TKey,TValue}.CommitOffsetsAsync"/>
    Task<IReadOnlyList<TopicPartition>> CommitOffsetsAsync(
        IReadOnlyDictionary<TopicPartition, long> offsets,
        CancellationToken ct = default
    );

    /// <inheritdoc cref="Consumer{TKey,TValue}.GetPosition"/>
    long? GetPosition(TopicPartition partition);

    /// <inheritdoc cref="Consumer{TKey,TValue}.GetLagAsync"/>
    Task<IReadOnlyDictionary<TopicPartition, PartitionLag>> GetLagAsync(CancellationToken ct = default);

    /// <inheritdoc cref="Consumer{TKey,TValue}.SeekAsync"/>
    Task SeekAsync(string topic, Position position, CancellationToken ct = default);

    /// <inheritdoc cref="Consumer{TKey,TValue}.SeekPartitionAsync"/>
    Task SeekPartitionAsync(TopicPartition partition, Position position, CancellationToken ct = default);

    /// <inheritdoc cref="Consumer{TKey,TValue}.Pause"/>
    void Pause(IEnumerable<TopicPartition> partitions);

    /// <inheritdoc cref="Consumer{TKey,TValue}.Resume"/>
    void Resume(IEnumerable<TopicPartition> partitions);
}
