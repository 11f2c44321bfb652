using Microsoft.Extensions.Diagnostics.HealthChecks;
using RaftLog.Server.Observability;

namespace RaftLog.Broker.Hosting;

/// <summary>Reports the broker's own health checks, like its <c>/readyz</c> endpoint.</summary>
internal sealed class BrokerHealthCheck(RaftLogBroker broker) : IHealthCheck
{
    public Task<HealthCheckResult> CheckHealthAsync(
        HealthCheckContext context,
        CancellationToken cancellationToken = default
    ) => Task.FromResult(Evaluate(context.Registration.FailureStatus));

    private HealthCheckResult Evaluate(HealthStatus failure)
    {
        if (broker.Server is not { } server)
            return new HealthCheckResult(failure, "The broker has not started yet.");
        // InnerException is not null: the task has faulted.
        if (server.Completion.IsFaulted)
            return new HealthCheckResult(
                failure,
                $"The broker has failed: {server.Completion.Exception.InnerException!.Message}"
            );
        if (server.Completion.IsCompleted || server.Health.State != BrokerState.Ready)
            return new HealthCheckResult(failure, "The broker is stopping.");
        HealthCheck[] failed = [.. server.Health.Checks().Where(static c => !c.IsPassed)];
        if (failed.Length == 0)
            return HealthCheckResult.Healthy($"The broker serves clients at {broker.BootstrapServers}.");
        var status = Array.Exists(failed, static c => c.IsRequired) ? failure : HealthStatus.Degraded;
        return new HealthCheckResult(status, string.Join('\n', failed.Select(static c => $"{c.Name}: {c.Detail}")));
    }
}
