using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.EntityFrameworkCore.Storage;
using Microsoft.Extensions.DependencyInjection;
using RaftLog.Client.EntityFrameworkCore;
using RaftLog.Client.Tests.EntityFrameworkCore.Model;

namespace RaftLog.Client.Tests.EntityFrameworkCore;

/// <summary>Retries that save an entity instance again, although its first attempt has taken its event.</summary>
public class RepeatedEntityTests
{
    private readonly Faults _faults = new();
    private int _attempts;

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    /// <summary>A way in which the first attempt ends.</summary>
    public enum Ending
    {
        Rollback,
        RollbackOfForeignTransaction,
        FailedSave,
    }

    /// <summary>A change to a part of an aggregate.</summary>
    public enum Part
    {
        ChangedOwned,
        ReplacedOwned,
        AddedChild,
    }

    [Theory]
    [InlineData(Part.ChangedOwned)]
    [InlineData(Part.ReplacedOwned)]
    [InlineData(Part.AddedChild)]
    public Task A_part_that_its_aggregates_reload_has_kept_needs_a_new_event(Part part) =>
        RunAsync([part == Part.AddedChild ? "k:1" : "k:2"], async (shop, other) =>
        {
            var customer = shop.Add(new Customer());
            await shop.SaveChangesAsync(Ct);
            await other.Set<Customer>().ExecuteUpdateAsync(static set => set.SetProperty(each => each.Version, 9), Ct);
            customer.Entity.Version++;
            if (part == Part.ChangedOwned)
                customer.Entity.Address.City = "Bergen";
            else if (part == Part.ReplacedOwned)
                customer.Entity.Address = new() { City = "Bergen" };
            else
                customer.Entity.Contacts.Add(new());
            _faults.Events.Enqueue(1);
            await Assert.ThrowsAsync<DbUpdateConcurrencyException>(() => shop.SaveChangesAsync(Ct));
            await customer.ReloadAsync(Ct);
            shop.DiscardRecords();

            var failure = await Assert.ThrowsAsync<InvalidOperationException>(() => shop.SaveChangesAsync(Ct));

            Assert.Contains("would be saved without a record", failure.Message, StringComparison.Ordinal);
            _faults.Events.Enqueue(part == Part.AddedChild ? 1 : 2);
            await shop.SaveChangesAsync(Ct);
        });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task An_event_that_follows_an_undone_save_is_not_published_by_the_next(bool usesSavepoint) =>
        RunAsync(["k:2"], async (shop, _) =>
        {
            await using (var transaction = await shop.Database.BeginTransactionAsync(Ct))
            {
                await transaction.CreateSavepointAsync("step", Ct);
                shop.Add(new Account { Id = 1 });
                await shop.SaveChangesAsync(Ct);
                _faults.Events.Enqueue(1);
                if (usesSavepoint)
                {
                    await transaction.RollbackToSavepointAsync("step", Ct);
                    await transaction.CommitAsync(Ct);
                }
            }

            await Assert.ThrowsAsync<InvalidOperationException>(() => shop.SaveChangesAsync(Ct));
            await Assert.ThrowsAsync<InvalidOperationException>(() => shop.SaveChangesAsync(Ct));

            shop.ChangeTracker.Clear();
            _faults.Events.Enqueue(2);
            await shop.SaveChangesAsync(Ct);
        });

    [Fact]
    public Task An_owned_entity_does_not_hide_that_another_context_repeats_an_update() =>
        RunAsync([], async (first, second) =>
        {
            var customer = first.Add(new Customer()).Entity;
            await first.SaveChangesAsync(Ct);
            customer.Version++;
            _faults.Events.Enqueue(1);
            _faults.Next = Fault.Statement;
            await Assert.ThrowsAsync<DbUpdateException>(() => first.SaveChangesAsync(Ct));

            second.Attach(customer).State = EntityState.Modified;

            await Assert.ThrowsAsync<InvalidOperationException>(() => second.SaveChangesAsync(Ct));
        });

    [Fact]
    public Task Detaching_all_inserts_of_a_failed_save_does_not_drop_the_record_of_its_update() =>
        RunAsync([], async (shop, _) =>
        {
            var account = shop.Add(new Account { Id = 1 }).Entity;
            await shop.SaveChangesAsync(Ct);
            account.Entries = "paid";
            shop.Add(new Account { Id = 2 });
            await Faults.AddRecordAsync(shop, 1);
            _faults.Next = Fault.Statement;
            await Assert.ThrowsAsync<DbUpdateException>(() => shop.SaveChangesAsync(Ct));

            foreach (var entry in shop.ChangeTracker.Entries().Where(static e => e.State == EntityState.Added).ToList())
                entry.State = EntityState.Detached;

            await Assert.ThrowsAsync<InvalidOperationException>(() => shop.SaveChangesAsync(Ct));
        });

    [Fact]
    public Task A_failed_save_after_an_implicit_commit_publishes_nothing()
    {
        Assert.SkipUnless(Scene.IsMySql, "Only MySQL commits implicitly.");
        return RunAsync([], async (shop, _) =>
        {
            await using var transaction = await shop.Database.BeginTransactionAsync(Ct);
            await shop.Database.ExecuteSqlRawAsync("TRUNCATE TABLE Effects", Ct);
            shop.Update(new Account { Id = 1 });
            await Faults.AddRecordAsync(shop, 1);

            await Assert.ThrowsAsync<DbUpdateConcurrencyException>(() => shop.SaveChangesAsync(Ct));
        });
    }

    [Fact]
    public Task A_new_entity_may_own_the_value_of_a_failed_one() => RunAsync(["k:2"], async (shop, _) =>
        {
            var address = shop.Add(new Customer()).Entity.Address;
            _faults.Events.Enqueue(1);
            _faults.Next = Fault.Statement;
            await Assert.ThrowsAsync<DbUpdateException>(() => shop.SaveChangesAsync(Ct));

            shop.ChangeTracker.Clear();
            shop.Add(new Customer { Address = address });
            _faults.Events.Enqueue(2);

            await shop.SaveChangesAsync(Ct);
        });

    [Fact]
    public Task An_entity_without_original_values_can_be_updated_in_a_transaction() =>
        RunAsync(["k:1"], async (shop, _) =>
        {
            await using var transaction = await shop.Database.BeginTransactionAsync(Ct);
            var gauge = shop.Add(new Gauge()).Entity;
            await shop.SaveChangesAsync(Ct);

            gauge.Level++;
            await Faults.AddRecordAsync(shop, 1);
            await shop.SaveChangesAsync(Ct);
            await transaction.CommitAsync(Ct);
        });

    [Fact]
    public Task Another_event_of_the_key_does_not_replace_a_lost_one_in_another_context() =>
        RunAsync([], async (first, second) =>
        {
            var account = first.Add(new Account { Id = 1 }).Entity;
            _faults.Events.Enqueue(1);
            _faults.Next = Fault.Statement;
            await Assert.ThrowsAsync<DbUpdateException>(() => first.SaveChangesAsync(Ct));

            second.Add(account);
            _faults.Events.Enqueue(2);

            await Assert.ThrowsAsync<InvalidOperationException>(() => second.SaveChangesAsync(Ct));
        });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task A_record_is_not_repeated_without_its_deletion(bool discards) => RunAsync([], async (shop, _) =>
        {
            if (++_attempts == 1)
            {
                shop.AddRange(new Account { Id = 1 }, new Account { Id = 2 });
                await shop.SaveChangesAsync(Ct);
                shop.Remove(shop.Accounts.Local.Single(static each => each.Id == 2));
            }

            await using var early = discards ? null : await shop.Database.BeginTransactionAsync(Ct);
            if (discards)
                shop.DiscardRecords();
            shop.Accounts.Local.Single().Entries = $"{_attempts}";
            await Faults.AddRecordAsync(shop, _attempts);
            await using var late = discards ? await shop.Database.BeginTransactionAsync(Ct) : null;
            var failure = await Record.ExceptionAsync(() => shop.SaveChangesAsync(Ct));
            if (_attempts == 1)
                throw new TimeoutException();

            Assert.Contains("because the context regards that as saved", failure?.Message, StringComparison.Ordinal);
        });

    [Fact]
    public Task An_aggregate_that_has_replaced_a_value_needs_its_event_in_another_context() =>
        RunAsync([], async (first, second) =>
        {
            var customer = first.Add(new Customer()).Entity;
            await first.SaveChangesAsync(Ct);
            (customer.Address, customer.Version, _faults.Next) = (new() { City = "Bergen" }, 1, Fault.Statement);
            _faults.Events.Enqueue(1);
            await Assert.ThrowsAsync<DbUpdateException>(() => first.SaveChangesAsync(Ct));

            second.Update(customer);

            await Assert.ThrowsAsync<InvalidOperationException>(() => second.SaveChangesAsync(Ct));
        });

    [Fact]
    public Task A_retry_replaces_the_record_of_a_deletion_that_was_rolled_back() =>
        RunAsync(["k:2"], async (shop, other) =>
        {
            if (++_attempts == 1)
            {
                other.Add(new Account { Id = 1 });
                await other.SaveChangesAsync(Ct);
            }

            shop.ChangeTracker.Clear();
            shop.Remove(await shop.Accounts.SingleAsync(Ct));
            await Faults.AddRecordAsync(shop, _attempts);
            await using var transaction = await shop.Database.BeginTransactionAsync(Ct);
            await shop.SaveChangesAsync(Ct);
            await (_attempts == 1 ? throw new TimeoutException() : transaction.CommitAsync(Ct));
        });

    [Theory]
    [InlineData(Ending.Rollback, false)]
    [InlineData(Ending.Rollback, true)]
    [InlineData(Ending.RollbackOfForeignTransaction, false)]
    [InlineData(Ending.RollbackOfForeignTransaction, true)]
    [InlineData(Ending.FailedSave, false)]
    [InlineData(Ending.FailedSave, true)]
    public Task The_repeat_needs_the_record(Ending ending, bool usesNewContext) =>
        RunAsync(["k:1"], async (first, second) =>
        {
            var (account, retry) = (await FailAsync(first, ending), usesNewContext ? second : first);
            retry.ChangeTracker.Clear();
            retry.Add(account);

            var failure = await Assert.ThrowsAsync<InvalidOperationException>(() => retry.SaveChangesAsync(Ct));

            Assert.Contains("would be saved without a record", failure.Message, StringComparison.Ordinal);
            await Faults.AddRecordAsync(retry, 1);
            await retry.SaveChangesAsync(Ct);
        });

    [Theory]
    [InlineData(Ending.Rollback)]
    [InlineData(Ending.FailedSave)]
    public Task Another_context_can_store_the_failure_instead(Ending ending) => RunAsync([], async (first, second) =>
        {
            var account = await FailAsync(first, ending);

            account.Entries = "failed";
            second.Add(account);

            Assert.Equal(1, await second.SaveChangesAsync(Ct));
        });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task A_record_is_not_repeated_without_the_update_that_was_rolled_back(bool savesUpdateFirst) =>
        RunAsync([], async (shop, _) =>
        {
            if (++_attempts == 1)
            {
                shop.Add(new Account { Id = 1 });
                await shop.SaveChangesAsync(Ct);
            }

            await using var transaction = await shop.Database.BeginTransactionAsync(Ct);
            (await shop.Accounts.SingleAsync(Ct)).Entries = "paid";
            if (savesUpdateFirst)
                await shop.SaveChangesAsync(Ct);
            await Faults.AddRecordAsync(shop, _attempts);
            if (_attempts == 1)
            {
                await shop.SaveChangesAsync(Ct);
                throw new TimeoutException();
            }

            var failure = await Assert.ThrowsAsync<InvalidOperationException>(() => shop.SaveChangesAsync(Ct));

            Assert.Contains("because the context regards that as saved", failure.Message, StringComparison.Ordinal);
            await Assert.ThrowsAsync<InvalidOperationException>(() => transaction.CommitAsync(Ct));
        });

    [Fact]
    public Task A_retry_that_saves_nothing_does_not_commit_its_statements_alone() => RunAsync([], async (shop, _) =>
        {
            await using var transaction = await shop.Database.BeginTransactionAsync(Ct);
            if (++_attempts == 1)
            {
                shop.Add(new Effect { Text = "shipped" });
                await Faults.AddRecordAsync(shop, 1);
            }

            await shop.SaveChangesAsync(Ct);
            if (_attempts == 1)
                throw new TimeoutException();

            await Assert.ThrowsAsync<InvalidOperationException>(() => transaction.CommitAsync(Ct));
        });

    /// <param name="steps">Update, add the record, and save. The first attempt fails at the exclamation mark.</param>
    [Theory]
    [InlineData("urs!")]
    [InlineData("us!rs")]
    [InlineData("rsus!")]
    public Task A_new_time_does_not_hide_that_a_retry_omits_a_column(string steps) => RunAsync([], async (shop, _) =>
        {
            if (++_attempts == 1)
            {
                shop.Add(new Effect { Text = "placed" });
                await shop.SaveChangesAsync(Ct);
                await WorkAsync();
            }

            var failure = await Assert.ThrowsAsync<InvalidOperationException>(WorkAsync);

            Assert.Contains("its change of Text in Effect", failure.Message, StringComparison.Ordinal);

            async Task WorkAsync()
            {
                await using var transaction = await shop.Database.BeginTransactionAsync(Ct);
                var order = await shop.Effects.SingleAsync(Ct);
                foreach (var step in steps)
                {
                    if (step == 'u')
                        (order.Text, order.At) = ("paid", DateTime.UnixEpoch.AddSeconds(_attempts));
                    else if (step == 'r')
                        await Faults.AddRecordAsync(shop, _attempts);
                    else if (step == 's')
                        await shop.SaveChangesAsync(Ct);
                    else if (_attempts == 1)
                        throw new TimeoutException();
                }

                await transaction.CommitAsync(Ct);
            }
        });

    [Fact]
    public Task A_retry_does_not_commit_without_the_update_and_the_record_that_it_skips() =>
        RunAsync([], async (shop, _) =>
        {
            if (++_attempts == 1)
            {
                shop.Add(new Account { Id = 1 });
                await shop.SaveChangesAsync(Ct);
            }

            await using var transaction = await shop.Database.BeginTransactionAsync(Ct);
            if (await shop.Accounts.SingleAsync(Ct) is { Entries: not "paid" } account)
            {
                account.Entries = "paid";
                await Faults.AddRecordAsync(shop, 1);
            }

            shop.Add(new Account { Id = 1 + _attempts });
            await shop.SaveChangesAsync(Ct);
            if (_attempts == 1)
                throw new TimeoutException();

            await Assert.ThrowsAsync<InvalidOperationException>(() => transaction.CommitAsync(Ct));
        });

    [Fact]
    public Task A_retry_in_the_transaction_of_another_context_does_not_omit_a_column_of_a_complex_property() =>
        RunAsync([], async (shop, _) =>
        {
            if (++_attempts == 1)
            {
                shop.Add(new Customer());
                await shop.SaveChangesAsync(Ct);
                await shop.Database.OpenConnectionAsync(Ct);
            }

            await using var transaction = await shop.Database.GetDbConnection().BeginTransactionAsync(Ct);
            await using var joined = await shop.Database.UseTransactionAsync(transaction, Ct);
            (await shop.Set<Customer>().SingleAsync(Ct)).Progress = new("paid", _attempts);
            await Faults.AddRecordAsync(shop, _attempts);
            var failure = await Record.ExceptionAsync(() => shop.SaveChangesAsync(Ct));
            if (_attempts == 1)
                throw new TimeoutException();

            Assert.Contains("its change of Stage in Customer", failure?.Message, StringComparison.Ordinal);
        });

    [Fact]
    public Task A_retry_does_not_omit_a_value_object_that_replaces_an_equal_one() => RunAsync([], async (shop, _) =>
        {
            if (++_attempts == 1)
            {
                shop.Add(new Customer());
                await shop.SaveChangesAsync(Ct);
            }

            await using var transaction = await shop.Database.BeginTransactionAsync(Ct);
            (await shop.Set<Customer>().SingleAsync(Ct)).Address = new() { City = "Bergen" };
            await Faults.AddRecordAsync(shop, _attempts);
            var failure = await Record.ExceptionAsync(() => shop.SaveChangesAsync(Ct));
            if (_attempts == 1)
                throw new TimeoutException();

            Assert.Contains("its change of City in Address", failure?.Message, StringComparison.Ordinal);
        });

    [Fact]
    public Task Clear_drops_the_record_of_a_deletion_that_was_rolled_back() => RunAsync([], async (shop, _) =>
        {
            var account = shop.Add(new Account { Id = 1 }).Entity;
            await shop.SaveChangesAsync(Ct);
            shop.Remove(account);
            await Faults.AddRecordAsync(shop, 1);
            await using (await shop.Database.BeginTransactionAsync(Ct))
                await shop.SaveChangesAsync(Ct);

            shop.ChangeTracker.Clear();
            shop.Add(new Effect { Text = "failed" });

            Assert.Equal(1, await shop.SaveChangesAsync(Ct));
        });

    [Fact]
    public Task Other_work_after_a_rollback_in_the_same_delegate_is_no_repeat() => RunAsync(["k:2"], async (shop, _) =>
        {
            await using (await shop.Database.BeginTransactionAsync(Ct))
            {
                shop.Add(new Account { Id = 1 });
                await Faults.AddRecordAsync(shop, 1);
                await shop.SaveChangesAsync(Ct);
            }

            await using var other = await shop.Database.BeginTransactionAsync(Ct);
            await Faults.AddRecordAsync(shop, 2);
            await shop.SaveChangesAsync(Ct);
            await other.CommitAsync(Ct);
        });

    [Fact]
    public Task Accepting_the_changes_confirms_a_commit_whose_response_was_lost() =>
        RunAsync(["k:1", "k:2"], async (shop, _) =>
        {
            var account = shop.Add(new Account { Id = 1 }).Entity;
            await Faults.AddRecordAsync(shop, 1);
            await using (var transaction = await shop.Database.BeginTransactionAsync(Ct))
            {
                await shop.SaveChangesAsync(acceptAllChangesOnSuccess: false, Ct);

                // EF Core's own commit then fails, although the database has committed.
                await transaction.GetDbTransaction().CommitAsync(Ct);
                await Assert.ThrowsAnyAsync<Exception>(() => transaction.CommitAsync(Ct));
            }

            shop.ChangeTracker.AcceptAllChanges();
            account.Entries = "later";
            _faults.Events.Enqueue(2);

            Assert.Equal(2, await shop.SaveChangesAsync(Ct));
        });

    [Theory]
    [InlineData(0, false)]
    [InlineData(1, true)]
    [InlineData(2, false)]
    public Task After_a_discard_a_retry_adds_all_records_again_or_none(int added, bool isRejected) =>
        RunAsync(isRejected ? [] : [.. Enumerable.Range(1, added).Select(static i => $"k:{i}")], async (shop, _) =>
        {
            shop.Add(new Account { Id = 1 });
            var conflicting = shop.Update(new Account { Id = 2 });
            await Task.WhenAll(Faults.AddRecordAsync(shop, 1), Faults.AddRecordAsync(shop, 2));
            await Assert.ThrowsAsync<DbUpdateConcurrencyException>(() => shop.SaveChangesAsync(Ct));
            conflicting.State = EntityState.Added;

            shop.DiscardRecords();
            for (var unit = 1; unit <= added; unit++)
                await Faults.AddRecordAsync(shop, unit);

            Assert.Equal(
                isRejected,
                await Record.ExceptionAsync(() => shop.SaveChangesAsync(Ct)) is InvalidOperationException
            );
        });

    [Fact]
    public Task A_cached_instance_in_a_failed_graph_does_not_burden_other_contexts() =>
        RunAsync([], async (first, second) =>
        {
            var cached = first.Add(new Account { Id = 1 }).Entity;
            await first.SaveChangesAsync(Ct);
            first.UpdateRange(cached, new Account { Id = 2 });
            await Faults.AddRecordAsync(first, 1);
            await Assert.ThrowsAsync<DbUpdateConcurrencyException>(() => first.SaveChangesAsync(Ct));

            second.Update(cached);

            Assert.Equal(1, await second.SaveChangesAsync(Ct));
        });

    [Fact]
    public Task A_failed_batch_can_be_saved_row_by_row() => RunAsync(["k:1"], async (first, second) =>
        {
            var account = first.Add(new Account { Id = 1 }).Entity;
            first.Update(new Account { Id = 2 });
            await Task.WhenAll(Faults.AddRecordAsync(first, 1), Faults.AddRecordAsync(first, 2));
            await Assert.ThrowsAsync<DbUpdateConcurrencyException>(() => first.SaveChangesAsync(Ct));

            second.Add(account);
            await Faults.AddRecordAsync(second, 1);

            Assert.Equal(2, await second.SaveChangesAsync(Ct));
        });

    [Fact]
    public Task A_rolled_back_batch_can_be_saved_row_by_row() => RunAsync(["k:1"], async (shop, _) =>
        {
            Account[] accounts = [new() { Id = 1 }, new() { Id = 2 }];
            foreach (var count in (int[])[2, 1])
            {
                shop.ChangeTracker.Clear();
                await using var transaction = await shop.Database.BeginTransactionAsync(Ct);
                shop.AddRange(accounts[..count]);
                await Task.WhenAll(accounts[..count].Select(each => Faults.AddRecordAsync(shop, each.Id)));
                await shop.SaveChangesAsync(Ct);
                await (count == 1 ? transaction.CommitAsync(Ct) : transaction.RollbackAsync(Ct));
            }
        });

    [Fact]
    public Task A_delegate_that_fails_before_its_save_does_not_store_its_record_twice() =>
        RunAsync([], async (shop, _) =>
        {
            await Faults.AddRecordAsync(shop, 1);
            if (++_attempts == 1)
                throw new TimeoutException();

            await Assert.ThrowsAsync<InvalidOperationException>(() => shop.SaveChangesAsync(Ct));
        });

    [Fact]
    public Task A_reload_counts_although_the_other_writer_has_stored_the_same_values() =>
        RunAsync(["k:2"], async (shop, other) =>
        {
            var account = shop.Add(new Account { Id = 1 });
            await shop.SaveChangesAsync(Ct);
            await other.Accounts.ExecuteUpdateAsync(
                static set =>
                    set.SetProperty(each => each.Entries, "9").SetProperty(each => each.Version, Guid.NewGuid()),
                Ct
            );
            account.Entity.Entries = "9";
            _faults.Events.Enqueue(1);
            await Assert.ThrowsAsync<DbUpdateConcurrencyException>(() => shop.SaveChangesAsync(Ct));

            await account.ReloadAsync(Ct);
            shop.DiscardRecords();
            account.Entity.Entries = "8";
            _faults.Events.Enqueue(2);

            Assert.Equal(2, await shop.SaveChangesAsync(Ct));
        });

    [Fact]
    public Task Attaching_an_entity_again_is_no_reload() => RunAsync(["k:1"], async (shop, other) =>
        {
            var account = shop.Update(new Account { Id = 1, Entries = "paid" });
            await Faults.AddRecordAsync(shop, 1);
            await Assert.ThrowsAsync<DbUpdateConcurrencyException>(() => shop.SaveChangesAsync(Ct));
            other.Add(new Account { Id = 1 });
            await other.SaveChangesAsync(Ct);

            shop.Attach(account.Entity).State = EntityState.Modified;

            Assert.Equal(2, await shop.SaveChangesAsync(Ct));
        });

    [Fact]
    public Task Unaccepted_changes_with_other_values_are_no_repeat() => RunAsync([], async (shop, _) =>
        {
            var account = shop.Add(new Account { Id = 1 }).Entity;
            await Faults.AddRecordAsync(shop, 1);
            await using (await shop.Database.BeginTransactionAsync(Ct))
                await shop.SaveChangesAsync(acceptAllChangesOnSuccess: false, Ct);

            account.Entries = "failed";
            await using var other = await shop.Database.BeginTransactionAsync(Ct);

            await Assert.ThrowsAsync<InvalidOperationException>(() => shop.SaveChangesAsync(Ct));
        });

    [Fact]
    public Task A_foreign_transaction_that_commits_leaves_its_entities_free() =>
        RunAsync(["k:1"], async (first, second) =>
        {
            var account = first.Add(new Account { Id = 1 }).Entity;
            await first.Database.OpenConnectionAsync(Ct);
            await using (var transaction = await first.Database.GetDbConnection().BeginTransactionAsync(Ct))
            {
                await first.Database.UseTransactionAsync(transaction, Ct);
                await Faults.AddRecordAsync(first, 1);
                await first.SaveChangesAsync(Ct);
                await transaction.CommitAsync(Ct);
            }

            second.Update(account);

            Assert.Equal(1, await second.SaveChangesAsync(Ct));
        });

    [Fact]
    public async Task The_hook_follows_an_interceptor_that_was_added_after_the_outbox()
    {
        await using var scene = await Scene.StartAsync();
        List<string> calls = [];
        var host = await scene.StartInstanceAsync(
            o =>
                o.OnSaving = (_, _) =>
                {
                    calls.Add("hook");
                    return default;
                },
            isPooled: false
        );
        await using var scope = host.Services.CreateAsyncScope();
        var options = new DbContextOptionsBuilder<Shop>(
            scope.ServiceProvider.GetRequiredService<DbContextOptions<Shop>>()
        );
        await using var shop = new Shop(options.AddInterceptors(new Dispatcher(calls)).Options);

        await shop.SaveChangesAsync(Ct);

        Assert.Equal(["interceptor", "hook"], calls);
    }

    /// <summary>Saves a new entity with a record that a unit of work has collected, and does not commit.</summary>
    private async Task<Account> FailAsync(Shop shop, Ending ending)
    {
        var account = shop.Add(new Account { Id = 1 }).Entity;
        await shop.Database.OpenConnectionAsync(Ct);
        await using IAsyncDisposable transaction =
            ending == Ending.RollbackOfForeignTransaction
                ? await shop.Database.GetDbConnection().BeginTransactionAsync(Ct)
                : await shop.Database.BeginTransactionAsync(Ct);
        await using var joined = await JoinAsync(transaction as System.Data.Common.DbTransaction);
        await Faults.AddRecordAsync(shop, 1);
        _faults.Next = ending == Ending.FailedSave ? Fault.Statement : Fault.None;
        Assert.Equal(
            ending == Ending.FailedSave,
            await Record.ExceptionAsync(() => shop.SaveChangesAsync(Ct)) is not null
        );
        return account;

        async Task<IAsyncDisposable?> JoinAsync(System.Data.Common.DbTransaction? foreign) =>
            foreign is null ? null : await shop.Database.UseTransactionAsync(foreign, Ct);
    }

    private async Task RunAsync(string[] published, Func<Shop, Shop, Task> work)
    {
        await using var scene = await Scene.StartAsync();
        var writer = await scene.StartInstanceAsync(
            static o => o.RunsRelay = false,
            database: o => o.AddInterceptors(_faults)
        );
        await using (var first = writer.Services.CreateAsyncScope())
        await using (var second = writer.Services.CreateAsyncScope())
        {
            var shop = first.ServiceProvider.GetRequiredService<Shop>();
            await shop
                .Database.CreateExecutionStrategy()
                .ExecuteAsync(() => work(shop, second.ServiceProvider.GetRequiredService<Shop>()));
        }

        await scene.StartInstanceAsync();
        Assert.Equal(published, await scene.ReadAsync("orders"));
    }

    private sealed class Dispatcher(List<string> calls) : SaveChangesInterceptor
    {
        public override ValueTask<InterceptionResult<int>> SavingChangesAsync(
            DbContextEventData eventData,
            InterceptionResult<int> result,
            CancellationToken cancellationToken = default
        )
        {
            calls.Add("interceptor");
            return new(result);
        }
    }
}
