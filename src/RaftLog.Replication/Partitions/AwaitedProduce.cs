namespace RaftLog.Replication.Partitions;

/// <summary>The outcome of one batch, as a task.</summary>
internal sealed class AwaitedProduce()
    : TaskCompletionSource<ProduceOutcome>(TaskCreationOptions.RunContinuationsAsynchronously),
        IProduceObserver
{
    public void Produced(int slot, in ProduceOutcome outcome) => TrySetResult(outcome);
}
