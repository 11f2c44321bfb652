namespace RaftLog.Client;

/// <summary>The latest transaction of a transactional id, as reported by its coordinator.</summary>
public sealed record TransactionDescription
{
    /// <inheritdoc cref="TransactionListing.TransactionalId"/>
    public string TransactionalId { get; init; } = "";

    /// <inheritdoc cref="TransactionListing.ProducerId"/>
    public long ProducerId { get; init; }

    /// <summary>The current producer epoch. Producers with a lower epoch are fenced.</summary>
    public int ProducerEpoch { get; init; }

    /// <inheritdoc cref="TransactionListing.State"/>
    public string State { get; init; } = "";

    /// <summary>The transaction's start time; null if no transaction has started yet.</summary>
    public DateTimeOffset? StartedAt { get; init; }

    /// <summary>The time from the start after which the coordinator aborts the transaction.</summary>
    public TimeSpan Timeout { get; init; }

    /// <summary>The partitions in which the transaction is still open.</summary>
    public IReadOnlyList<TopicPartition> Partitions { get; init; } = [];
}
