namespace RaftLog.Replication.Replicas.Repair;

/// <summary>A step of a repair on the pump. It also runs while the replica is closed for corruption.</summary>
/// <param name="step">The step.</param>
/// <param name="abandoned">Runs instead if the replica has stopped for another reason.</param>
internal sealed class RepairOperation(Action step, Action? abandoned = null) : ReplicaOperation
{
    internal override void Execute(RaftReplica replica) => step();

    internal override void Abandon(RaftReplica replica) =>
        (replica.Corruption.IsClosedForRepair ? step : abandoned)?.Invoke();
}
