using RaftLog.Coordination;
using RaftLog.Coordination.ConsumerGroups;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Replication.Writing;

namespace RaftLog.Server.CoordinatorRuntime.Groups;

/// <summary>A TxnOffsetCommit request, with its response callback.</summary>
internal abstract class TransactionalCommit(string transactionalId, long producerId, short producerEpoch)
    : ShardCall,
        ITransactionWriter
{
    public string TransactionalId => transactionalId;

    public long ProducerId => producerId;

    public short ProducerEpoch => producerEpoch;

    internal abstract OffsetCommitRequest Offsets { get; }

    public void Rejected(ProduceStatus status)
    {
        if (status == ProduceStatus.InvalidProducerEpoch)
            Fail(ErrorCode.InvalidProducerEpoch);
        else if (status == ProduceStatus.InvalidTransactionState)
            Fail(ErrorCode.InvalidTxnState);
    }

    /// <summary>
    /// Verifies with the transaction coordinator that it will send a marker to the group's partition. Neither blocks
    /// nor throws.
    /// </summary>
    internal abstract Task<ErrorCode> VerifyAsync(TopicPartition partition);

    /// <summary>Passes the request to the state machine. Runs in the shard's drain loop.</summary>
    internal abstract GroupDecision Decide(GroupMachine machine, in DecisionTime now);

    internal sealed override void Serve(HostedMachine machine, in DecisionTime now) =>
        ((HostedGroups)machine).Admit(this, now);
}
