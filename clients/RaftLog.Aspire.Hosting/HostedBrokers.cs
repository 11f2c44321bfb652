using Aspire.Hosting.ApplicationModel;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using RaftLog.Client;
using RaftLog.Testing;

namespace RaftLog.Aspire.Hosting;

/// <summary>
/// Runs a resource's brokers: starts them when Aspire initializes the resource, publishes their state and logs, and
/// stops them with the app host.
/// </summary>
internal sealed class HostedBrokers(RaftLogResource resource) : IHostedService
{
    private IAsyncDisposable? _running;
    private volatile string? _servers;

    internal async Task StartAsync(InitializeResourceEvent started, CancellationToken ct)
    {
        try
        {
            // Waits for the resource's WaitFor dependencies.
            await started
                .Eventing.PublishAsync(new BeforeResourceStartedEvent(resource, started.Services), ct)
                .ConfigureAwait(false);
            await started
                .Notifications.PublishUpdateAsync(resource, static s => s with { State = KnownResourceStates.Starting })
                .ConfigureAwait(false);
            var (servers, registry) = await RunAsync(
                    new EmbeddedBrokerOptions
                    {
                        DataDirectory = resource.DataFolder,
                        LoggerFactory = new ResourceLog(started.Logger),
                    },
                    ct
                )
                .ConfigureAwait(false);
            _servers = servers;
            resource.Servers.Known.SetResult(servers);
            resource.Registry.Known.SetResult(registry);
            await started
                .Eventing.PublishAsync(new ConnectionStringAvailableEvent(resource, started.Services), ct)
                .ConfigureAwait(false);
            await started
                .Notifications.PublishUpdateAsync(resource, s =>
                    s with
                    {
                        State = KnownResourceStates.Running,
                        StartTimeStamp = TimeProvider.System.GetUtcNow().UtcDateTime,
                        Properties =
                        [
                            new("Bootstrap servers", servers),
                            new("Schema registry", registry),
                            new("Data", resource.DataFolder ?? "in memory"),
                        ],
                    }
                )
                .ConfigureAwait(false);
        }
        catch (Exception e)
        {
            // Error boundary: no caller handles this exception, so report it through the resource's state and log.
            resource.Servers.Known.TrySetException(e);
            resource.Registry.Known.TrySetException(e);
            BrokersLog.CannotStart(started.Logger, e, resource.Name);
            await started
                .Notifications.PublishUpdateAsync(resource, static s =>
                    s with
                    {
                        State = KnownResourceStates.FailedToStart,
                    }
                )
                .ConfigureAwait(false);
        }
    }

    /// <summary>Checks that a client can connect.</summary>
    internal async Task<HealthCheckResult> CheckAsync(CancellationToken ct)
    {
        if (_servers is not { } servers)
            return HealthCheckResult.Unhealthy("The broker has not started yet.");
        var client = new RaftLogClient(servers);
        await using (client.ConfigureAwait(false))
        {
            try
            {
                await client.ConnectAsync(ct).ConfigureAwait(false);
                return HealthCheckResult.Healthy();
            }
            catch (RaftLogException e)
            {
                return HealthCheckResult.Unhealthy(e.Message);
            }
        }
    }

    Task IHostedService.StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    Task IHostedService.StopAsync(CancellationToken cancellationToken) =>
        _running?.DisposeAsync().AsTask() ?? Task.CompletedTask;

    private async Task<(string Servers, string Registry)> RunAsync(EmbeddedBrokerOptions options, CancellationToken ct)
    {
        if (resource.Nodes == 1)
        {
            var broker = await EmbeddedBroker.StartAsync(options, ct).ConfigureAwait(false);
            _running = broker;
            return (broker.BootstrapServers, broker.SchemaRegistryUrl);
        }

        var cluster = await TestCluster.StartAsync(resource.Nodes, options, ct).ConfigureAwait(false);
        _running = cluster;
        return (cluster.BootstrapServers, cluster.Brokers[0].SchemaRegistryUrl);
    }
}
