using Microsoft.Extensions.Logging;
using RaftLog.Coordination.Metadata;
using RaftLog.Primitives;
using RaftLog.Replication;

namespace RaftLog.Server.Cluster.Controller;

/// <summary>Runs controller decisions locally while this broker is the controller. Thread-safe.</summary>
internal sealed class MetadataDecider(
    MetadataState state,
    StateMachineReplica group,
    PayloadPool payloads,
    ILogger logger
)
{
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
        var decision = new MetadataDecision<TResult>(state.Machine, payloads, decide, logger);
        group.Submit(decision);
        return decision.Task.WaitAsync(cancellationToken);
    }
}
