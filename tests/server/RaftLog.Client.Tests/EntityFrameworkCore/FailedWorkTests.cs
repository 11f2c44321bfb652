using System.Transactions;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.EntityFrameworkCore.Storage;
using Microsoft.Extensions.DependencyInjection;
using RaftLog.Client.EntityFrameworkCore;
using RaftLog.Client.Tests.EntityFrameworkCore.Model;

namespace RaftLog.Client.Tests.EntityFrameworkCore;

/// <summary>The failures of a unit of work that <see cref="OutboxModelTests"/> does not generate.</summary>
public class FailedWorkTests
{
    private readonly Faults _faults = new();

    /// <summary>Runs in the next save.</summary>
    private Func<Task>? _hook;

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task After_a_conflict_only_the_applications_own_values_keep_their_record(bool databaseWins) =>
        RunAsync(databaseWins ? [] : ["k:1"], async shop =>
        {
            var account = shop.Attach(new Account { Id = 1, Version = Guid.NewGuid() });
            account.Entity.Entries = "new";
            await Faults.AddRecordAsync(shop, 1);
            await Assert.ThrowsAsync<DbUpdateConcurrencyException>(() => shop.SaveChangesAsync(Ct));

            var stored = (await account.GetDatabaseValuesAsync(Ct))!;
            account.OriginalValues.SetValues(stored);
            if (databaseWins)
                account.CurrentValues.SetValues(stored);

            await (databaseWins ? AssertInDoubtAsync(shop) : shop.SaveChangesAsync(Ct));
        });

    [Theory]
    [InlineData("before")]
    [InlineData("after")]
    public Task A_record_that_precedes_a_savepoint_is_not_lost_with_it(string savepoint) =>
        RunAsync(["k:1"], async shop =>
        {
            await using var transaction = await shop.Database.BeginTransactionAsync(Ct);
            await Faults.AddRecordAsync(shop, 1);
            await transaction.CreateSavepointAsync("before", Ct);
            await shop.SaveChangesAsync(Ct);
            await transaction.CreateSavepointAsync("after", Ct);

            await transaction.RollbackToSavepointAsync(savepoint, Ct);

            if (savepoint == "before")
            {
                await Assert.ThrowsAsync<InvalidOperationException>(() => transaction.CommitAsync(Ct));
                await AssertInDoubtAsync(shop);
                shop.KeepRecords();
            }

            await shop.SaveChangesAsync(Ct);
            await transaction.CommitAsync(Ct);
        });

    [Fact]
    public Task A_rollback_to_a_savepoint_counts_after_an_interceptor_has_thrown() => RunAsync([], async shop =>
        {
            await using var transaction = await shop.Database.BeginTransactionAsync(Ct);
            await transaction.CreateSavepointAsync("s", Ct);
            await Faults.AddRecordAsync(shop, 1);
            _faults.Next = Fault.Validation;
            await Assert.ThrowsAsync<FormatException>(() => shop.SaveChangesAsync(Ct));
            _faults.Next = Fault.None;

            await transaction.RollbackToSavepointAsync("s", Ct);

            await AssertInDoubtAsync(shop);
        });

    [Fact]
    public Task An_inner_scope_does_not_store_the_record_of_an_outer_one() => RunAsync([], async shop =>
        {
            using var outer = new TransactionScope(TransactionScopeAsyncFlowOption.Enabled);
            await Faults.AddRecordAsync(shop, 1);

            using (new TransactionScope(TransactionScopeOption.RequiresNew, TransactionScopeAsyncFlowOption.Enabled))
                await AssertInDoubtAsync(shop);
        });

    [Theory]
    [InlineData("add", new[] { "k:1" })]
    [InlineData("withdraw", new string[0])]
    [InlineData("keep", new string[0])]
    public Task A_change_is_not_saved_without_the_record_that_could_not_be_added(string remedy, string[] published) =>
        RunAsync(published, async shop =>
        {
            var effect = shop.Add(new Effect { Text = "measured" });
            await Assert.ThrowsAnyAsync<Exception>(() =>
                shop.AddRecordAsync("orders", "k", "1", new() { Partition = -1 }, Ct)
            );

            var failure = await Assert.ThrowsAsync<InvalidOperationException>(() => shop.SaveChangesAsync(Ct));

            Assert.Contains("AddRecordAsync has failed for topic orders", failure.Message, StringComparison.Ordinal);
            if (remedy == "add")
                await Faults.AddRecordAsync(shop, 1);
            else if (remedy == "withdraw")
                effect.State = EntityState.Detached;
            else
                shop.KeepRecords();
            await shop.SaveChangesAsync(Ct);
        });

    [Fact]
    public async Task Each_of_several_hooks_is_awaited()
    {
        await using var scene = await Scene.StartAsync();
        var host = await scene.StartInstanceAsync(static o =>
        {
            o.OnSaving += static (_, _) => ValueTask.FromException(new FormatException());
            o.OnSaving += static (_, _) => ValueTask.CompletedTask;
        });
        await using var scope = host.Services.CreateAsyncScope();

        await Assert.ThrowsAsync<FormatException>(() =>
            scope.ServiceProvider.GetRequiredService<Shop>().SaveChangesAsync(Ct)
        );
    }

    [Fact]
    public Task A_scope_that_fails_after_a_record_was_added_puts_it_in_doubt() => RunAsync([], async shop =>
        {
            await Faults.AddRecordAsync(shop, 1);

            using (new TransactionScope(TransactionScopeAsyncFlowOption.Enabled))
                await shop.Accounts.ExecuteDeleteAsync(Ct);

            await AssertInDoubtAsync(shop);
        });

    [Fact]
    public Task A_transaction_that_is_repeated_with_unaccepted_changes_stores_their_events_once() =>
        RunAsync(["k:1"], async shop =>
        {
            shop.Add(new Effect { Text = "placed" });
            _faults.Events.Enqueue(1);
            foreach (var commits in (bool[])[false, true])
            {
                await using var transaction = await shop.Database.BeginTransactionAsync(Ct);
                await shop.SaveChangesAsync(acceptAllChangesOnSuccess: false, Ct);
                await (commits ? transaction.CommitAsync(Ct) : transaction.RollbackAsync(Ct));
            }
        });

    [Fact]
    public Task A_failed_save_that_no_savepoint_has_undone_cannot_commit() => RunAsync([], async shop =>
        {
            shop.Database.AutoSavepointsEnabled = false;
            await using var transaction = await shop.Database.BeginTransactionAsync(Ct);
            shop.Attach(new Account { Id = 1, Version = Guid.NewGuid() }).Entity.Entries = "new";
            await Faults.AddRecordAsync(shop, 1);
            await Assert.ThrowsAsync<DbUpdateConcurrencyException>(() => shop.SaveChangesAsync(Ct));
            shop.ChangeTracker.Clear();

            await Assert.ThrowsAsync<InvalidOperationException>(() => transaction.CommitAsync(Ct));
        });

    [Fact]
    public Task A_save_that_fails_in_its_detection_of_changes_is_not_repeated_with_other_values() =>
        RunAsync([], async shop =>
        {
            var account = await shop.Accounts.SingleAsync(Ct);
            account.Id = 2;
            await Faults.AddRecordAsync(shop, 1);
            await Assert.ThrowsAsync<InvalidOperationException>(() => shop.SaveChangesAsync(Ct));

            account.Id = 1;

            await AssertInDoubtAsync(shop);
        });

    [Fact]
    public Task An_update_is_no_repeat_of_a_failed_deletion() => RunAsync([], async shop =>
        {
            var account = shop.Remove(await shop.Accounts.SingleAsync(Ct));
            await Faults.AddRecordAsync(shop, 1);
            _faults.Next = Fault.Statement;
            await Assert.ThrowsAsync<DbUpdateException>(() => shop.SaveChangesAsync(Ct));

            account.State = EntityState.Modified;

            await AssertInDoubtAsync(shop);
        });

    [Fact]
    public Task A_transaction_with_other_work_is_no_repeat_of_one_that_has_rolled_back() =>
        RunAsync(
            [],
            async shop =>
            {
                await Faults.AddRecordAsync(shop, 1);
                await using var failed = await shop.Database.BeginTransactionAsync(Ct);
            },
            async shop =>
            {
                await using var audit = await shop.Database.BeginTransactionAsync(Ct);
                shop.Add(new Account { Id = 2 });
                await AssertInDoubtAsync(shop);
            }
        );

    [Theory]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public Task An_entity_is_not_saved_again_without_the_record_that_a_rollback_took(bool isEvent, bool clears) =>
        RunAsync([], async shop =>
        {
            var account = shop.Add(new Account { Id = 2 }).Entity;
            if (!isEvent)
                await Faults.AddRecordAsync(shop, 1);
            await using (await shop.Database.BeginTransactionAsync(Ct))
            {
                if (isEvent)
                    _faults.Events.Enqueue(1);
                await shop.SaveChangesAsync(Ct);
            }

            if (clears)
                shop.ChangeTracker.Clear();
            await using var repeat = await shop.Database.BeginTransactionAsync(Ct);
            shop.Add(account);

            await Assert.ThrowsAsync<InvalidOperationException>(() => shop.SaveChangesAsync(Ct));
        });

    [Fact]
    public Task Keeping_records_does_not_give_up_an_event_that_no_exception_has_named() => RunAsync([], async shop =>
        {
            var account = shop.Add(new Account { Id = 2 }).Entity;
            _faults.Events.Enqueue(1);
            await using (await shop.Database.BeginTransactionAsync(Ct))
                await shop.SaveChangesAsync(Ct);

            shop.KeepRecords();
            shop.Add(account);

            await Assert.ThrowsAsync<InvalidOperationException>(() => shop.SaveChangesAsync(Ct));
        });

    [Fact]
    public Task A_save_with_a_record_is_atomic_without_automatic_transactions() => RunAsync([], async shop =>
        {
            shop.Database.AutoTransactionBehavior = AutoTransactionBehavior.Never;
            shop.Add(new Effect { Text = "first" });
            await Faults.AddRecordAsync(shop, 1);
            _faults.Next = Fault.Statement;

            await Assert.ThrowsAsync<DbUpdateException>(() => shop.SaveChangesAsync(Ct));

            Assert.Empty(await shop.Effects.ToListAsync(Ct));
            Assert.Equal(AutoTransactionBehavior.Never, shop.Database.AutoTransactionBehavior);
        });

    [Fact]
    public Task An_entity_that_raises_its_event_again_is_saved_after_a_rollback() => RunAsync(["k:1"], async shop =>
        {
            var account = new Account { Id = 2 };
            foreach (var commits in (bool[])[false, true])
            {
                await using var transaction = await shop.Database.BeginTransactionAsync(Ct);
                shop.Add(account);
                _faults.Events.Enqueue(1);
                await shop.SaveChangesAsync(Ct);
                await (commits ? transaction.CommitAsync(Ct) : transaction.RollbackAsync(Ct));
            }
        });

    [Fact]
    public Task A_transaction_commits_without_its_cleared_record_only_after_a_decision() => RunAsync([], async shop =>
        {
            await using var transaction = await shop.Database.BeginTransactionAsync(Ct);
            await Faults.AddRecordAsync(shop, 1);
            shop.ChangeTracker.Clear();

            await Assert.ThrowsAsync<InvalidOperationException>(() => transaction.CommitAsync(Ct));
            shop.DiscardRecords();
            await transaction.CommitAsync(Ct);
        });

    [Fact]
    public Task A_retry_loop_does_not_silently_discard_the_event_of_work_that_is_saved() => RunAsync([], async shop =>
        {
            await using var transaction = await shop.Database.BeginTransactionAsync(Ct);
            shop.Add(new Account { Id = 2 });
            await shop.SaveChangesAsync(Ct);
            _faults.Events.Enqueue(1);

            for (var pass = 0; pass < 2; pass++)
            {
                await shop.AddRecordAsync("orders", "other", "debited", ct: Ct);
                _faults.Next = Fault.Statement;
                await Assert.ThrowsAsync<DbUpdateException>(() => shop.SaveChangesAsync(Ct));
                shop.DiscardRecords();
            }

            await Assert.ThrowsAsync<InvalidOperationException>(() => transaction.CommitAsync(Ct));
        });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task A_save_with_another_value_or_entity_is_no_repeat(bool addsEntity) => RunAsync([], async shop =>
        {
            var account = shop.Add(new Account { Id = 2, Entries = "debited" }).Entity;
            await Faults.AddRecordAsync(shop, 1);
            _faults.Next = Fault.Statement;
            await Assert.ThrowsAsync<DbUpdateException>(() => shop.SaveChangesAsync(Ct));

            if (addsEntity)
                shop.Add(new Account { Id = 3 });
            else
                account.Entries = "failed";

            await AssertInDoubtAsync(shop);
        });

    [Fact]
    public Task An_event_does_not_outlive_the_earlier_save_of_its_transaction() => RunAsync([], async shop =>
        {
            await using (await shop.Database.BeginTransactionAsync(Ct))
            {
                shop.Add(new Account { Id = 2 });
                await shop.SaveChangesAsync(Ct);
                (_hook, _faults.Next) = (() => Faults.AddRecordAsync(shop, 1), Fault.Statement);
                await Assert.ThrowsAsync<DbUpdateException>(() => shop.SaveChangesAsync(Ct));
            }

            await using var next = await shop.Database.BeginTransactionAsync(Ct);

            await AssertInDoubtAsync(shop);
        });

    [Fact]
    public Task A_hook_that_withdraws_the_work_of_its_failed_save_stops_the_outer_save() => RunAsync([], shop =>
        {
            _hook = async () =>
            {
                var duplicate = shop.Add(new Account { Id = 1 });
                await Faults.AddRecordAsync(shop, 1);
                await Assert.ThrowsAsync<DbUpdateException>(() => shop.SaveChangesAsync(Ct));
                duplicate.State = EntityState.Detached;
            };

            return AssertInDoubtAsync(shop);
        });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task A_record_for_the_schema_of_a_tenant_is_rejected(bool isQuery)
    {
        Assert.SkipUnless(Scene.HasServer && !Scene.IsMySql, "needs RAFTLOG_POSTGRES");
        return RunAsync([], async shop =>
        {
            await shop.Database.OpenConnectionAsync(Ct);
            await shop.Database.ExecuteSqlRawAsync(
                """CREATE SCHEMA acme; CREATE TABLE acme."RaftLogOutboxLease" (LIKE "RaftLogOutboxLease")""",
                Ct
            );
            await Faults.AddRecordAsync(shop, 1);
            if (isQuery)
                await shop
                    .Database.SqlQueryRaw<string>("SELECT set_config('search_path', 'acme', false)")
                    .ToListAsync(Ct);
            else
                await shop.Database.ExecuteSqlRawAsync("SET search_path TO acme", Ct);

            var failure = await Assert.ThrowsAsync<InvalidOperationException>(() => shop.SaveChangesAsync(Ct));

            Assert.StartsWith("No relay reads the table", failure.Message, StringComparison.Ordinal);
        });
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task Nothing_commits_by_itself_after_a_deadlock(bool isAmbient)
    {
        Assert.SkipUnless(Scene.IsMySql, "only MySQL continues after a deadlock; needs RAFTLOG_MARIADB");
        return RunAsync([], async shop =>
        {
            using var scope = isAmbient
                ? new System.Transactions.TransactionScope(System.Transactions.TransactionScopeAsyncFlowOption.Enabled)
                : null;
            await using var transaction = isAmbient ? null : await shop.Database.BeginTransactionAsync(Ct);
            await Assert.ThrowsAnyAsync<System.Data.Common.DbException>(() =>
                shop.Database.ExecuteSqlRawAsync("SIGNAL SQLSTATE '40001' SET MYSQL_ERRNO = 1213", Ct)
            );
            await Faults.AddRecordAsync(shop, 1);

            var failure = await Assert.ThrowsAnyAsync<Exception>(() => shop.SaveChangesAsync(Ct));

            Assert.Contains("A deadlock has rolled the transaction back", $"{failure}", StringComparison.Ordinal);
        });
    }

    [Fact]
    public Task The_event_of_a_rolled_back_statement_is_not_published_by_the_next_transaction() =>
        RunAsync([], async shop =>
        {
            await using (await shop.Database.BeginTransactionAsync(Ct))
            {
                await shop.Accounts.ExecuteDeleteAsync(Ct);
                _faults.Events.Enqueue(1);
                _faults.Next = Fault.Statement;
                await Assert.ThrowsAsync<DbUpdateException>(() => shop.SaveChangesAsync(Ct));
            }

            await using var next = await shop.Database.BeginTransactionAsync(Ct);
            await AssertInDoubtAsync(shop);
        });

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public Task An_entity_that_an_events_handler_has_added_is_not_saved_without_its_event(int repeated) =>
        RunAsync(repeated == 2 ? ["k:1", "k:1"] : [], async shop =>
        {
            var account = shop.Entry(await shop.Accounts.SingleAsync(Ct));
            await shop.Accounts.ExecuteUpdateAsync(static set => set.SetProperty(a => a.Version, Guid.AllBitsSet), Ct);
            account.Entity.Entries = "changed";
            _hook = () => Task.WhenAll(shop.AddRangeAsync(new Effect { Text = "ticket" }), RaiseAsync(2));
            await Assert.ThrowsAsync<DbUpdateConcurrencyException>(() => shop.SaveChangesAsync(Ct));
            await account.ReloadAsync(Ct);
            shop.DiscardRecords();

            account.Entity.Entries = "changed";
            _hook = () => RaiseAsync(repeated);
            var failure = await Record.ExceptionAsync(() => shop.SaveChangesAsync(Ct));

            Assert.Equal(repeated == 1, failure is InvalidOperationException);

            Task RaiseAsync(int events) =>
                Task.WhenAll(Enumerable.Range(0, events).Select(_ => Faults.AddRecordAsync(shop, 1)));
        });

    [Fact]
    public Task A_save_notices_the_deadlock_of_a_command_outside_EF_Core()
    {
        Assert.SkipUnless(Scene.IsMySql, "only MySQL continues after a deadlock; needs RAFTLOG_MARIADB");
        return RunAsync([], async shop =>
        {
            await using var transaction = await shop.Database.BeginTransactionAsync(Ct);
            await using var command = shop.Database.GetDbConnection().CreateCommand();
            command.Transaction = transaction.GetDbTransaction();
            command.CommandText = "ROLLBACK; SIGNAL SQLSTATE '40001' SET MYSQL_ERRNO = 1213";
            await Assert.ThrowsAnyAsync<System.Data.Common.DbException>(() => command.ExecuteNonQueryAsync(Ct));
            await Faults.AddRecordAsync(shop, 1);

            var failure = await Assert.ThrowsAsync<InvalidOperationException>(() => shop.SaveChangesAsync(Ct));

            Assert.Contains("A deadlock has rolled the transaction back", failure.Message, StringComparison.Ordinal);
        });
    }

    private static async Task AssertInDoubtAsync(Shop shop)
    {
        var failure = await Assert.ThrowsAsync<InvalidOperationException>(() => shop.SaveChangesAsync(Ct));
        Assert.Contains("may belong to work that has failed", failure.Message, StringComparison.Ordinal);
    }

    private async Task RunAsync(string[] published, params Func<Shop, Task>[] steps)
    {
        await using var scene = await Scene.StartAsync();
        await scene.ExecuteAsync($"""INSERT INTO "Accounts" VALUES (1, '', '{Guid.Empty}')""");
        var writer = await scene.StartInstanceAsync(
            o =>
            {
                o.RunsRelay = false;
                o.OnSaving = async (_, _) =>
                    await (Interlocked.Exchange(ref _hook, null)?.Invoke() ?? Task.CompletedTask);
            },
            database: o =>
                o.AddInterceptors(_faults)
                    .ConfigureWarnings(static w => w.Ignore(RelationalEventId.AmbientTransactionWarning))
        );
        await using (var scope = writer.Services.CreateAsyncScope())
        {
            var shop = scope.ServiceProvider.GetRequiredService<Shop>();
            foreach (var step in steps)
                await shop.Database.CreateExecutionStrategy().ExecuteAsync(() => step(shop));
        }

        await scene.StartInstanceAsync();
        Assert.Equal(published, await scene.ReadAsync("orders"));
    }
}
