using System.Runtime.CompilerServices;
using System.Text;
using Microsoft.Data.Sqlite;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using RaftLog.Client.EntityFrameworkCore;
using RaftLog.Client.Hosting;
using RaftLog.Primitives;
using static RaftLog.Client.Tests.EntityFrameworkCore.InboxTests;

namespace RaftLog.Client.Tests.EntityFrameworkCore;

/// <summary>An inbox whose database loses transactions, or fails for reasons other than the record.</summary>
public class InboxFailureTests
{
    private static readonly TopicPartition Orders = new("orders", 0);

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_effects_that_a_failover_has_lost_are_repeated_in_order(bool restarts)
    {
        await using var scene = await Scene.StartAsync();
        await SendAsync(scene, "kept");
        var host = await StartAsync(scene);
        await scene.EffectsUntilAsync("kept");
        await scene.ExecuteAsync("""CREATE TABLE "Replica" AS SELECT * FROM "RaftLogInbox" """);
        await SendAsync(scene, "lost");
        await scene.EffectsUntilAsync("lost");
        if (restarts)
            await host.StopAsync(Ct);

        await FailOverAsync(scene);
        await SendAsync(scene, "last");
        if (restarts)
            await StartAsync(scene);

        Assert.Equal(["kept", "lost", "last"], await scene.EffectsUntilAsync("last"));
    }

    [Fact]
    public async Task A_new_owner_notices_the_loss_of_its_predecessors_effects_and_repeats_their_outbox_ids()
    {
        await using var scene = await Scene.StartAsync();
        await scene.Broker.CreateTopicAsync("receipts", cancellationToken: Ct);
        await SendAsync(scene, "kept");
        var host = await StartAsync(scene, AddReceiptAsync);
        await scene.EffectsUntilAsync("kept");
        await scene.ExecuteAsync("""CREATE TABLE "Replica" AS SELECT * FROM "RaftLogInbox" """);
        await SendAsync(scene, "lost");
        await scene.EffectsUntilAsync("lost");
        await host.StopAsync(Ct);
        var isAssigned = false;
        await StartAsync(scene, AddReceiptAsync, o =>
            o.OnPartitionsAssigned = (_, _) => new(Task.FromResult(isAssigned = true))
        );
        await Waiting.UntilAsync(() => Volatile.Read(ref isAssigned));
        await SendAsync(
            scene,
            "lost",
            new() { Headers = [new("raftlog-origin", OriginOf((await scene.ReadRecordsAsync("orders", 2))[1]))] }
        );
        await Waiting.UntilAsync(async () =>
            (await scene.Client.Admin.ListGroupOffsetsAsync("billing", Ct))[Orders] == 3
        );

        await FailOverAsync(scene);
        await SendAsync(scene, "last");

        Assert.Equal(["kept", "lost", "last"], await scene.EffectsUntilAsync("last"));
        var receipts = await scene.ReadRecordsAsync("receipts", 4);
        Assert.Equal(3, receipts.DistinctBy(static each => each.Headers.GetText(OutboxOptions.IdHeader)).Count());

        static Task AddReceiptAsync(Shop shop) => shop.AddRecordAsync("receipts", "k", "receipt", ct: Ct);

        static byte[] OriginOf(ConsumedRecord<string, string> record) =>
            Encoding.UTF8.GetBytes($"0@{record.Offset}@{record.Timestamp.ToUnixTimeMilliseconds()}");
    }

    [Fact]
    public async Task A_statement_that_commits_implicitly_does_not_commit_the_mark()
    {
        Assert.SkipUnless(Scene.IsMySql, "Only MySQL commits implicitly.");
        await using var scene = await Scene.StartAsync();
        await SendAsync(scene, "first");
        var attempts = 0;

        await StartAsync(scene, async shop =>
        {
            await shop.Database.ExecuteSqlRawAsync("TRUNCATE TABLE Accounts", Ct);
            if (Interlocked.Increment(ref attempts) == 1)
                throw new FormatException("The first attempt fails.");
        });

        await SendAsync(scene, "last");
        Assert.Equal(["first", "last"], await scene.EffectsUntilAsync("last"));
    }

    [Fact]
    public async Task The_work_after_an_implicit_commit_stays_atomic()
    {
        Assert.SkipUnless(Scene.IsMySql, "Only MySQL commits implicitly.");
        await using var scene = await Scene.StartAsync();
        await SendAsync(scene, "first");
        var attempts = 0;

        await StartAsync(scene, async shop =>
        {
            await shop.Database.ExecuteSqlRawAsync("TRUNCATE TABLE Accounts", Ct);
            if (Interlocked.Increment(ref attempts) > 1)
                return;
            shop.Add(new Effect { Text = "of the failed attempt" });
            await shop.SaveChangesAsync(Ct);
            shop.Update(new Account { Id = 1 });
        });

        await SendAsync(scene, "last");
        Assert.Equal(["first", "last"], await scene.EffectsUntilAsync("last"));
    }

    [Fact]
    public async Task Two_clusters_with_the_same_names_keep_their_progress_apart()
    {
        await using var scene = await Scene.StartAsync();
        await using var other = await Scene.StartAsync();
        await SendAsync(scene, "first");
        await SendAsync(other, "second");

        await StartAsync(scene);
        await scene.StartInstanceAsync(
            static o => o.RunsRelay = false,
            b =>
                b.AddInbox<Shop>()
                    .AddHandler<InboxTests.Records, string, string>(static o =>
                        (o.GroupId, o.Topics) = ("billing", ["orders"])
                    )
                    .Services.PostConfigure<RaftLogClientOptions>(o =>
                        o.BootstrapServers = other.Broker.BootstrapServers
                    )
        );

        await scene.EffectsUntilAsync("first");
        await scene.EffectsUntilAsync("second");
        Assert.Equal(2, await scene.CountAsync("RaftLogInbox") - await scene.CountMarksAsync());
    }

    [Fact]
    public async Task A_failed_write_of_the_progress_is_logged()
    {
        Assert.SkipWhen(Scene.HasServer, "uses SQLite");
        await using var scene = await Scene.StartAsync();
        await scene.ExecuteAsync(
            "CREATE TRIGGER Deny BEFORE UPDATE ON RaftLogInbox BEGIN SELECT RAISE(ABORT, 'no updates'); END"
        );
        await SendAsync(scene, "last");
        var host = await StartAsync(scene);
        await scene.EffectsUntilAsync("last");

        await host.StopAsync(Ct);

        Assert.Contains(scene.Logs.Lines, static line => line.Text.Contains("no updates", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Middleware_may_choose_the_database_if_the_default_one_lacks_the_table()
    {
        await using var scene = await Scene.StartAsync();
        await using var tenant = await Scene.StartAsync();
        await scene.ExecuteAsync("""DROP TABLE "RaftLogInbox" """);
        await SendAsync(scene, "tea");

        await scene.StartInstanceAsync(isPooled: false, add: b =>
            b.AddMiddleware<TenantChoice>()
                .AddInbox<Shop>()
                .AddHandler<InboxTests.Records, string, string>(static o =>
                    (o.GroupId, o.Topics) = ("billing", ["orders"])
                )
                .Services.AddSingleton(tenant)
        );

        Assert.Equal(["tea"], await tenant.EffectsUntilAsync("tea"));
    }

    [Fact]
    public async Task A_handler_sees_what_others_commit_after_the_inboxs_query()
    {
        Assert.SkipUnless(
            Scene.HasServer,
            "SQLite has one writer at a time; needs RAFTLOG_POSTGRES or RAFTLOG_MARIADB"
        );
        await using var scene = await Scene.StartAsync();
        await SendAsync(scene, "tea");

        await StartAsync(scene, async shop =>
        {
            await scene.ExecuteAsync("""INSERT INTO "Effects" ("Text") VALUES ('other')""");
            shop.Add(new Effect { Text = $"saw {await shop.Effects.CountAsync(Ct)}" });
        });

        Assert.Contains("saw 1", await scene.EffectsUntilAsync("tea"));
    }

    [Fact]
    public async Task An_operators_seek_is_not_undone()
    {
        await using var scene = await Scene.StartAsync();
        await SendAsync(scene, "first");
        var host = await StartAsync(scene);
        await scene.EffectsUntilAsync("first");
        await host.StopAsync(Ct);
        await SendAsync(scene, "skipped");
        await SendAsync(scene, "last");

        await scene.Client.Admin.AlterGroupOffsetsAsync(
            "billing",
            new Dictionary<TopicPartition, long> { [Orders] = 2 },
            Ct
        );
        await StartAsync(scene);

        Assert.Equal(["first", "last"], await scene.EffectsUntilAsync("last"));
    }

    [Fact]
    public async Task An_emptied_database_repeats_nothing()
    {
        await using var scene = await Scene.StartAsync();
        await SendAsync(scene, "first");
        await StartAsync(scene);
        await scene.EffectsUntilAsync("first");

        await scene.ExecuteAsync("""DELETE FROM "RaftLogInbox" """);
        await SendAsync(scene, "last");

        Assert.Equal(["first", "last"], await scene.EffectsUntilAsync("last"));
    }

    [Theory]
    [InlineData("busy")]
    [InlineData("conflict")]
    [InlineData("full")]
    [InlineData("full in MySQL")]
    public async Task A_conflict_or_a_transient_error_uses_up_no_attempt(string error)
    {
        await using var scene = await Scene.StartAsync();
        await SendAsync(scene, "last");
        var failures = 0;

        await StartAsync(
            scene,
            _ =>
                ++failures > 3
                    ? Task.CompletedTask
                    : throw (
                        error switch
                        {
                            "busy" => new Scene.BusyException(),
                            "conflict" => new DbUpdateConcurrencyException(),
                            "full in MySQL" => new SqliteException("", 0) { Data = { ["Server Error Code"] = 1114 } },
                            _ => new SqliteException("SQLite Error 13: 'database or disk is full'.", 13),
                        }
                    ),
            static o => (o.AttemptsMax, o.RetryRules) = (1, [RetryRule.Skip<Exception>()])
        );

        Assert.Equal(["last"], await scene.EffectsUntilAsync("last"));
    }

    [Fact]
    public async Task A_repeat_after_a_conflict_gets_the_value_as_it_was_sent()
    {
        await using var scene = await Scene.StartAsync();
        await SendAsync(scene, """["last"]""");

        await scene.StartInstanceAsync(
            static o => o.RunsRelay = false,
            static b =>
                b.AddInbox<Shop>()
                    .AddHandler<ChangesValue, string, List<string>>(static o =>
                        (o.GroupId, o.Topics, o.ValueDeserializer) = (
                            "billing",
                            ["orders"],
                            Serdes.Json<List<string>>()
                        )
                    )
                    .Services.AddSingleton(new StrongBox<int>())
        );

        Assert.Equal(["last"], await scene.EffectsUntilAsync("last"));
    }

    [Fact]
    public async Task Options_that_cannot_reach_their_database_use_up_no_attempt()
    {
        await using var scene = await Scene.StartAsync();
        var failures = 0;
        await scene.StartInstanceAsync(
            static o => o.RunsRelay = false,
            static b =>
                b.AddInbox<Shop>()
                    .AddHandler<InboxTests.Records, string, string>(static o =>
                        (o.GroupId, o.Topics, o.AttemptsMax, o.RetryRules) = (
                            "billing",
                            ["orders"],
                            1,
                            [RetryRule.Skip<Exception>()]
                        )
                    ),
            _ =>
            {
                if (Interlocked.Decrement(ref failures) >= 0)
                    throw new Scene.BusyException();
            },
            isPooled: false
        );

        Volatile.Write(ref failures, 3);
        await SendAsync(scene, "last");

        Assert.Equal(["last"], await scene.EffectsUntilAsync("last"));
    }

    [Fact]
    public async Task A_value_that_breaks_the_connection_counts_against_its_record()
    {
        Assert.SkipUnless(Scene.HasServer && !Scene.IsMySql, "needs RAFTLOG_POSTGRES");
        await using var scene = await Scene.StartAsync();
        await SendAsync(scene, "local time");
        await SendAsync(scene, "last");

        await StartAsync(
            scene,
            static shop =>
            {
                var zone = TimeSpan.FromHours(shop.Effects.Local.Single().Text == "last" ? 0 : 1);
                return shop.Database.ExecuteSqlAsync($"SELECT {DateTimeOffset.UnixEpoch.ToOffset(zone)}", Ct);
            },
            static o => (o.AttemptsMax, o.RetryRules) = (1, [RetryRule.Skip<SystemException>()])
        );

        Assert.Equal(["last"], await scene.EffectsUntilAsync("last"));
    }

    [Fact]
    public async Task A_conflict_that_never_ends_counts_against_its_record()
    {
        await using var scene = await Scene.StartAsync();
        await SendAsync(scene, "stale");
        await SendAsync(scene, "last");

        await StartAsync(
            scene,
            static shop =>
                shop.Effects.Local.Single().Text == "stale"
                    ? throw new DbUpdateConcurrencyException()
                    : Task.CompletedTask,
            static o => (o.AttemptsMax, o.RetryRules) = (1, [RetryRule.Skip<Exception>()])
        );

        Assert.Equal(["last"], await scene.EffectsUntilAsync("last"));
    }

    [Fact]
    public async Task A_record_that_another_group_has_redriven_has_no_second_effect()
    {
        await using var scene = await Scene.StartAsync();
        var now = DateTimeOffset.UtcNow;
        await SendAsync(scene, "tea", new() { Timestamp = now });
        var origin = Encoding.UTF8.GetBytes($"0@0@{now.ToUnixTimeMilliseconds()}");
        await SendAsync(scene, "tea", new() { Headers = [new("raftlog-origin", origin)] });
        await SendAsync(scene, "last");

        await StartAsync(scene);

        Assert.Equal(["tea", "last"], await scene.EffectsUntilAsync("last"));
    }

    /// <summary>Puts the replica's rows in place of the inbox's, and removes the effect that it lacks.</summary>
    /// <remarks>No transaction spans a failover, so a server must lock the table.</remarks>
    private static Task FailOverAsync(Scene scene)
    {
        var (begin, end) =
            Scene.IsMySql ? ("""LOCK TABLES "RaftLogInbox" WRITE, "Effects" WRITE, "Replica" READ""", "UNLOCK TABLES")
            : Scene.HasServer ? ("""BEGIN; LOCK TABLE "RaftLogInbox" """, "COMMIT")
            : ("BEGIN", "COMMIT");
        return scene.ExecuteAsync(
            $"""
            {begin};
            DELETE FROM "RaftLogInbox";
            INSERT INTO "RaftLogInbox" SELECT * FROM "Replica";
            DELETE FROM "Effects" WHERE "Text" = 'lost';
            {end}
            """
        );
    }

    internal sealed class ChangesValue(Shop shop, StrongBox<int> calls) : IRecordHandler<string, List<string>>
    {
        public ValueTask HandleAsync(ConsumedRecord<string, List<string>> record, CancellationToken ct)
        {
            Assert.NotNull(record.Value);
            shop.AddRange(record.Value.Select(static text => new Effect { Text = text }));
            record.Value.Insert(0, "changed");
            return ++calls.Value == 1 ? throw new DbUpdateConcurrencyException() : default;
        }
    }

    internal sealed class TenantChoice(Shop shop, Scene tenant) : IHandlerMiddleware
    {
        public async ValueTask InvokeAsync<TKey, TValue>(
            HandlerContext<TKey, TValue> context,
            Func<CancellationToken, ValueTask> next,
            CancellationToken ct
        )
        {
            await using (var other = tenant.OpenShop())
                shop.Database.SetConnectionString(other.Database.GetConnectionString());
            await next(ct);
        }
    }
}
