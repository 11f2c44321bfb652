using System.Diagnostics;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using RaftLog.Server.Configuration;
using RaftLog.Server.Observability;

namespace RaftLog.Server.Launcher;

/// <summary>
/// The broker as a hosted service. It prints the ready line, restarts the broker after a metadata recovery, and drains
/// the broker when the host stops. A failed broker stops the host, and <see cref="StopAsync"/> throws the cause.
/// </summary>
internal sealed class BrokerService(
    BrokerOptions options,
    StartBroker start,
    IHostApplicationLifetime application,
    TextWriter stdout,
    TimeProvider time,
    ILoggerFactory loggers
) : IHostedService
{
    /// <summary>
    /// The time allowed for in-flight requests to finish. Together with <see cref="StopTimeout"/>, it keeps shutdown
    /// within the promised 15 s.
    /// </summary>
    private static readonly TimeSpan DrainTimeout = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(13);

    /// <summary>
    /// The drain timeout before a restart that follows a metadata recovery. It is short, because the broker serves
    /// outdated metadata meanwhile.
    /// </summary>
    private static readonly TimeSpan RejoinDrainTimeout = TimeSpan.FromSeconds(2);

    /// <summary>
    /// The process's start time. It is read before the broker opens its files, because on Linux reading it needs a file
    /// descriptor, and none may be free later.
    /// </summary>
    private readonly DateTime _processStart = Process.GetCurrentProcess().StartTime.ToUniversalTime();

    private readonly ILogger _logger = loggers.CreateLogger(Log.Category);

    /// <summary>The result is the broker to drain, or null if none is running.</summary>
    private Task<IRunningBroker?> _supervision = Task.FromResult<IRunningBroker?>(null);

    /// <summary>False until a start or restart has succeeded.</summary>
    internal bool HasStarted { get; private set; }

    public async Task StartAsync(CancellationToken cancellationToken) =>
        _supervision = SuperviseAsync(await StartBrokerAsync(cancellationToken), application.ApplicationStopping);

    public async Task StopAsync(CancellationToken cancellationToken)
    {
        if (await _supervision is not { } broker)
            return;
        Log.Draining(_logger, (int)DrainTimeout.TotalSeconds);
        try
        {
            await broker.StopAsync(DrainTimeout).WaitAsync(StopTimeout, time, CancellationToken.None);
            Log.Stopped(_logger);
        }
        catch (TimeoutException)
        {
            Log.DrainTimedOut(_logger, (int)StopTimeout.TotalSeconds);
        }
        catch (Exception e)
        {
            // A requested shutdown still exits with success: acknowledged records are on disk even if the drain failed.
            Log.DrainFailed(_logger, e);
        }
    }

    private async Task<IRunningBroker> StartBrokerAsync(CancellationToken stopping)
    {
        HasStarted = false;
        var dependencies = new BrokerDependencies
        {
            LoggerFactory = loggers,
            Time = time,
            OwnsProcess = true,
        };
        var broker = await start(options, dependencies, stopping);
        HasStarted = true;
        await ReportReadyAsync(broker);
        return broker;
    }

    private async Task<IRunningBroker?> SuperviseAsync(IRunningBroker broker, CancellationToken stopping)
    {
        try
        {
            while (true)
            {
                await broker.Completion.WaitAsync(stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                if (!broker.Completion.IsCompleted)
                    return broker;
                if (broker.Completion.Exception?.InnerException is not MetadataSupersededException)
                {
                    await broker.Completion;
                    return null;
                }

                await broker.StopAsync(RejoinDrainTimeout);
                if (stopping.IsCancellationRequested)
                    return null;
                broker = await StartBrokerAsync(stopping);
            }
        }
        finally
        {
            application.StopApplication();
        }
    }

    private async Task ReportReadyAsync(IRunningBroker broker)
    {
        var startup = time.GetUtcNow().UtcDateTime - _processStart;
        var kafka = ReadyLine.Reachable(broker.KafkaEndpoints.First());
        Log.Ready(_logger, kafka, (int)startup.TotalMilliseconds);
        await stdout.WriteLineAsync(
            ReadyLine.Format(
                broker.KafkaEndpoints,
                broker.AdminEndpoint,
                options.Node.Id,
                startup,
                options.Admin.Tls.Certificate is not null
            )
        );
        await stdout.FlushAsync();
        if (!broker.IsFirstStart)
            return;
        if (broker.AdminEndpoint is not null)
            Log.FirstStartUrls(
                _logger,
                ReadyLine.AdminUrl(broker.AdminEndpoint, options.Admin.Tls.Certificate is not null)
            );
        if (options.Listeners[0].Security == ListenerSecurity.Plaintext)
            Log.FirstStartTryIt(_logger, kafka);
    }
}
