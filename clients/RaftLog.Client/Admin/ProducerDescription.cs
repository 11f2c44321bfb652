namespace RaftLog.Client;

/// <summary>A producer, as one partition remembers it.</summary>
public sealed record ProducerDescription
{
    /// <summary>The number that the cluster gave it. <see cref="TransactionListing"/> has it, too.</summary>
    public long ProducerId { get; init; }

    /// <summary>The latest epoch that the partition has seen.</summary>
    public int ProducerEpoch { get; init; }

    /// <summary>The epoch of the coordinator that last ended a transaction of it here; -1 when none has.</summary>
    public int CoordinatorEpoch { get; init; }

    /// <summary>The number of its last record in that epoch; -1 when there is none.</summary>
    public int LastSequence { get; init; }

    /// <summary>The time of what it wrote last; null when the partition does not know.</summary>
    public DateTimeOffset? LastTimestamp { get; init; }

    /// <summary>Where its open transaction begins, and readers of committed records wait; null when it has none here.</summary>
    public long? TransactionStartOffset { get; init; }
}
