namespace RaftLog.Replication.Writing;

/// <summary>The outcome of one batch, as a task.</summary>
internal sealed class AwaitedProduce()
    : TaskCompletionSource<ProduceOutcome>(TaskCreationOptions.RunContinuationsAsynchronously),
        IProduceObserver
{
    public void Produced(int slot, in ProduceOutcome outcome) => TrySetResult(outcome);

    public bool IsAwaited(int slot) => true;

    public void Paused(int slot, bool isPaused)
    {
        // The caller waits for this batch before it sends another.
    }
}
