namespace RaftLog.Server.Observability;

/// <summary>A broker is ready if it is running and passes its required checks.</summary>
internal static class Readiness
{
    /// <summary>Returns the first reason that the broker is not ready, or null.</summary>
    internal static string? ReasonNotReady(this IBrokerHealth health) => ReasonNotReady(health.State, health.Checks());

    /// <inheritdoc cref="ReasonNotReady(IBrokerHealth)"/>
    internal static string? ReasonNotReady(BrokerState state, IEnumerable<HealthCheck> checks) =>
        state == BrokerState.Ready
            ? checks
                .Where(static check => check is { IsRequired: true, IsPassed: false })
                .Select(static check => $"{check.Name}: {check.Detail}")
                .FirstOrDefault()
            : NameOf(state);

    internal static string NameOf(BrokerState state) =>
        state switch
        {
            BrokerState.Starting => "starting",
            BrokerState.Ready => "ready",
            BrokerState.Draining => "draining",
            _ => state.ToString(),
        };
}
