using System.Collections;
using System.Diagnostics;
using Microsoft.Extensions.Hosting.Systemd;
using Microsoft.Extensions.Logging;
using RaftLog.Server.Configuration;
using RaftLog.Server.Hosting;
using RaftLog.Server.Observability;

namespace RaftLog.Server.Launcher;

/// <summary>The process lifecycle: arguments, configuration, startup, ready line, drain, exit code.</summary>
/// <param name="stdout">Receives the ready line and the output of --help and --version.</param>
/// <param name="stderr">Receives error messages. Logs go directly to the process's stderr.</param>
/// <param name="start">Starts the broker.</param>
/// <param name="time">The clock for the drain, the logs and the broker.</param>
internal sealed class BrokerProgram(TextWriter stdout, TextWriter stderr, StartBroker start, TimeProvider time)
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
                await stdout.WriteLineAsync(BrokerCommandLine.Usage);
                return ExitCode.Stopped;
            case BrokerVerb.Version:
                await stdout.WriteLineAsync($"raftlog-broker {BuildIdentity.Version} ({BuildIdentity.Commit})");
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
        var logger = loggers.CreateLogger("RaftLog.Broker");
        if (LogOutput is not null)
            LogOutput.Restored = (failures, reason) => Log.LinesLost(logger, failures, reason);
        Log.Starting(logger, BuildIdentity.Version, options.Cluster.Name, options.Node.DataDir, Environment.ProcessId);
        foreach (var warning in configuration.Warnings.Concat(BrokerOptionsChecks.WarningsOf(options)))
            Log.ConfigurationWarning(logger, warning);

        var manager = new ServiceManager(Notifier, time, logger);
        while (true)
        {
            if (await RunOnceAsync(options, loggers, logger, manager, stop) is { } exitCode)
                return exitCode;
        }
    }

    /// <returns>The exit code, or null if the broker has stopped and must be restarted.</returns>
    private async Task<int?> RunOnceAsync(
        BrokerOptions options,
        ILoggerFactory loggers,
        ILogger logger,
        ServiceManager manager,
        CancellationToken stop
    )
    {
        IRunningBroker broker;
        try
        {
            using var extension = manager.ExtendStart();
            broker = await start(
                options,
                new BrokerDependencies
                {
                    LoggerFactory = loggers,
                    Time = time,
                    OwnsProcess = true,
                },
                stop
            );
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            Log.StoppedBeforeReady(logger);
            return ExitCode.Stopped;
        }
        catch (Exception e)
        {
            return await FailAsync(logger, "cannot start", e);
        }

        await ReportReadyAsync(logger, options, broker);
        manager.Notify(ServiceState.Ready);
        return await WaitAsync(logger, manager, broker, stop);
    }

    private async Task ReportReadyAsync(ILogger logger, BrokerOptions options, IRunningBroker broker)
    {
        var startup = time.GetUtcNow().UtcDateTime - _processStart;
        var kafka = ReadyLine.Reachable(broker.KafkaEndpoints.First());
        Log.Ready(logger, kafka, (int)startup.TotalMilliseconds);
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
                logger,
                ReadyLine.AdminUrl(broker.AdminEndpoint, options.Admin.Tls.Certificate is not null)
            );
        Log.FirstStartTryIt(logger, kafka);
    }

    private async Task<int?> WaitAsync(
        ILogger logger,
        ServiceManager manager,
        IRunningBroker broker,
        CancellationToken stop
    )
    {
        var stopping = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var registration = stop.Register(() => stopping.TrySetResult());
        if (await Task.WhenAny(broker.Completion, stopping.Task) == broker.Completion)
        {
            try
            {
                if (broker.Completion.Exception?.InnerException is MetadataSupersededException)
                {
                    await broker.StopAsync(RejoinDrainTimeout);
                    return stop.IsCancellationRequested ? ExitCode.Stopped : null;
                }

                await broker.Completion;
                return ExitCode.Stopped;
            }
            catch (Exception e)
            {
                return await FailAsync(logger, "failed", e);
            }
        }

        manager.Notify(ServiceState.Stopping);
        Log.Draining(logger, (int)DrainTimeout.TotalSeconds);
        try
        {
            await broker.StopAsync(DrainTimeout).WaitAsync(StopTimeout, time, CancellationToken.None);
            Log.Stopped(logger);
        }
        catch (TimeoutException)
        {
            Log.DrainTimedOut(logger, (int)StopTimeout.TotalSeconds);
        }
        catch (Exception e)
        {
            // A requested shutdown still exits with success: acknowledged records are on disk even if the drain failed.
            Log.DrainFailed(logger, e);
        }

        return ExitCode.Stopped;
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
