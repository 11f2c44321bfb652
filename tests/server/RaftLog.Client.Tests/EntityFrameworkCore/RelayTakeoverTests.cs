using System.Data.Common;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.Extensions.DependencyInjection;

namespace RaftLog.Client.Tests.EntityFrameworkCore;

/// <summary>
/// Stops a relay before and after each database command of its first term, while another relay takes over. Whatever it
/// then does, the topic may only repeat a run of records, and must end with the last.
/// </summary>
public class RelayTakeoverTests
{
    /// <summary>The lease takes five commands, the first batch four, and the retry of held records one.</summary>
    private const int Commands = 10;

    private static readonly TimeSpan LeaseTimeout = TimeSpan.FromMilliseconds(300);

    public static TheoryData<int, bool> Points { get; } =
    [.. from point in Enumerable.Range(1, 2 * Commands) from crashes in (bool[])[false, true] select (point, crashes)];

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(8)] // it has the lease, and has not fenced yet
    [InlineData(12)] // it has read a batch
    [InlineData(13)] // it has published the batch
    [InlineData(14)] // the lease has the batch's ids
    public Task A_relay_that_resumes_after_a_takeover_reorders_nothing(int point) =>
        TakeOverAsync(point, crashes: false);

    [Theory]
    [Slow(SlowBecause.RealTime)]
    [MemberData(nameof(Points))]
    public Task A_relay_may_pause_or_fail_at_any_command(int point, bool crashes) => TakeOverAsync(point, crashes);

    [Fact]
    [Slow(SlowBecause.RealTime)]
    public async Task A_relay_that_cannot_reach_the_cluster_gives_way()
    {
        await using var scene = await Scene.StartAsync();
        await using var gone = await Scene.StartAsync();
        await gone.Broker.CrashAsync();
        var isolated = await scene.StartInstanceAsync(add: b =>
            b.Services.PostConfigure<RaftLogClientOptions>(o => o.BootstrapServers = gone.Broker.BootstrapServers)
        );
        await Waiting.UntilAsync(async () => await scene.CountAsync("RaftLogOutboxLease") == 1);
        await Scene.SaveAsync(isolated, "orders", "k:1");

        await scene.StartInstanceAsync();

        Assert.Equal(["k:1"], await scene.ReadAsync("orders"));
    }

    [Fact]
    public async Task A_relay_follows_the_application_to_another_database()
    {
        await using var old = await Scene.StartAsync();
        await using var next = await Scene.StartAsync();
        var current = old;
        var host = await old.StartInstanceAsync(
            static o => o.LeaseTimeout = LeaseTimeout,
            b =>
                b.Services.AddScoped(services =>
                {
                    var shop = new Shop(services.GetRequiredService<DbContextOptions<Shop>>());
                    using var wanted = Volatile.Read(ref current).OpenShop();
                    shop.Database.SetConnectionString(wanted.Database.GetConnectionString());
                    return shop;
                })
        );
        await Waiting.UntilAsync(async () => await old.CountAsync("RaftLogOutboxLease") == 2);

        Volatile.Write(ref current, next);

        await Scene.SaveAsync(host, "orders", "k:1");
        Assert.Equal(1, (await old.ReadRecordsAsync("orders", 1)).Count(static each => each.Value == "1"));
        Assert.Equal(2, await next.CountAsync("RaftLogOutboxLease"));
        await host.StopAsync(Ct);
    }

    [Fact]
    public async Task A_relay_that_could_not_store_its_published_ids_does_not_repeat_them()
    {
        await using var scene = await Scene.StartAsync();
        await Scene.SaveAsync(await scene.StartInstanceAsync(static o => o.RunsRelay = false), "orders", "k:1");

        await scene.StartInstanceAsync(database: static o => o.AddInterceptors(new LockedLease()));

        Assert.Equal(["k:1"], await scene.ReadAsync("orders"));
    }

    [Fact]
    public async Task A_stopping_relay_publishes_the_last_records_and_hands_its_lease_over()
    {
        await using var scene = await Scene.StartAsync();
        var first = await scene.StartInstanceAsync();
        await Scene.SaveAsync(first, "orders", "k:1");
        await scene.ReadAsync("orders");
        await Scene.SaveAsync(first, "orders", "k:2");

        await first.StopAsync(Ct);

        Assert.Equal(0, await scene.CountAsync("RaftLogOutbox"));
        var second = await scene.StartInstanceAsync(static o => o.LeaseTimeout = TimeSpan.FromHours(1));
        await Scene.SaveAsync(second, "orders", "k:3");
        Assert.Equal(["k:1", "k:2", "k:3"], await scene.ReadAsync("orders"));
    }

    [Fact]
    [Slow(SlowBecause.RealTime)]
    public async Task A_relay_that_stops_with_a_backlog_warns()
    {
        await using var scene = await Scene.StartAsync();
        var writer = await scene.StartInstanceAsync(static o => o.RunsRelay = false);
        var refill = new AfterDeletion(() => Scene.SaveAsync(writer, "orders", "k:1"));
        await Scene.SaveAsync(writer, "orders", "k:1");
        var job = await scene.StartInstanceAsync(database: o => o.AddInterceptors(refill));

        await job.StopAsync(Ct);

        Assert.Equal(1, await scene.CountAsync("RaftLogOutbox"));
        Assert.Contains(scene.Logs.Lines, static line =>
            line.Text.Contains("WaitForOutboxAsync", StringComparison.Ordinal)
        );
    }

    [Fact]
    public async Task A_short_job_waits_for_the_lease_of_a_crashed_relay()
    {
        await using var scene = await Scene.StartAsync();
        var crashed = await scene.StartInstanceAsync();
        await Waiting.UntilAsync(async () => await scene.CountAsync("RaftLogOutboxLease") == 2);
        await crashed.StopAsync(Ct);
        await scene.ExecuteAsync("""UPDATE "RaftLogOutboxLease" SET "Owner" = 'crashed' WHERE "Id" = 1""");
        var job = await scene.StartInstanceAsync(static o => o.LeaseTimeout = TimeSpan.FromSeconds(2));
        await Scene.SaveAsync(job, "orders", "k:1");

        await job.StopAsync(Ct);

        Assert.Equal(0, await scene.CountAsync("RaftLogOutbox"));
    }

    private static async Task TakeOverAsync(int point, bool crashes)
    {
        await using var scene = await Scene.StartAsync();
        var writer = await scene.StartInstanceAsync(static o => o.RunsRelay = false);
        await Scene.SaveAsync(writer, "orders", "k:1", "k:2");
        var pause = new Pause(point, crashes);
        var old = await scene.StartInstanceAsync(database: o => o.AddInterceptors(pause));
        await pause.Reached.Task.WaitAsync(Ct);

        await scene.StartInstanceAsync(static o => o.LeaseTimeout = LeaseTimeout);
        await Scene.SaveAsync(writer, "orders", "k:3");
        await scene.ReadAsync("orders");
        pause.Resumed.SetResult();
        await old.StopAsync(Ct);
        Assert.Equal("k:3", (await scene.ReadAsync("orders"))[^1]);
        await Scene.SaveAsync(writer, "orders", "k:4");

        var published = await scene.ReadAsync("orders");
        Assert.Equal(["k:1", "k:2", "k:3", "k:4"], published.Distinct());
        Assert.Equal("k:4", published[^1]);
    }

    /// <summary>Fails the first two writes of published ids: the renewal, and the release after it.</summary>
    private sealed class LockedLease : DbCommandInterceptor
    {
        private int _writes;

        public override ValueTask<InterceptionResult<int>> NonQueryExecutingAsync(
            DbCommand command,
            CommandEventData eventData,
            InterceptionResult<int> result,
            CancellationToken cancellationToken = default
        ) =>
            command.Parameters.Cast<DbParameter>().Any(static each => each.Value is byte[] { Length: > 0 })
            && Interlocked.Increment(ref _writes) <= 2
                ? throw new IOException("The table is locked.")
                : new(result);
    }

    private sealed class AfterDeletion(Func<Task> action) : DbCommandInterceptor
    {
        public override async ValueTask<int> NonQueryExecutedAsync(
            DbCommand command,
            CommandExecutedEventData eventData,
            int result,
            CancellationToken cancellationToken = default
        )
        {
            if (command.CommandText.StartsWith("DELETE", StringComparison.Ordinal))
                await action();
            return result;
        }
    }

    /// <summary>Blocks the relay at one point, where each command has one before it and one after it.</summary>
    private sealed class Pause(int point, bool crashes) : DbCommandInterceptor
    {
        private int _passed;

        internal TaskCompletionSource Reached { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        internal TaskCompletionSource Resumed { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public override ValueTask<InterceptionResult<DbDataReader>> ReaderExecutingAsync(
            DbCommand command,
            CommandEventData eventData,
            InterceptionResult<DbDataReader> result,
            CancellationToken cancellationToken = default
        ) => PassAsync(command, result);

        public override ValueTask<DbDataReader> ReaderExecutedAsync(
            DbCommand command,
            CommandExecutedEventData eventData,
            DbDataReader result,
            CancellationToken cancellationToken = default
        ) => PassAsync(command, result);

        public override ValueTask<InterceptionResult<int>> NonQueryExecutingAsync(
            DbCommand command,
            CommandEventData eventData,
            InterceptionResult<int> result,
            CancellationToken cancellationToken = default
        ) => PassAsync(command, result);

        public override ValueTask<int> NonQueryExecutedAsync(
            DbCommand command,
            CommandExecutedEventData eventData,
            int result,
            CancellationToken cancellationToken = default
        ) => PassAsync(command, result);

        private async ValueTask<T> PassAsync<T>(DbCommand command, T result)
        {
            // The monitor's query is not the relay's.
            if (
                command.CommandText.Contains("CreatedAtMs", StringComparison.Ordinal)
                || Interlocked.Increment(ref _passed) != point
            )
                return result;
            Reached.SetResult();
            await Resumed.Task;
            return crashes ? throw new IOException("The connection is lost.") : result;
        }
    }
}
