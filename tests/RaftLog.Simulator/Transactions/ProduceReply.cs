using RaftLog.Replication.Partitions;

namespace RaftLog.Simulator.Transactions;

/// <summary>Hands on what a node answers to a batch or a marker, unless its power has gone meanwhile.</summary>
internal sealed class ProduceReply(Node node, Action<ProduceOutcome> answered) : IProduceObserver
{
    public void Produced(int slot, in ProduceOutcome outcome)
    {
        if (!node.IsDying)
            answered(outcome);
    }
}
