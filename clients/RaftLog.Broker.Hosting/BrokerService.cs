using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using RaftLog.Server;
using RaftLog.Server.Configuration;

namespace RaftLog.Broker.Hosting;

/// <summary>
/// Starts the broker before all other services and stops it after them. This <see cref="BackgroundService"/> faults if
/// the broker fails, which by default makes the host stop the application.
/// </summary>
internal sealed class BrokerService(Func<BrokerOptions> read, RaftLogBroker broker, ILoggerFactory loggers)
    : BackgroundService,
        IHostedLifecycleService
{
    /// <summary>The time allowed for in-flight requests to finish at shutdown.</summary>
    private static readonly TimeSpan DrainTimeout = TimeSpan.FromSeconds(10);

    public async Task StartingAsync(CancellationToken cancellationToken)
    {
        var options = read();
        var log = loggers.CreateLogger("RaftLog.Broker.Hosting");
        foreach (var warning in BrokerOptionsChecks.WarningsOf(options))
            BrokerLog.ConfigurationWarning(log, warning);
        broker.Server = await BrokerServer
            .StartAsync(options, new BrokerDependencies { LoggerFactory = loggers }, cancellationToken)
            .ConfigureAwait(false);
        BrokerLog.Ready(log, broker.BootstrapServers, broker.AdminAddress);
    }

    public Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppedAsync(CancellationToken cancellationToken) =>
        broker.Server?.StopAsync(DrainTimeout) ?? Task.CompletedTask;

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        try
        {
            // Server is not null: it was set when the broker started.
            await broker.Server!.Completion.WaitAsync(stoppingToken).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (stoppingToken.IsCancellationRequested)
        {
            // A host that is disposed without StopAsync would log the cancellation as a failure.
        }
    }
}
