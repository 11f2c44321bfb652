namespace RaftLog.Client;

/// <summary>A producer's state in one partition.</summary>
public sealed record ProducerDescription
{
    /// <summary>The producer id, which also appears in <see cref="TransactionListing"/>.</summary>
    public long ProducerId { get; init; }

    /// <summary>The latest epoch that the partition has seen.</summary>
    public int ProducerEpoch { get; init; }

    /// <summary>
    /// The coordinator epoch of the producer's last transaction marker in this partition, or -1 if there is none.
    /// </summary>
    public int CoordinatorEpoch { get; init; }

    /// <summary>The last sequence number in the current producer epoch, or -1 if there is none.</summary>
    public int LastSequence { get; init; }

    /// <summary>The timestamp of the producer's last write; null if unknown.</summary>
    public DateTimeOffset? LastTimestamp { get; init; }

    /// <summary>
    /// The first offset of the producer's open transaction, where <c>read_committed</c> consumers stop; null if none is
    /// open here.
    /// </summary>
    public long? TransactionStartOffset { get; init; }
}
