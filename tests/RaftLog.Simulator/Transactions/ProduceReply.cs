using RaftLog.Replication.Partitions;

namespace RaftLog.Simulator.Transactions;

/// <summary>Forwards a node's response to a batch or marker, unless the node has crashed meanwhile.</summary>
internal sealed class ProduceReply(Node node, Action<ProduceOutcome> answered) : IProduceObserver
{
    public void Produced(int slot, in ProduceOutcome outcome)
    {
        if (!node.IsDying)
            answered(outcome);
    }
}
