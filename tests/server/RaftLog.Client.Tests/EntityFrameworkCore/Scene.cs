using System.Data.Common;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Storage;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using RaftLog.Client.EntityFrameworkCore;
using RaftLog.Client.Hosting;
using RaftLog.Testing;
using RaftLog.TestKit.Brokers;

namespace RaftLog.Client.Tests.EntityFrameworkCore;

/// <summary>
/// A broker, a database, and the instances of an application. The database is SQLite, unless RAFTLOG_POSTGRES or
/// RAFTLOG_MARIADB has a connection string.
/// </summary>
internal sealed class Scene : IAsyncDisposable
{
    private static readonly string? Postgres = Environment.GetEnvironmentVariable("RAFTLOG_POSTGRES");
    private static readonly string? MariaDb = Environment.GetEnvironmentVariable("RAFTLOG_MARIADB");

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("raftlog-outbox-");
    private readonly string _database = $"shop_{Guid.NewGuid():N}";
    private readonly List<IHost> _hosts = [];

    private Scene(EmbeddedBroker broker) => (Broker, Client) = (broker, new(broker.BootstrapServers));

    internal static bool HasServer => (Postgres ?? MariaDb) is not null;

    internal static bool IsMySql => MariaDb is not null;

    internal EmbeddedBroker Broker { get; }

    /// <summary>The warnings and errors of all instances.</summary>
    internal RecordingLogs Logs { get; } = new();

    internal RaftLogClient Client { get; }

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    private string SqliteConnectionString => $"Data Source={Path.Combine(_folder.FullName, "shop.db")}";

    /// <summary>Starts a broker with the topic <c>orders</c>, and creates the tables.</summary>
    internal static async Task<Scene> StartAsync()
    {
        var options = new EmbeddedBrokerOptions
        {
            AutoCreateTopics = false,
            Topics = { ["orders"] = 1 },
            Alter = QuickSettings.UseSmallInternalTopics,
        };
        var scene = new Scene(await EmbeddedBroker.StartAsync(options, Ct));
        await using var shop = scene.OpenShop();
        await shop.Database.EnsureCreatedAsync(Ct);
        return scene;
    }

    /// <summary>Adds records to one context, each as <c>key:value</c>, and saves them.</summary>
    internal static async Task SaveAsync(IHost host, string topic, params IEnumerable<string> records)
    {
        await using var scope = host.Services.CreateAsyncScope();
        var shop = scope.ServiceProvider.GetRequiredService<Shop>();
        foreach (var record in records.Select(static each => each.Split(':')))
            await shop.AddRecordAsync(topic, record[0], record[1], ct: Ct);
        await shop.SaveChangesAsync(Ct);
    }

    internal static Task UntilHealthAsync(IHost host, string check, HealthStatus status, string text) =>
        Waiting.UntilAsync(
            async () =>
                (await host.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync(Ct)).Entries[check]
                    is var health
                && health.Status == status
                && health.Description!.Contains(text, StringComparison.Ordinal),
            $"{check} is {status}: {text}"
        );

    /// <summary>Opens a context that belongs to no application.</summary>
    internal Shop OpenShop()
    {
        var options = new DbContextOptionsBuilder<Shop>();
        UseDatabase(options);
        return new(options.Options);
    }

    /// <summary>Starts an instance with a context, an outbox and both health checks.</summary>
    internal async Task<IHost> StartInstanceAsync(
        Action<OutboxOptions>? outbox = null,
        Action<RaftLogBuilder>? add = null,
        Action<DbContextOptionsBuilder>? database = null,
        bool isPooled = true
    )
    {
        var builder = new HostApplicationBuilder(new HostApplicationBuilderSettings { DisableDefaults = true });
        builder.Logging.AddProvider(Logs).SetMinimumLevel(LogLevel.Warning);
        _ = isPooled
            ? builder.Services.AddDbContextPool<Shop>(Configure)
            : builder.Services.AddDbContext<Shop>(Configure);
        var raftLog = builder
            .Services.AddRaftLog(o => o.BootstrapServers = Broker.BootstrapServers)
            .AddOutbox<Shop>(o =>
            {
                o.RetryInterval = TimeSpan.FromMilliseconds(50);
                outbox?.Invoke(o);
            })
            .AddOutboxHealthCheck<Shop>()
            .AddHealthCheck();
        add?.Invoke(raftLog);
        var host = builder.Build();
        _hosts.Add(host);
        await host.StartAsync(Ct);
        return host;

        void Configure(DbContextOptionsBuilder options)
        {
            UseDatabase(options);
            database?.Invoke(options);
        }
    }

    internal async Task<List<ConsumedRecord<string, string>>> ReadRecordsAsync(string topic, int count)
    {
        await using var reader = Client.CreateReader<string, string>(topic);
        return await reader.ReadAsync(Position.Earliest, ct: Ct).Take(count).ToListAsync(Ct);
    }

    /// <summary>
    /// Waits until the outbox has that many rows, and returns the topic's records as <c>key:value</c>.
    /// </summary>
    internal async Task<List<string>> ReadAsync(string topic, int rowsLeft = 0)
    {
        await Waiting.UntilAsync(async () => await CountAsync("RaftLogOutbox") == rowsLeft);

        // A transaction becomes readable when its marker is committed, which is after the relay's commit has returned.
        await Waiting.UntilAsync(() =>
            Broker.Server!.Node.Host.Partitions.All(each =>
                each.Name.Topic != topic || each.Status.LastStableOffset == each.Status.LogEndOffset
            )
        );
        await using var reader = Client.CreateReader<string, string>(topic);
        return await reader
            .ReadAsync(Position.Earliest, Position.End, Ct)
            .Select(static each => $"{each.Key}:{each.Value}")
            .ToListAsync(Ct);
    }

    internal async Task<int> CountAsync(string table)
    {
        await using var shop = OpenShop();
        return await shop.Set<Dictionary<string, object>>(table).CountAsync(Ct);
    }

    /// <summary>Counts the inbox's marks, without its progress rows.</summary>
    internal async Task<int> CountMarksAsync()
    {
        await using var shop = OpenShop();
        return await shop.Set<Dictionary<string, object>>("RaftLogInbox")
            .CountAsync(static row => EF.Property<long>(row, "HandledAtMs") < 1L << 62, Ct);
    }

    internal async Task ExecuteAsync(string sql)
    {
        await using var shop = OpenShop();
        await shop.Database.ExecuteSqlRawAsync(MariaDb is null ? sql : sql.Replace('"', '`'), Ct);
    }

    /// <summary>Waits for an effect, and returns all effects so far.</summary>
    internal async Task<List<string>> EffectsUntilAsync(string last)
    {
        await using var shop = OpenShop();
        await Waiting.UntilAsync(() => shop.Effects.AnyAsync(each => each.Text == last, Ct));
        return await shop.Effects.OrderBy(static each => each.Id).Select(static each => each.Text).ToListAsync(Ct);
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var host in _hosts)
        {
            if (host.Services.GetRequiredService<IHostApplicationLifetime>().ApplicationStarted.IsCancellationRequested)
                await host.StopAsync(CancellationToken.None);
            await ((IAsyncDisposable)host).DisposeAsync();
        }

        await using (var shop = OpenShop())
            await shop.Database.EnsureDeletedAsync(CancellationToken.None);
        await Client.DisposeAsync();
        await Broker.DisposeAsync();
        _folder.Delete(recursive: true);
    }

    internal void UseDatabase(DbContextOptionsBuilder options)
    {
        if (MariaDb is not null)
#if MYSQL
            options.UseMySql($"{MariaDb};Database={_database}", ServerVersion.Parse("10.11.0-mariadb"), static o =>
                o.ExecutionStrategy(static each => new RetryingStrategy(each))
            );
#else
            throw new NotSupportedException("MariaDB's provider needs EF Core 10: build with -p:EfCore=10.");
#endif
        else if (Postgres is null)
            options.UseSqlite(SqliteConnectionString, static o =>
                o.ExecutionStrategy(static each => new RetryingStrategy(each))
            );
        else
            options.UseNpgsql($"{Postgres};Database={_database}", static o =>
                o.ExecutionStrategy(static each => new RetryingStrategy(each))
            );
    }

    /// <summary>An error that only the execution strategy knows to be transient, like most of SQL Server's.</summary>
    internal sealed class BusyException() : DbException("The database is busy.");

    /// <summary>
    /// Retries a timeout and a <see cref="BusyException"/>. Like any such strategy, it rejects plain explicit
    /// transactions.
    /// </summary>
    private sealed class RetryingStrategy(ExecutionStrategyDependencies dependencies)
        : ExecutionStrategy(dependencies, 3, TimeSpan.Zero)
    {
        protected override bool ShouldRetryOn(Exception exception) => exception is TimeoutException or BusyException;
    }
}
