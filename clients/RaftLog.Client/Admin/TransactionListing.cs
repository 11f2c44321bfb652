namespace RaftLog.Client;

/// <summary>A transactional id in a list.</summary>
public sealed record TransactionListing
{
    /// <summary>The id.</summary>
    public string TransactionalId { get; init; } = "";

    /// <summary>The number by which partitions know its producer.</summary>
    public long ProducerId { get; init; }

    /// <summary>Kafka's name of the state of its last transaction, such as <c>Ongoing</c> or <c>CompleteCommit</c>.</summary>
    public string State { get; init; } = "";
}
