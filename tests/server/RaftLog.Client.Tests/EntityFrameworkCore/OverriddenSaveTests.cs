using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.Extensions.DependencyInjection;
using RaftLog.Client.EntityFrameworkCore;
using RaftLog.Client.Tests.EntityFrameworkCore.Model;

namespace RaftLog.Client.Tests.EntityFrameworkCore;

/// <summary>A context whose override of <c>SaveChanges</c> runs before the outbox sees the save.</summary>
public class OverriddenSaveTests
{
    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public Task An_entity_is_not_saved_without_its_discarded_event() =>
        RunAsync(async shop =>
        {
            shop.Add(new Account { Id = 1 });
            var conflicting = shop.Update(new Account { Id = 2 });
            shop.BeforeSave = () => Faults.AddRecordAsync(shop, 1);
            await Assert.ThrowsAsync<DbUpdateConcurrencyException>(() => shop.SaveChangesAsync(Ct));

            (conflicting.State, shop.BeforeSave) = (EntityState.Detached, null);
            shop.DiscardRecords();
        });

    [Fact]
    public Task An_audit_row_does_not_hide_that_another_context_repeats_an_update() =>
        RunAsync(async shop =>
        {
            await using var first = new OverridingShop((DbContextOptions<Shop>)shop.GetService<IDbContextOptions>());
            var account = first.Update(new Account { Id = 1 }).Entity;
            first.BeforeSave = () => Task.WhenAll(AuditAsync(first), Faults.AddRecordAsync(first, 1));
            await Assert.ThrowsAsync<DbUpdateConcurrencyException>(() => first.SaveChangesAsync(Ct));

            shop.Update(account);
            shop.BeforeSave = () => AuditAsync(shop);

            static Task AuditAsync(Shop each) => each.AddRangeAsync(new Effect { Text = "audit" });
        });

    [Fact]
    public Task A_time_that_is_ahead_of_the_clock_is_no_stamp() =>
        RunAsync(
            async shop =>
            {
                var booking = shop.Update(
                    new Effect
                    {
                        Id = 7,
                        Text = "booked",
                        At = DateTime.UnixEpoch,
                    }
                ).Entity;
                await Faults.AddRecordAsync(shop, 1);
                await Assert.ThrowsAsync<DbUpdateConcurrencyException>(() => shop.SaveChangesAsync(Ct));

                booking.At += TimeSpan.FromMinutes(15);
            },
            "the change of a Effect is different now"
        );

    [Fact]
    public async Task The_inbox_calls_an_override_of_the_synchronous_method()
    {
        await using var scene = await Scene.StartAsync();
        await InboxTests.SendAsync(scene, "tea");

        await scene.StartInstanceAsync(isPooled: false, add: static builder =>
        {
            builder.Services.AddScoped<Shop, SynchronousShop>();
            builder.AddInbox<Shop>().AddHandler<InboxTests.Records, string, string>(InboxTests.Subscribe);
        });

        Assert.Equal(["tea, stamped"], await scene.EffectsUntilAsync("tea, stamped"));
    }

    /// <summary>Checks that the save after the work is rejected.</summary>
    private static async Task RunAsync(
        Func<OverridingShop, Task> work,
        string reason = "would be saved without a record"
    )
    {
        await using var scene = await Scene.StartAsync();
        var host = await scene.StartInstanceAsync(isPooled: false);
        await using var scope = host.Services.CreateAsyncScope();
        await using var shop = new OverridingShop(scope.ServiceProvider.GetRequiredService<DbContextOptions<Shop>>());
        await work(shop);

        var failure = await Assert.ThrowsAsync<InvalidOperationException>(() => shop.SaveChangesAsync(Ct));

        Assert.Contains(reason, failure.Message, StringComparison.Ordinal);
    }

    internal sealed class SynchronousShop(DbContextOptions<Shop> options) : Shop(options)
    {
        /// <summary>An overload, as for a unit of work's interface. The inbox cannot call it.</summary>
        public Task<int> SaveChangesAsync() => Task.FromResult(SaveChanges());

        public override int SaveChanges()
        {
            foreach (var effect in ChangeTracker.Entries<Effect>())
                effect.Entity.Text += ", stamped";
            return base.SaveChanges();
        }
    }

    private sealed class OverridingShop(DbContextOptions<Shop> options) : Shop(options)
    {
        internal Func<Task>? BeforeSave { get; set; }

        public override async Task<int> SaveChangesAsync(CancellationToken cancellationToken = default)
        {
            await (BeforeSave?.Invoke() ?? Task.CompletedTask);
            return await base.SaveChangesAsync(cancellationToken);
        }
    }
}
