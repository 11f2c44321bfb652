using RaftLog.Primitives;
using RaftLog.Protocol;

namespace RaftLog.Coordination.Transactions;

/// <summary>What a producer asks of its coordinator. The answer is a <see cref="TransactionAnswer"/>.</summary>
/// <param name="TransactionalId">Its name, which outlives it.</param>
/// <param name="Producer">Who it believes it is.</param>
public abstract record TransactionRequest(string TransactionalId, ProducerIdentity Producer)
{
    /// <summary>A producer id that is used nowhere, for the case that the decision needs one. Without it the producer is told to ask again then.</summary>
    public long SpareProducerId { get; init; } = ProducerIdentity.NoId;
}

/// <summary>A producer starts (as <see cref="ProducerIdentity.None"/>), or wants a new epoch after an error (KIP-360).</summary>
public sealed record InitProducer(string TransactionalId, ProducerIdentity Producer, int TimeoutMs) : TransactionRequest(TransactionalId, Producer);

/// <summary>Partitions join the transaction, which begins with the first. Without <c>Adds</c> it only asks whether they all have (KIP-890).</summary>
public sealed record JoinTransaction(string TransactionalId, ProducerIdentity Producer, IReadOnlyList<TopicPartition> Partitions, bool Adds)
    : TransactionRequest(TransactionalId, Producer);

/// <summary>A producer commits or aborts. By protocol v2 it gets a new epoch for its next transaction (KIP-890).</summary>
public sealed record EndTransaction(string TransactionalId, ProducerIdentity Producer, bool Commits, bool IsProtocolV2)
    : TransactionRequest(TransactionalId, Producer);

/// <summary>How a <see cref="TransactionRequest"/> ended, and the identity that the producer goes on with; none after an error.</summary>
public sealed record TransactionAnswer(ErrorCode Error, ProducerIdentity Producer)
{
    /// <summary>An answer with an error.</summary>
    public static TransactionAnswer Refused(ErrorCode error) => new(error, ProducerIdentity.None);
}
