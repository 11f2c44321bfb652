using RaftLog.Storage.Node;

namespace RaftLog.Replication.Replicas.Repair;

/// <summary>
/// Runs the steps of a repair on the pump. Unlike other operations, they also run while the replica is closed for
/// repair. Thread-safe.
/// </summary>
internal sealed class RepairScheduler(ReplicaPump pump, ClosedLog closed, TimeProvider time, IIoScheduler io)
{
    internal TimeProvider Time => time;

    /// <param name="abandoned">Runs instead if the replica has stopped for another reason.</param>
    internal void Post(Action step, Action? abandoned = null) =>
        pump.Post(step, () => (closed.IsClosedForRepair ? step : abandoned)?.Invoke());

    /// <summary>Posts a step after a delay. The caller disposes the timer.</summary>
    internal ITimer PostAfter(TimeSpan delay, Action step) =>
        time.CreateTimer(_ => Post(step), null, delay, Timeout.InfiniteTimeSpan);

    /// <summary>Starts blocking work. Returns false if the I/O queue is full.</summary>
    internal bool TryRunOnIo(Action work) => io.TryRun(new DelegateIoJob(work));
}
