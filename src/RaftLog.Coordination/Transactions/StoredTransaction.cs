using System.Collections.Immutable;
using RaftLog.Primitives;
using RaftLog.Records;

namespace RaftLog.Coordination.Transactions;

/// <summary>The persisted state of a transactional id.</summary>
public sealed record StoredTransaction
{
    /// <summary>Sorted by topic and partition, so that equal states serialize identically.</summary>
    internal static ImmutableSortedSet<TopicPartition> NoPartitions { get; } =
        ImmutableSortedSet.Create<TopicPartition>(
            Comparer<TopicPartition>.Create(
                static (a, b) =>
                    string.CompareOrdinal(a.Topic, b.Topic) is var order and not 0
                        ? order
                        : a.Partition.CompareTo(b.Partition)
            )
        );

    /// <summary>
    /// The current producer id and epoch. While the transaction is completing, these are the id and epoch of its
    /// markers.
    /// </summary>
    public required ProducerIdentity Producer { get; init; }

    /// <summary>
    /// The producer id before the last change of <see cref="Producer"/>, kept while the producer may be unaware of the
    /// change. The value is cleared once the producer uses its new identity, or when a new producer instance has fenced
    /// the old one.
    /// </summary>
    public long PreviousProducerId { get; init; } = ProducerIdentity.NoId;

    /// <summary>
    /// The new producer id after epoch exhaustion. Set while the final markers of the old id are being written.
    /// </summary>
    public long NextProducerId { get; init; } = ProducerIdentity.NoId;

    /// <summary>The transaction timeout.</summary>
    public required int TimeoutMs { get; init; }

    /// <summary>The state of the latest transaction.</summary>
    public TransactionStatus Status { get; init; }

    /// <summary>The partitions added to the transaction; empty once it is complete.</summary>
    public ImmutableSortedSet<TopicPartition> Partitions { get; init; } = NoPartitions;

    /// <summary>
    /// A checksum of the branches that <see cref="Partitions"/> had when they were added; 0 if none had branched.
    /// </summary>
    public long BranchChecksum { get; init; }

    /// <summary>The <see cref="TransactionMachine.Branch"/> on which the producer got its id.</summary>
    public Guid CoordinatorBranch { get; init; }

    /// <summary>The start time of the latest transaction, in Unix ms; -1 before the first.</summary>
    public long StartedMs { get; init; } = -1;

    /// <summary>The time of the last update, in Unix ms.</summary>
    public long UpdatedMs { get; init; }

    /// <summary>
    /// True if ending the last transaction raised the producer epoch above the epoch of the transaction's batches. This
    /// happens under protocol v2 (KIP-890), and when the coordinator fences the producer.
    /// </summary>
    public bool BumpedEpoch { get; init; }

    /// <summary>True from the commit or abort decision until all markers are written.</summary>
    public bool IsCompleting => Status is TransactionStatus.PrepareCommit or TransactionStatus.PrepareAbort;

    /// <summary>True while the transaction may block <c>read_committed</c> consumers of some partition.</summary>
    public bool IsOpen => IsCompleting || Status == TransactionStatus.Ongoing;

    internal bool IsCommitted => Status is TransactionStatus.PrepareCommit or TransactionStatus.CompleteCommit;

    internal bool IsAborted => Status is TransactionStatus.PrepareAbort or TransactionStatus.CompleteAbort;

    /// <summary>The producer id and epoch for the next transaction.</summary>
    internal ProducerIdentity Owner => NextProducerId == ProducerIdentity.NoId ? Producer : new(NextProducerId, 0);

    /// <summary>Returns the marker of a transaction that is completing.</summary>
    internal TransactionMarker MarkerOf(Term coordinatorEpoch) =>
        new(
            IsCommitted ? ControlRecordType.Commit : ControlRecordType.Abort,
            Producer.Id,
            Producer.Epoch,
            coordinatorEpoch.Value,
            UpdatedMs
        );

    internal bool IsOwnedBy(ProducerIdentity producer) =>
        producer == Owner && producer.Epoch <= ProducerIdentity.EpochMax;

    /// <summary>
    /// True if the current producer is using its previous id and epoch, because a response was lost or its transaction
    /// timed out (KIP-360).
    /// </summary>
    internal bool WasOwnedBy(ProducerIdentity producer) =>
        producer.Id != ProducerIdentity.NoId
        && producer.Id == PreviousProducerId
        && producer.Epoch == (producer.Id == Producer.Id ? Producer.Epoch - 1 : ProducerIdentity.EpochMax);
}
