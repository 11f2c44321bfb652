using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Options;
using RaftLog.Client.EntityFrameworkCore;

namespace RaftLog.Client.Tests.EntityFrameworkCore;

/// <summary>The ways in which applications use an outbox, and setups in which it would publish nothing.</summary>
public class OutboxSetupTests
{
    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_test_can_wait_for_the_records_of_the_injected_outbox_and_of_the_hook()
    {
        await using var scene = await Scene.StartAsync();
        var host = await scene.StartInstanceAsync(static o =>
            o.OnSaving = static (db, ct) => new(db.AddRecordAsync("orders", "k", "event", ct: ct))
        );
        await using var scope = host.Services.CreateAsyncScope();

        await scope.ServiceProvider.GetRequiredService<IOutbox>().AddRecordAsync("orders", "k", "injected", ct: Ct);
        await scope.ServiceProvider.GetRequiredService<Shop>().SaveChangesAsync(Ct);
        await host.Services.WaitForOutboxAsync<Shop>(Timeout.InfiniteTimeSpan, Ct);

        await using var reader = scene.Client.CreateReader<string, string>("orders");
        var records = await reader.ReadAsync(Position.Earliest, Position.End, Ct).ToListAsync(Ct);
        Assert.Equal(["injected", "event"], records.Select(static each => each.Value));
    }

    [Fact]
    public async Task A_transaction_can_seed_a_new_SQLite_file_that_has_a_relative_path()
    {
        Assert.SkipWhen(Scene.HasServer, "The path is SQLite's.");
        await using var scene = await Scene.StartAsync();
        await using var any = scene.OpenShop();
        var path = Path.GetRelativePath(Environment.CurrentDirectory, any.Database.GetDbConnection().DataSource);
        var host = await scene.StartInstanceAsync(
            static o => o.RunsRelay = false,
            database: o => o.UseSqlite($"Data Source={path}"),
            isPooled: false
        );
        await using var scope = host.Services.CreateAsyncScope();
        var shop = scope.ServiceProvider.GetRequiredService<Shop>();

        await shop
            .Database.CreateExecutionStrategy()
            .ExecuteAsync(async () =>
            {
                await using var transaction = await shop.Database.BeginTransactionAsync(Ct);
                await shop.AddRecordAsync("orders", "k", "seed", ct: Ct);
                await shop.SaveChangesAsync(Ct);
                await transaction.CommitAsync(Ct);
            });

        Assert.Equal(1, await scene.CountAsync("RaftLogOutbox"));
    }

    [Fact]
    public async Task A_context_can_depend_on_its_outbox()
    {
        await using var scene = await Scene.StartAsync();
        var host = await scene.StartInstanceAsync(isPooled: false, add: static b => b.Services.AddScoped(
                static services =>
                {
                    _ = services.GetRequiredService<IOutbox>();
                    return new Shop(services.GetRequiredService<DbContextOptions<Shop>>());
                }
            ));

        await Scene.SaveAsync(host, "orders", "k:1");

        Assert.Equal(["k:1"], await scene.ReadAsync("orders"));
    }

    [Fact]
    public async Task A_hook_cannot_use_the_outbox_that_a_pooled_context_resolves()
    {
        await using var scene = await Scene.StartAsync();
        var host = await scene.StartInstanceAsync(static o =>
            o.OnSaving = static async (db, ct) =>
                await db.GetService<IOutbox>().AddRecordAsync("orders", "k", "event", ct: ct)
        );

        var failure = await Assert.ThrowsAsync<InvalidOperationException>(() => Scene.SaveAsync(host, "orders", "k:1"));

        Assert.Contains("belongs to the root provider", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_wait_that_times_out_names_the_rejection()
    {
        await using var scene = await Scene.StartAsync();
        var host = await scene.StartInstanceAsync();
        await Scene.SaveAsync(host, "missing", "k:1");
        await Scene.UntilHealthAsync(host, "raftlog-outbox-Shop", HealthStatus.Degraded, "is rejected");

        var failure = await Assert.ThrowsAsync<TimeoutException>(() =>
            host.Services.WaitForOutboxAsync<Shop>(TimeSpan.Zero, Ct)
        );

        Assert.Contains("for topic missing is rejected", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_instance_of_another_cluster_publishes_only_if_it_may_move_the_outbox()
    {
        await using var scene = await Scene.StartAsync();
        await using var other = await Scene.StartAsync();
        var first = await scene.StartInstanceAsync();
        await Scene.SaveAsync(first, "orders", "k:1");
        await first.Services.WaitForOutboxAsync<Shop>(Timeout.InfiniteTimeSpan, Ct);
        await first.StopAsync(Ct);

        var wrong = await other.StartInstanceAsync(database: scene.UseDatabase);
        await Scene.SaveAsync(wrong, "orders", "k:2");
        await Scene.UntilHealthAsync(wrong, "raftlog-outbox-Shop", HealthStatus.Degraded, "Correct BootstrapServers");
        await wrong.StopAsync(Ct);
        Assert.Equal(1, await scene.CountAsync("RaftLogOutbox"));

        await other.StartInstanceAsync(static o => o.AllowsClusterChange = true, database: scene.UseDatabase);
        Assert.Equal("2", (await other.ReadRecordsAsync("orders", 1))[0].Value);
    }

    [Fact]
    public async Task A_connection_that_all_contexts_share_fails_the_startup()
    {
        Assert.SkipWhen(Scene.HasServer, "uses SQLite");
        await using var scene = await Scene.StartAsync();
        await using var shop = scene.OpenShop();

        var failure = await Assert.ThrowsAsync<InvalidOperationException>(() =>
            scene.StartInstanceAsync(database: o => o.UseSqlite(shop.Database.GetDbConnection()))
        );

        Assert.Contains("All contexts share one connection", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_failure_at_the_first_use_of_the_injected_outbox_does_not_last()
    {
        await using var scene = await Scene.StartAsync();
        var isDown = new AsyncLocal<bool>();
        var host = await scene.StartInstanceAsync(isPooled: false, database: _ =>
            ObjectDisposedException.ThrowIf(isDown.Value, scene)
        );
        await using var scope = host.Services.CreateAsyncScope();
        var outbox = scope.ServiceProvider.GetRequiredService<IOutbox>();
        isDown.Value = true;
        await Assert.ThrowsAsync<ObjectDisposedException>(() => outbox.AddRecordAsync("orders", "k", "1", ct: Ct));
        isDown.Value = false;

        await outbox.AddRecordAsync("orders", "k", "2", ct: Ct);
        await scope.ServiceProvider.GetRequiredService<Shop>().SaveChangesAsync(Ct);

        Assert.Equal(["k:2"], await scene.ReadAsync("orders"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_record_for_a_database_without_a_relay_is_rejected(bool runsRelay)
    {
        await using var scene = await Scene.StartAsync();
        await using var tenant = await Scene.StartAsync();
        await using var scope = (
            await scene.StartInstanceAsync(o => o.RunsRelay = runsRelay, isPooled: false)
        ).Services.CreateAsyncScope();
        await using var tenantShop = tenant.OpenShop();
        var shop = scope.ServiceProvider.GetRequiredService<Shop>();
        shop.Database.SetConnectionString(tenantShop.Database.GetConnectionString());

        var failure = await Assert.ThrowsAsync<InvalidOperationException>(() =>
            shop.AddRecordAsync("orders", "k", "1", ct: Ct)
        );
        Assert.StartsWith("No relay reads the table RaftLogOutbox", failure.Message, StringComparison.Ordinal);

        await tenant.StartInstanceAsync();
        await Waiting.UntilAsync(async () => await tenant.CountAsync("RaftLogOutboxLease") > 0);
        await shop.AddRecordAsync("orders", "k", "2", ct: Ct);
        await shop.SaveChangesAsync(Ct);
        Assert.Equal(["k:2"], await tenant.ReadAsync("orders"));
    }

    [Fact]
    public async Task A_cleanup_that_deletes_the_lease_repeats_no_record()
    {
        await using var scene = await Scene.StartAsync();
        var host = await scene.StartInstanceAsync();
        await Scene.SaveAsync(host, "orders", "k:1");
        await scene.ReadAsync("orders");

        await scene.ExecuteAsync("""DELETE FROM "RaftLogOutboxLease" """);
        await Scene.SaveAsync(host, "orders", "k:2");

        Assert.Equal(["k:1", "k:2"], await scene.ReadAsync("orders"));
    }

    [Fact]
    public async Task The_records_of_one_save_keep_their_order_however_the_database_numbers_them()
    {
        await using var scene = await Scene.StartAsync();
        await Scene.SaveAsync(
            await scene.StartInstanceAsync(static o => o.RunsRelay = false),
            "orders",
            "k:1",
            "k:2",
            "k:3"
        );
        await scene.ExecuteAsync("""UPDATE "RaftLogOutbox" SET "Sequence" = 100 - "Sequence" """);

        await scene.StartInstanceAsync();

        Assert.Equal(["k:1", "k:2", "k:3"], await scene.ReadAsync("orders"));
    }

    [Fact]
    public async Task An_outage_of_the_brokers_only_degrades_the_application()
    {
        await using var scene = await Scene.StartAsync();
        await scene.Broker.StopAsync();

        var host = await scene.StartInstanceAsync();

        var health = await host.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync(Ct);
        Assert.Equal(HealthStatus.Degraded, health.Status);
    }

    [Fact]
    public void Options_are_read_strictly()
    {
        var configuration = new ConfigurationBuilder()
            .AddInMemoryCollection([new("Outbox:PollInterval", "00:00:02"), new("Typo:PolInterval", "00:00:02")])
            .Build();
        var options = new OutboxOptions();

        options.ReadFrom(configuration.GetSection("Outbox"));
        var failure = Assert.Throws<OptionsValidationException>(() =>
            options.ReadFrom(configuration.GetSection("Typo"))
        );

        Assert.Equal(TimeSpan.FromSeconds(2), options.PollInterval);
        Assert.Contains("Did you mean PollInterval?", failure.Message, StringComparison.Ordinal);
    }
}
