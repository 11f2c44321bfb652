namespace RaftLog.Client;

/// <summary>A transactional id in a list.</summary>
public sealed record TransactionListing
{
    /// <summary>The transactional id.</summary>
    public string TransactionalId { get; init; } = "";

    /// <summary>The producer id.</summary>
    public long ProducerId { get; init; }

    /// <summary>The state of the latest transaction, such as <c>Ongoing</c> or <c>CompleteCommit</c>.</summary>
    public string State { get; init; } = "";
}
