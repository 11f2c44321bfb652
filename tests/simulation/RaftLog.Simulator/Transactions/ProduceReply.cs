using RaftLog.Replication.Writing;

namespace RaftLog.Simulator.Transactions;

/// <summary>Forwards a node's response to a batch or marker, unless the node has crashed meanwhile.</summary>
internal sealed class ProduceReply(Node node, Action<ProduceOutcome> answered) : IProduceObserver
{
    public void Produced(int slot, in ProduceOutcome outcome)
    {
        if (!node.IsDying)
            answered(outcome);
    }

    public bool IsAwaited(int slot) => true;

    public void Paused(int slot, bool isPaused)
    {
        // A simulated producer limits its own in-flight batches.
    }
}
