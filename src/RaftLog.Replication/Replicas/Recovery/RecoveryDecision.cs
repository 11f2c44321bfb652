namespace RaftLog.Replication.Replicas.Recovery;

/// <summary>A row of the <see cref="RecoveryTable"/>.</summary>
/// <param name="Step">The next step. The other values apply if it is the last.</param>
/// <param name="IsSuspect">See <see cref="Raft.RestoredState.IsSuspect"/>.</param>
/// <param name="IsRefilling">See <see cref="Raft.RestoredState.IsRefilling"/>.</param>
/// <param name="HasMissedConfiguration">See <see cref="Raft.RestoredState.MissedConfiguration"/>.</param>
internal readonly record struct RecoveryDecision(
    RecoveryStep Step,
    bool IsSuspect,
    bool IsRefilling,
    bool HasMissedConfiguration
)
{
    /// <inheritdoc cref="RecoveredReplica.AwaitsRepair"/>
    internal bool AwaitsRepair { get; init; }

    /// <inheritdoc cref="RecoveredReplica.IsElectable"/>
    internal bool IsElectable { get; init; }

    internal bool IsFinal => Step >= RecoveryStep.Use;
}
