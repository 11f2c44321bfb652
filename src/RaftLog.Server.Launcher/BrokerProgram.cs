using System.Collections;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Hosting.Systemd;
using Microsoft.Extensions.Logging;
using RaftLog.Server.Configuration;
using RaftLog.Server.Hosting;
using RaftLog.Server.Observability;

namespace RaftLog.Server.Launcher;

/// <summary>Reads the arguments and the configuration, runs the Generic Host, and returns the exit code.</summary>
/// <param name="stdout">Receives the ready line and the output of --help and --version.</param>
/// <param name="stderr">Receives error messages. Logs go directly to the process's stderr.</param>
/// <param name="start">Starts the broker.</param>
/// <param name="time">The clock for the drain, the logs and the broker.</param>
internal sealed class BrokerProgram(TextWriter stdout, TextWriter stderr, StartBroker start, TimeProvider time)
{
    /// <summary>
    /// The stream that receives the logs, or null if unknown. A warning is logged after this stream has dropped lines.
    /// </summary>
    internal BestEffortStream? LogOutput { get; init; }

    /// <summary>Notifies the service manager that started the process.</summary>
    internal ISystemdNotifier Notifier { get; init; } = new SystemdNotifier();

    /// <summary>Runs until <paramref name="stop"/> is cancelled or the broker fails.</summary>
    /// <returns>One of <see cref="ExitCode"/>.</returns>
    public async Task<int> RunAsync(string[] arguments, CancellationToken stop)
    {
        var commandLine = BrokerCommandLine.Parse(arguments);
        if (commandLine.Problem is not null)
            return await ReportUsageErrorsAsync([commandLine.Problem], "see raftlog-broker --help");

        switch (commandLine.Verb)
        {
            case BrokerVerb.Help:
                await stdout.WriteLineAsync(BrokerCommandLine.Usage, stop);
                return ExitCode.Stopped;
            case BrokerVerb.Version:
                await stdout.WriteLineAsync($"raftlog-broker {BuildIdentity.Version} ({BuildIdentity.Commit})", stop);
                return ExitCode.Stopped;
            default:
                var configuration = BrokerConfiguration.Load(
                    commandLine.ConfigFile,
                    ReadEnvironment(),
                    commandLine.Settings,
                    new KafkaConfigRules()
                );
                return configuration.IsValid
                    ? await RunBrokerAsync(configuration, stop)
                    : await ReportUsageErrorsAsync(
                        configuration.Errors.Select(e => e.ToString()),
                        "reference: docs/reference/configuration.md"
                    );
        }
    }

    private async Task<int> RunBrokerAsync(BrokerConfiguration configuration, CancellationToken stop)
    {
        var options = configuration.Options;
        using var loggers = BrokerLogging.CreateFactory(options.Logging, options.Node.Id, time);
        var logger = loggers.CreateLogger(Log.Category);
        if (LogOutput is not null)
            LogOutput.Restored = (failures, reason) => Log.LinesLost(logger, failures, reason);
        Log.Starting(logger, BuildIdentity.Version, options.Cluster.Name, options.Node.DataDir, Environment.ProcessId);
        foreach (var warning in StartupWarnings.Of(configuration))
            Log.ConfigurationWarning(logger, warning);

        var host = BuildHost(options, loggers, new ServiceManager(Notifier, time, logger), stop);
        var service = host.Services.GetRequiredService<BrokerService>();
        try
        {
            // Disposes the host.
            await host.RunAsync(CancellationToken.None);
            return ExitCode.Stopped;
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested && !service.HasStarted)
        {
            Log.StoppedBeforeReady(logger);
            return ExitCode.Stopped;
        }
        catch (Exception e)
        {
            return await FailAsync(logger, service.HasStarted ? "failed" : "cannot start", e);
        }
    }

    /// <summary>
    /// The empty builder reads neither appsettings.json nor environment variables, and watches no files. The host's own
    /// log has no provider, because the service logs the same events in the broker's terms.
    /// </summary>
    private IHost BuildHost(
        BrokerOptions options,
        ILoggerFactory loggers,
        ServiceManager manager,
        CancellationToken stop
    )
    {
        var builder = Host.CreateEmptyApplicationBuilder(new() { ApplicationName = "RaftLog" });
        builder
            .Services.AddSingleton<IHostLifetime>(services => new BrokerLifetime(
                services.GetRequiredService<IHostApplicationLifetime>(),
                manager,
                stop
            ))
            .AddSingleton(services => new BrokerService(
                options,
                start,
                services.GetRequiredService<IHostApplicationLifetime>(),
                stdout,
                time,
                loggers
            ))
            .AddHostedService(static services => services.GetRequiredService<BrokerService>());
        return builder.Build();
    }

    private async Task<int> FailAsync(ILogger logger, string what, Exception cause)
    {
        Log.FailureCause(logger, cause);
        await stderr.WriteLineAsync($"raftlog-broker: {what}: {cause.Message}");
        return ExitCode.Failed;
    }

    private async Task<int> ReportUsageErrorsAsync(IEnumerable<string> problems, string hint)
    {
        foreach (var problem in problems)
            await stderr.WriteLineAsync(problem);
        await stderr.WriteLineAsync(hint);
        return ExitCode.WrongUsage;
    }

    private static IEnumerable<KeyValuePair<string, string>> ReadEnvironment()
    {
        foreach (DictionaryEntry variable in Environment.GetEnvironmentVariables())
        {
            yield return new KeyValuePair<string, string>((string)variable.Key, (string?)variable.Value ?? "");
        }
    }
}
