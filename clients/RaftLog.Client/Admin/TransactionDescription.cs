namespace RaftLog.Client;

/// <summary>The last transaction of a transactional id, as its coordinator knows it.</summary>
public sealed record TransactionDescription
{
    /// <inheritdoc cref="TransactionListing.TransactionalId"/>
    public string TransactionalId { get; init; } = "";

    /// <inheritdoc cref="TransactionListing.ProducerId"/>
    public long ProducerId { get; init; }

    /// <summary>Producers with a lower one are fenced.</summary>
    public int ProducerEpoch { get; init; }

    /// <inheritdoc cref="TransactionListing.State"/>
    public string State { get; init; } = "";

    /// <summary>When it began; null when there was none yet.</summary>
    public DateTimeOffset? StartedAt { get; init; }

    /// <summary>How long after that the cluster aborts it.</summary>
    public TimeSpan Timeout { get; init; }

    /// <summary>The partitions in which it has not ended.</summary>
    public IReadOnlyList<TopicPartition> Partitions { get; init; } = [];
}
