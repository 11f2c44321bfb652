using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace RaftLog.Client.Hosting.Health;

/// <summary>Checks that a broker responds and that no handler is stuck.</summary>
internal sealed class ClusterHealthCheck(RaftLogClient client, IEnumerable<HandlerStatus> handlers, bool needsBrokers)
    : IHealthCheck
{
    public async Task<HealthCheckResult> CheckHealthAsync(
        HealthCheckContext context,
        CancellationToken cancellationToken = default
    )
    {
        try
        {
            await client.ConnectAsync(cancellationToken).ConfigureAwait(false);
        }
        catch (RaftLogException e)
        {
            return new HealthCheckResult(
                needsBrokers ? context.Registration.FailureStatus : HealthStatus.Degraded,
                e.Message
            );
        }

        string[] failures = [.. handlers.Select(static h => h.Describe()).OfType<string>()];
        string[] warnings = [.. handlers.SelectMany(static h => h.DescribeWarnings()).Distinct()];
        string[] advice = [.. handlers.SelectMany(static h => h.DescribeAdvice())];
        if (failures.Length + warnings.Length == 0)
            return HealthCheckResult.Healthy(
                string.Join('\n', [$"Cluster {client.ClusterId} is reachable.", .. advice])
            );

        // The warnings do not stop other records, so report only Degraded.
        var status = failures.Length > 0 ? context.Registration.FailureStatus : HealthStatus.Degraded;
        return new HealthCheckResult(status, string.Join('\n', [.. failures, .. warnings, .. advice]));
    }
}
