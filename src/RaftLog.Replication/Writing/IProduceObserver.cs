namespace RaftLog.Replication.Writing;

/// <summary>Receives the outcomes of produced batches. The slot identifies each batch within a request.</summary>
public interface IProduceObserver
{
    /// <summary>
    /// Called once per batch, on the completing thread and outside the group's pump. Must not block, because that would
    /// stall the group.
    /// </summary>
    void Produced(int slot, in ProduceOutcome outcome);

    /// <summary>
    /// Returns false if the request was abandoned; the batch is then dropped unless already appended. Must be
    /// thread-safe.
    /// </summary>
    bool IsAwaited(int slot);

    /// <summary>
    /// Signals backpressure: the producer must send no more batches while this batch is paused. The pause ends before
    /// <see cref="Produced"/> is called. Runs on the group's pump, so it must not block or call the partition.
    /// </summary>
    void Paused(int slot, bool isPaused);
}
