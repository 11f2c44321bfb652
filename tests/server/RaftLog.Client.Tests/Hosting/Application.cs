using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using RaftLog.Client.Hosting;

namespace RaftLog.Client.Tests.Hosting;

/// <summary>An application with one handler, whose body the test supplies.</summary>
internal sealed class Application : IAsyncDisposable
{
    private readonly IHost _host;

    private Application(IHost host) => _host = host;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    /// <param name="servers">The bootstrap servers.</param>
    /// <param name="work">The handler's body.</param>
    /// <param name="configure">Overrides the test defaults.</param>
    /// <param name="shutdownTime">The shutdown timeout.</param>
    /// <param name="next">Another service, which starts after the handler.</param>
    /// <param name="log">Receives the application's log.</param>
    internal static Task<Application> StartAsync(
        string servers,
        Func<ConsumedRecord<string, string>, CancellationToken, ValueTask> work,
        Action<HandlerOptions<string, string>>? configure = null,
        TimeSpan? shutdownTime = null,
        IHostedService? next = null,
        ILoggerProvider? log = null
    )
    {
        return StartAsync(servers, shutdownTime, raftLog =>
        {
            raftLog.AddHandler<Work, string, string>(o => Configure(o, configure)).Services.AddSingleton(work);
            if (next is not null)
                raftLog.Services.AddSingleton(next);
            if (log is not null)
                raftLog.Services.AddSingleton(log);
        });
    }

    /// <summary>Starts an application with an exactly-once handler.</summary>
    internal static Task<Application> StartExactlyOnceAsync(
        string servers,
        Func<ConsumedRecord<string, string>, IRecordOutput, CancellationToken, ValueTask> work,
        Action<HandlerOptions<string, string>>? configure = null,
        TimeSpan? shutdownTime = null
    ) =>
        StartAsync(servers, shutdownTime, raftLog =>
            raftLog
                .AddExactlyOnceHandler<Transform, string, string>(o => Configure(o, configure))
                .Services.AddSingleton(work)
        );

    /// <summary>Starts an application with a batch handler. By default only full batches are delivered.</summary>
    internal static Task<Application> StartBatchesAsync(
        string servers,
        int maxRecords,
        Func<IReadOnlyList<ConsumedRecord<string, string>>, ValueTask> work,
        Action<HandlerOptions<string, string>>? configure = null,
        TimeSpan? maxWait = null
    ) =>
        StartAsync(servers, shutdownTime: null, raftLog =>
            raftLog
                .AddBatchHandler<Batches, string, string>(
                    o => Configure(o, configure),
                    new BatchOptions { MaxRecords = maxRecords, MaxWait = maxWait ?? TimeSpan.FromHours(1) }
                )
                .Services.AddSingleton(work)
        );

    internal static void Configure(
        HandlerOptions<string, string> options,
        Action<HandlerOptions<string, string>>? configure
    )
    {
        (options.GroupId, options.Topics) = ("billing", ["orders"]);
        (options.RetryBackoff, options.RetryBackoffMax) = (TimeSpan.FromMilliseconds(1), TimeSpan.FromMilliseconds(20));
        configure?.Invoke(options);
    }

    /// <summary>Starts an application with the handlers that the test adds.</summary>
    internal static async Task<Application> StartAsync(
        string servers,
        TimeSpan? shutdownTime,
        Action<RaftLogBuilder> add
    )
    {
        var builder = new HostApplicationBuilder(new HostApplicationBuilderSettings { DisableDefaults = true });
        builder.Services.Configure<HostOptions>(o => o.ShutdownTimeout = shutdownTime ?? TimeSpan.FromMinutes(1));
        add(builder.Services.AddRaftLog(o => o.BootstrapServers = servers).AddHealthCheck());
        var host = builder.Build();
        try
        {
            await host.StartAsync(Cancel);
        }
        catch
        {
            // As IHost.RunAsync does.
            await ((IAsyncDisposable)host).DisposeAsync();
            throw;
        }

        return new Application(host);
    }

    internal Task StopAsync() => _host.StopAsync(Cancel);

    /// <summary>Waits until the handlers have been notified of shutdown.</summary>
    internal Task BeginsToStopAsync() =>
        Waiting.UntilAsync(() =>
            _host.Services.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping.IsCancellationRequested
        );

    internal async Task<HealthReportEntry> CheckHealthAsync() =>
        (await _host.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync(Cancel)).Entries["raftlog"];

    /// <summary>Waits until the health check has a status, and its description contains a text.</summary>
    internal Task UntilHealthAsync(HealthStatus status, string text = "") =>
        Waiting.UntilAsync(
            async () =>
                await CheckHealthAsync() is var health
                && health.Status == status
                && health.Description!.Contains(text, StringComparison.Ordinal),
            $"the health check is {status}: {text}"
        );

    /// <summary>Shuts the application down gracefully, as Ctrl-C does.</summary>
    public async ValueTask DisposeAsync()
    {
        await _host.StopAsync(CancellationToken.None);
        await ((IAsyncDisposable)_host).DisposeAsync();
    }

    /// <summary>The handler.</summary>
    internal sealed class Work(Func<ConsumedRecord<string, string>, CancellationToken, ValueTask> work)
        : IRecordHandler<string, string>
    {
        public ValueTask HandleAsync(ConsumedRecord<string, string> record, CancellationToken ct) => work(record, ct);
    }

    /// <summary>The batch handler.</summary>
    internal sealed class Batches(Func<IReadOnlyList<ConsumedRecord<string, string>>, ValueTask> work)
        : IBatchHandler<string, string>
    {
        public ValueTask HandleAsync(IReadOnlyList<ConsumedRecord<string, string>> records, CancellationToken ct) =>
            work(records);
    }

    /// <summary>The exactly-once handler.</summary>
    internal sealed class Transform(
        Func<ConsumedRecord<string, string>, IRecordOutput, CancellationToken, ValueTask> work
    ) : IExactlyOnceHandler<string, string>
    {
        public ValueTask HandleAsync(
            ConsumedRecord<string, string> record,
            IRecordOutput output,
            CancellationToken ct
        ) => work(record, output, ct);
    }
}
