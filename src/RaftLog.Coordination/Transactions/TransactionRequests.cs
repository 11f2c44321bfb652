using RaftLog.Primitives;
using RaftLog.Protocol;

namespace RaftLog.Coordination.Transactions;

/// <summary>
/// A producer's request to its transaction coordinator. The response is a <see cref="TransactionResponse"/>.
/// </summary>
/// <param name="TransactionalId">The transactional id.</param>
/// <param name="Producer">The producer id and epoch in the request.</param>
public closed record TransactionRequest(string TransactionalId, ProducerIdentity Producer)
{
    /// <summary>
    /// An unused producer id, in case the decision needs one. If one is needed and missing, the producer gets a
    /// retriable error.
    /// </summary>
    public long SpareProducerId { get; init; } = ProducerIdentity.NoId;
}

/// <summary>
/// InitProducerId: a producer starts (as <see cref="ProducerIdentity.None"/>), or requests an epoch bump after an error
/// (KIP-360).
/// </summary>
public sealed record InitProducer(string TransactionalId, ProducerIdentity Producer, int TimeoutMs)
    : TransactionRequest(TransactionalId, Producer);

/// <summary>
/// Adds partitions to the transaction, starting it if necessary. If <c>Adds</c> is false, only verifies that all have
/// been added (KIP-890).
/// </summary>
public sealed record JoinTransaction(
    string TransactionalId,
    ProducerIdentity Producer,
    IReadOnlyList<TopicPartition> Partitions,
    bool Adds
) : TransactionRequest(TransactionalId, Producer);

/// <summary>
/// EndTxn: commits or aborts. Under protocol v2 the producer gets a new epoch for its next transaction (KIP-890).
/// </summary>
public sealed record EndTransaction(string TransactionalId, ProducerIdentity Producer, bool Commits, bool IsProtocolV2)
    : TransactionRequest(TransactionalId, Producer);

/// <summary>
/// The result of a <see cref="TransactionRequest"/>, with the producer id and epoch to use next; none on error.
/// </summary>
public sealed record TransactionResponse(ErrorCode Error, ProducerIdentity Producer)
{
    /// <summary>Creates an error response.</summary>
    public static TransactionResponse Rejected(ErrorCode error) => new(error, ProducerIdentity.None);
}
