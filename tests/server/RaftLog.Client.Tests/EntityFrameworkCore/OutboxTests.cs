using System.Data.Common;
using System.Transactions;
using Microsoft.Data.Sqlite;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using RaftLog.Client.EntityFrameworkCore;

namespace RaftLog.Client.Tests.EntityFrameworkCore;

/// <summary>Adding records, and publishing them while nothing fails but the application's transactions.</summary>
public class OutboxTests
{
    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_save_that_a_reader_blocks_does_not_succeed_in_SQLite_without_WAL(bool isRecord)
    {
        Assert.SkipWhen(Scene.HasServer, "Only SQLite has this journal mode.");
        await using var scene = await Scene.StartAsync();
        await scene.ExecuteAsync("PRAGMA journal_mode = DELETE");
        var host = await scene.StartInstanceAsync(static o => o.RunsRelay = false);
        await using var scope = host.Services.CreateAsyncScope();
        var shop = scope.ServiceProvider.GetRequiredService<Shop>();
        shop.Database.SetCommandTimeout(1);
        ((SqliteConnection)shop.Database.GetDbConnection()).DefaultTimeout = 1;
        if (isRecord)
            await shop.AddRecordAsync("orders", "k", "v", ct: Ct);
        else
            shop.Add(new Effect { Text = "alone" });

        await using (var other = new SqliteConnection(shop.Database.GetConnectionString()))
        {
            await other.OpenAsync(Ct);
            await using var query = new SqliteCommand("SELECT name FROM sqlite_master", other);
            await using var reader = await query.ExecuteReaderAsync(Ct);
            Assert.True(await reader.ReadAsync(Ct));

            var failure = await Assert.ThrowsAnyAsync<Exception>(() => shop.SaveChangesAsync(Ct));

            Assert.Contains("database is locked", failure.GetBaseException().Message, StringComparison.Ordinal);
        }

        Assert.Equal(1, await shop.SaveChangesAsync(Ct));
        Assert.Equal(1, await scene.CountAsync("RaftLogOutbox") + await shop.Effects.CountAsync(Ct));
        Assert.Equal(AutoTransactionBehavior.WhenNeeded, shop.Database.AutoTransactionBehavior);
    }

    [Fact]
    public async Task Only_committed_records_are_published_and_each_commit_wakes_the_relay()
    {
        await using var scene = await Scene.StartAsync();
        var host = await scene.StartInstanceAsync(static o => o.PollInterval = TimeSpan.FromHours(1));
        await using var scope = host.Services.CreateAsyncScope();
        var shop = scope.ServiceProvider.GetRequiredService<Shop>();

        foreach (var commits in (bool[])[false, true])
        {
            await shop
                .Database.CreateExecutionStrategy()
                .ExecuteAsync(async () =>
                {
                    await using var transaction = await shop.Database.BeginTransactionAsync(Ct);
                    await shop.AddRecordAsync("orders", "k", $"commits={commits}", ct: Ct);
                    await shop.SaveChangesAsync(Ct);
                    await (commits ? transaction.CommitAsync(Ct) : transaction.RollbackAsync(Ct));
                });
        }

        await shop.AddRecordAsync("orders", "k", "never saved", ct: Ct);
        await Scene.SaveAsync(host, "orders", "k:saved");
        Assert.Equal(["k:commits=True", "k:saved"], await scene.ReadAsync("orders"));
    }

    [Fact]
    public async Task An_unsaved_record_fails_the_commit_of_its_transaction_and_a_save_after_the_rollback()
    {
        await using var scene = await Scene.StartAsync();
        var host = await scene.StartInstanceAsync();
        await using var scope = host.Services.CreateAsyncScope();
        var shop = scope.ServiceProvider.GetRequiredService<Shop>();

        await shop
            .Database.CreateExecutionStrategy()
            .ExecuteAsync(async () =>
            {
                await using var transaction = await shop.Database.BeginTransactionAsync(Ct);
                await shop.AddRecordAsync("orders", "k", "rolled back", ct: Ct);
                await Assert.ThrowsAsync<InvalidOperationException>(() => transaction.CommitAsync(Ct));
            });
        await Assert.ThrowsAsync<InvalidOperationException>(() => shop.SaveChangesAsync(Ct));

        shop.ChangeTracker.Clear();
        await shop.AddRecordAsync("orders", "k", "later", ct: Ct);
        await shop.SaveChangesAsync(Ct);
        Assert.Equal(["k:later"], await scene.ReadAsync("orders"));
    }

    [Fact]
    public async Task The_relay_does_not_run_the_applications_save_and_a_repeated_registration_is_harmless()
    {
        await using var scene = await Scene.StartAsync();
        var writer = await scene.StartInstanceAsync(static o => o.RunsRelay = false, static b => b.AddOutbox<Shop>());
        await Scene.SaveAsync(writer, "orders", "k:1");

        await scene.StartInstanceAsync(database: static o => o.AddInterceptors(new NeedsUser()));

        Assert.Equal(["k:1"], await scene.ReadAsync("orders"));
    }

    [Fact]
    public async Task The_records_of_one_context_keep_their_order_across_batches()
    {
        await using var scene = await Scene.StartAsync();
        var host = await scene.StartInstanceAsync();
        string[] records =
        [
            .. Enumerable.Range(0, 2500).Select(static n => $"k:{n}{new string('x', n % 500 == 0 ? 50_000 : 0)}"),
        ];

        await Scene.SaveAsync(host, "orders", records);

        Assert.Equal(records, await scene.ReadAsync("orders"));
    }

    [Fact]
    public async Task A_save_that_the_execution_strategy_repeats_publishes_its_record_once()
    {
        await using var scene = await Scene.StartAsync();
        var failure = new FailingInsert();
        var host = await scene.StartInstanceAsync(database: o => o.AddInterceptors(failure));

        await Scene.SaveAsync(host, "orders", "k:1", "k:2");

        Assert.True(failure.HasFailed);
        Assert.Equal(["k:1", "k:2"], await scene.ReadAsync("orders"));
    }

    [Fact]
    public async Task A_backlog_is_not_scanned_for_each_of_its_rows()
    {
        Assert.SkipUnless(Scene.IsMySql, "Only MySQL counts its index reads.");
        const int Rows = 5000;
        await using var scene = await Scene.StartAsync();
        var writer = await scene.StartInstanceAsync(static o => o.RunsRelay = false);
        await Scene.SaveAsync(writer, "orders", Enumerable.Range(0, Rows).Select(static i => $"k{i}:v"));
        var before = await CountIndexReadsAsync();

        await scene.StartInstanceAsync();

        Assert.Equal(Rows, (await scene.ReadAsync("orders")).Count);
        Assert.InRange(await CountIndexReadsAsync() - before, 0, Rows * 1000);

        async Task<long> CountIndexReadsAsync()
        {
            await using var shop = scene.OpenShop();
            return await shop
                .Database.SqlQueryRaw<long>(
                    "SELECT CAST(VARIABLE_VALUE AS SIGNED) AS Value FROM information_schema.GLOBAL_STATUS WHERE VARIABLE_NAME = 'HANDLER_READ_NEXT'"
                )
                .SingleAsync(Ct);
        }
    }

    [Theory]
    [InlineData(1)]
    [InlineData(1000)]
    public async Task A_transaction_that_commits_late_is_not_passed_over_and_blocks_no_other(int others)
    {
        List<string> fast = [.. Enumerable.Range(1, others).Select(static i => $"fast:{i}")];
        Assert.SkipUnless(
            Scene.HasServer,
            "SQLite has one writer at a time; needs RAFTLOG_POSTGRES or RAFTLOG_MARIADB"
        );
        await using var scene = await Scene.StartAsync();
        var host = await scene.StartInstanceAsync();
        await using var scope = host.Services.CreateAsyncScope();
        var shop = scope.ServiceProvider.GetRequiredService<Shop>();

        await shop
            .Database.CreateExecutionStrategy()
            .ExecuteAsync(async () =>
            {
                using var ambient = new TransactionScope(TransactionScopeAsyncFlowOption.Enabled);
                await shop.AddRecordAsync("orders", "slow", "1", ct: Ct);
                await shop.SaveChangesAsync(Ct);
                using (new TransactionScope(TransactionScopeOption.Suppress, TransactionScopeAsyncFlowOption.Enabled))
                {
                    await Scene.SaveAsync(host, "orders", fast);
                    Assert.Equal(fast, await scene.ReadAsync("orders"));
                }

                ambient.Complete();
            });

        Assert.Equal([.. fast, "slow:1"], await scene.ReadAsync("orders"));
    }

    [Fact]
    public async Task A_record_that_could_never_be_sent_is_not_added()
    {
        await using var scene = await Scene.StartAsync();
        var host = await scene.StartInstanceAsync(add: static b =>
            b.AddProducer<int, string>(static o => o.CustomPartitioner = static (_, _, _, _) => 0)
        );
        await using var scope = host.Services.CreateAsyncScope();
        var shop = scope.ServiceProvider.GetRequiredService<Shop>();
        await using var foreign = scene.OpenShop();

        await Assert.ThrowsAsync<ArgumentException>("topic", () => shop.AddRecordAsync("my orders", "k", "v", ct: Ct));
        await Assert.ThrowsAsync<ArgumentException>("options", () => shop.AddRecordAsync("orders", 1, "v", ct: Ct));
        await Assert.ThrowsAsync<InvalidOperationException>(() => foreign.AddRecordAsync("orders", "k", "v", ct: Ct));

        Assert.False(shop.ChangeTracker.HasChanges());
    }

    [Fact]
    public async Task A_model_without_the_tables_fails_the_startup()
    {
        var builder = new HostApplicationBuilder(new HostApplicationBuilderSettings { DisableDefaults = true });
        builder
            .Services.AddDbContextFactory<Bare>(static o => o.UseSqlite("Data Source=:memory:"))
            .AddRaftLog()
            .AddOutbox<Bare>();
        await using var host = (IAsyncDisposable)builder.Build();

        var failure = await Assert.ThrowsAsync<InvalidOperationException>(() => ((IHost)host).StartAsync(Ct));

        Assert.StartsWith(
            "AddOutbox<Bare>: The model lacks the table RaftLogOutbox. Call modelBuilder.AddOutboxTables()",
            failure.Message,
            StringComparison.Ordinal
        );
    }

    internal sealed class Bare(DbContextOptions<Bare> options) : DbContext(options);

    private sealed class NeedsUser : SaveChangesInterceptor
    {
        public override ValueTask<InterceptionResult<int>> SavingChangesAsync(
            DbContextEventData eventData,
            InterceptionResult<int> result,
            CancellationToken cancellationToken = default
        ) => throw new InvalidOperationException("There is no request.");
    }

    /// <summary>Fails the first insertion into the outbox, after the database has executed it.</summary>
    private sealed class FailingInsert : DbCommandInterceptor
    {
        internal bool HasFailed { get; private set; }

        public override async ValueTask<DbDataReader> ReaderExecutedAsync(
            DbCommand command,
            CommandExecutedEventData eventData,
            DbDataReader result,
            CancellationToken cancellationToken = default
        )
        {
            if (
                HasFailed
                || !command
                    .CommandText.Replace('`', '"')
                    .Contains("INSERT INTO \"RaftLogOutbox\"", StringComparison.Ordinal)
            )
                return result;
            HasFailed = true;
            await result.DisposeAsync();
            throw new TimeoutException();
        }
    }
}
