using Microsoft.Extensions.Logging;
using RaftLog.Coordination.Metadata.Decisions;
using RaftLog.Primitives;
using RaftLog.Replication;
using RaftLog.Server.Cluster.Network;

namespace RaftLog.Server.Cluster.Controller;

/// <summary>
/// Grants the <see cref="RestartLease"/> on the controller, and ends it when it expires. The metadata holds no time: a
/// new controller gives the holder the full duration again, so no two clocks are compared.
/// </summary>
internal sealed class RestartLeaseKeeper(
    MetadataState state,
    StateMachineReplica group,
    MetadataDecider decider,
    TimeSpan duration,
    TimeProvider time,
    ILogger logger
)
{
    private volatile Renewal _renewal = new(Term.Zero, 0);

    internal void Register(PeerCallDispatcher dispatcher) =>
        dispatcher.RegisterController(PeerCallKind.AcquireRestartLease, async (from, _, token) =>
        {
            var result = await decider.DecideAsync(
                machine =>
                {
                    var decision = RestartLease.Grant(machine.Image, from.Node);
                    if (decision.Result.Succeeded)
                        Renew();
                    return decision;
                },
                token
            );
            if (result.Succeeded)
                ControllerLog.RestartLeaseGranted(logger, from.Node.Value);
            return ResultCodec.Encode(result);
        });

    /// <exception cref="MetadataUnavailableException">This broker is not the controller.</exception>
    internal async Task EndIfExpiredAsync(CancellationToken cancellationToken)
    {
        if (state.Committed.RestartLeaseHolder.IsNone || !IsExpired())
            return;

        // Decisions run one at a time, so no renewal comes between this check and the record.
        var holder = await decider.DecideAsync(
            machine => IsExpired() ? RestartLease.End(machine.Image) : new([], NodeId.None),
            cancellationToken
        );
        if (!holder.IsNone)
            ControllerLog.RestartLeaseExpired(logger, holder.Value, (int)duration.TotalSeconds);
    }

    private void Renew() => _renewal = new(group.Status.Term, time.GetTimestamp());

    private bool IsExpired()
    {
        if (_renewal.Term != group.Status.Term)
            Renew();
        return time.GetElapsedTime(_renewal.At) >= duration;
    }

    private sealed record Renewal(Term Term, long At);
}
