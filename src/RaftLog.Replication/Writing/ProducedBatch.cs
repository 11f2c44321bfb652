using RaftLog.Primitives;

namespace RaftLog.Replication.Writing;

/// <summary>
/// A validated record batch to append to a partition. <c>Partition.Produce</c> takes ownership of one
/// <see cref="Payload"/> reference, regardless of the outcome.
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

    /// <summary>
    /// The first record's sequence number; -1 without a producer id, or if a coordinator writes on a producer's behalf.
    /// </summary>
    public required int BaseSequence { get; init; }

    /// <summary>
    /// True if the records are stamped with their append time (<c>message.timestamp.type=LogAppendTime</c>), which does
    /// not decrease under small clock corrections.
    /// </summary>
    public bool UsesLogAppendTime { get; init; }

    /// <summary>
    /// The only term in which the batch may be appended, for callers that decided on the write as that term's leader.
    /// In any other term the result is <see cref="ProduceStatus.NotLeader"/>. Null for client batches.
    /// </summary>
    public Term? OnlyInTerm { get; init; }

    /// <summary>True for a share group's dead letters, which are accepted for longer while the disk fills up.</summary>
    public bool HasDeadLetters { get; init; }

    /// <summary>True if the batch header has the transactional flag.</summary>
    public bool IsTransactional { get; init; }

    /// <summary>
    /// Verifies the transaction if this is its first batch in the partition; null skips verification.
    /// </summary>
    public ITransactionVerifier? Verifier { get; init; }

    /// <summary>The marker of a control batch; null for a data batch.</summary>
    internal MarkerRequest? Marker { get; init; }
}
