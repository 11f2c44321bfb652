using System.Collections.Immutable;
using RaftLog.Primitives;

namespace RaftLog.Coordination.Transactions;

/// <summary>All that is durable of a transactional id.</summary>
public sealed record StoredTransaction
{
    /// <summary>Ordered by topic and number, so that the same state has the same bytes.</summary>
    internal static ImmutableSortedSet<TopicPartition> NoPartitions { get; } = ImmutableSortedSet.Create<TopicPartition>(Comparer<TopicPartition>.Create(
        static (a, b) => string.CompareOrdinal(a.Topic, b.Topic) is var order and not 0 ? order : a.Partition.CompareTo(b.Partition)));

    /// <summary>Who owns the id; while markers are written, what they carry.</summary>
    public required ProducerIdentity Producer { get; init; }

    /// <summary>
    /// The producer id of the identity before <see cref="Producer"/>, as long as the owner may not know that it has a new one. None once it has
    /// used that, and when the identity before belongs to a producer that was replaced.
    /// </summary>
    public long PreviousProducerId { get; init; } = ProducerIdentity.NoId;

    /// <summary>The id that the owner goes on with, while the markers of the last epoch of its old id are written.</summary>
    public long NextProducerId { get; init; } = ProducerIdentity.NoId;

    /// <summary>How long a transaction may be ongoing.</summary>
    public required int TimeoutMs { get; init; }

    /// <summary>Where the latest transaction stands.</summary>
    public TransactionStatus Status { get; init; }

    /// <summary>Those that have joined; none once it is complete.</summary>
    public ImmutableSortedSet<TopicPartition> Partitions { get; init; } = NoPartitions;

    /// <summary>When the latest transaction began, in ms since 1970; -1 before the first.</summary>
    public long StartedMs { get; init; } = -1;

    /// <summary>When this was decided, in ms since 1970.</summary>
    public long UpdatedMs { get; init; }

    /// <summary>Whether the last end raised the epoch above that of the transaction's batches: by protocol v2 (KIP-890), or to fence the producer.</summary>
    public bool RaisedEpoch { get; init; }

    /// <summary>True between the decision and the last marker.</summary>
    public bool IsCompleting => Status is TransactionStatus.PrepareCommit or TransactionStatus.PrepareAbort;

    /// <summary>True while readers of some partition may wait for it.</summary>
    public bool IsOpen => IsCompleting || Status == TransactionStatus.Ongoing;

    internal bool IsCommitted => Status is TransactionStatus.PrepareCommit or TransactionStatus.CompleteCommit;

    internal bool IsAborted => Status is TransactionStatus.PrepareAbort or TransactionStatus.CompleteAbort;

    /// <summary>The identity of the next transaction.</summary>
    internal ProducerIdentity Owner => NextProducerId == ProducerIdentity.NoId ? Producer : new(NextProducerId, 0);

    internal bool IsOwnedBy(ProducerIdentity producer) => producer == Owner && producer.Epoch <= ProducerIdentity.EpochMax;

    /// <summary>True for the owner when it is one identity behind: an answer was lost, or its transaction timed out (KIP-360).</summary>
    internal bool WasOwnedBy(ProducerIdentity producer) =>
        producer.Id != ProducerIdentity.NoId
        && producer.Id == PreviousProducerId
        && producer.Epoch == (producer.Id == Producer.Id ? Producer.Epoch - 1 : ProducerIdentity.EpochMax);
}
