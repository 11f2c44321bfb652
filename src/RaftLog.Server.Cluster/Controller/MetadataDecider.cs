using Microsoft.Extensions.Logging;
using RaftLog.Coordination.Metadata;
using RaftLog.Coordination.Metadata.Decisions;
using RaftLog.Primitives;
using RaftLog.Replication;

namespace RaftLog.Server.Cluster.Controller;

/// <summary>Runs controller decisions locally while this broker is the controller. Thread-safe.</summary>
internal sealed class MetadataDecider(
    MetadataState state,
    StateMachineReplica group,
    PayloadPool payloads,
    RandomSource random,
    ILogger logger
)
{
    /// <summary>False on a standalone broker, which has no peers to compare a lineage with.</summary>
    internal required bool KeepsLineage { get; init; }

    /// <summary>
    /// Runs a decision. Completes when the decision's records are committed. A decision without records completes when
    /// the state it read is committed.
    /// </summary>
    /// <exception cref="MetadataUnavailableException">
    /// This broker is not the controller, its disk failed, or the decision threw.
    /// </exception>
    internal Task<TResult> DecideAsync<TResult>(
        Func<MetadataMachine, Decision<TResult>> decide,
        CancellationToken cancellationToken
    )
    {
        var decision = new MetadataDecision<TResult>(
            state.Machine,
            payloads,
            KeepsLineage ? m => LineageDecisions.ExtendOnRaise(m.Image, decide(m), random.NextInt64) : decide,
            logger
        );
        group.Submit(decision);
        return decision.Task.WaitAsync(cancellationToken);
    }

    /// <summary>Runs the decision of a broker's registration, which also extends the lineage.</summary>
    internal Task<MetadataResult> DecideRegistrationAsync(
        Func<MetadataMachine, Decision<MetadataResult>> decide,
        CancellationToken cancellationToken
    ) =>
        DecideAsync(
            KeepsLineage ? m => LineageDecisions.Extend(m.Image, decide(m), random.NextInt64()) : decide,
            cancellationToken
        );
}
