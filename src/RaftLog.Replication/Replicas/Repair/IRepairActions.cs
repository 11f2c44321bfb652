using RaftLog.Storage.Log;

namespace RaftLog.Replication.Replicas.Repair;

/// <summary>The actions on the whole replica that a segment repair may decide on. Pump only.</summary>
internal interface IRepairActions
{
    /// <inheritdoc cref="ILogAppender.Roll"/>
    void Roll();

    /// <inheritdoc cref="CorruptionRepair.RequireRefill"/>
    void RequireRefill(LogCorruption corruption);

    /// <summary>Stops the replica, runs <paramref name="commit"/> on an I/O worker, and reopens the replica.</summary>
    /// <param name="commit">Returns false if it has failed.</param>
    /// <param name="completed">Receives that result, on any thread.</param>
    void Reopen(Func<bool> commit, Action<bool>? completed);
}
