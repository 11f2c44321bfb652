using RaftLog.Primitives;

namespace RaftLog.Replication.Partitions;

/// <summary>
/// A validated record batch on its way into a partition. <see cref="Payload"/> carries one reference, which
/// <see cref="Partition.Produce"/> takes over whatever the outcome.
/// </summary>
public readonly record struct ProducedBatch
{
    /// <summary>The whole batch v2; base offset, leader epoch and append time are stamped in place.</summary>
    public required Payload Payload { get; init; }

    /// <summary>Last offset delta + 1.</summary>
    public required int RecordSpan { get; init; }

    /// <summary>The producer's id, or -1 when it is not idempotent.</summary>
    public required long ProducerId { get; init; }

    /// <summary>The producer's epoch; -1 without an id.</summary>
    public required short ProducerEpoch { get; init; }

    /// <summary>The sequence number of its first record; -1 without an id, and for what a coordinator writes in a producer's name.</summary>
    public required int BaseSequence { get; init; }

    /// <summary>
    /// Whether its records get the time of their append (<c>message.timestamp.type=LogAppendTime</c>), which is never earlier than that of what
    /// lies before them.
    /// </summary>
    public bool TakesAppendTime { get; init; }

    /// <summary>
    /// The only term the batch may be appended in, for those whose decision to write it was made as that term's leader: in any other it is
    /// <see cref="ProduceStatus.NotLeader"/>. Null for batches of clients.
    /// </summary>
    public Term? OnlyInTerm { get; init; }

    /// <summary>True when its header says that it belongs to a transaction.</summary>
    public bool IsTransactional { get; init; }

    /// <summary>Who is asked if it is the first of its transaction in the partition; null to append it unverified.</summary>
    public ITransactionVerifier? Verifier { get; init; }

    /// <summary>What a control batch says; null for records.</summary>
    internal MarkerRequest? Marker { get; init; }
}
