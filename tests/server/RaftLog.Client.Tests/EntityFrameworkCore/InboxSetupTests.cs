using System.Data.Common;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using RaftLog.Client.EntityFrameworkCore;
using RaftLog.Client.Hosting;

namespace RaftLog.Client.Tests.EntityFrameworkCore;

/// <summary>
/// A handler has one inbox, which runs directly around it and shares its context. Other setups do not start.
/// </summary>
public class InboxSetupTests
{
    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Later_middleware_that_retries_commits_only_the_last_call_and_a_repeated_registration_is_harmless()
    {
        await using var scene = await Scene.StartAsync();
        var calls = 0;

        await StartAsync(
            scene,
            static b =>
                b.AddInbox<Shop>()
                    .AddInbox<Shop>()
                    .AddInbox<Other>()
                    .AddInbox<Shop, InboxTests.Records>()
                    .AddMiddleware<RetryOnce>(),
            () => ++calls == 1 ? new IOException("The first call fails.") : null
        );

        Assert.Equal(["tea"], await scene.EffectsUntilAsync("tea"));
    }

    [Fact]
    public async Task A_retry_rule_can_give_up_a_record_whose_statement_always_times_out()
    {
        await using var scene = await Scene.StartAsync();
        await scene.Broker.CreateTopicAsync("failed", cancellationToken: Ct);

        await StartAsync(
            scene,
            static b => b.AddInbox<Shop>(),
            static () => new StatementTimeoutException(),
            static o => (o.DeadLetterTopic, o.RetryRules) = ("failed", [RetryRule.DeadLetter<DbException>()])
        );

        Assert.Equal("tea", Assert.Single(await scene.ReadRecordsAsync("failed", 1)).Value);
    }

    [Fact]
    public async Task The_servers_statement_timeout_uses_up_no_attempt()
    {
        await using var scene = await Scene.StartAsync();
        await scene.Broker.CreateTopicAsync("failed", cancellationToken: Ct);
        var calls = 0;

        await StartAsync(
            scene,
            static b => b.AddInbox<Shop>(),
            () => ++calls == 1 ? new StatementCancelledException() : null,
            static o => (o.AttemptsMax, o.DeadLetterTopic) = (1, "failed")
        );

        Assert.Equal(["tea"], await scene.EffectsUntilAsync("tea"));
    }

    [Theory]
    [InlineData("two inboxes", "Records has inboxes in Shop and Other")]
    [InlineData("transient", "AddInbox<Shop>: Shop must be a scoped service")]
    [InlineData("singleton", "AddInbox<Shop>: Shop must be a scoped service")]
    [InlineData("second instance", "AddInbox<Shop>: DbContext resolves to a second Shop")]
    public async Task A_setup_that_would_lose_changes_fails_the_startup(string setup, string message)
    {
        await using var scene = await Scene.StartAsync();

        var failure = await Assert.ThrowsAsync<InvalidOperationException>(() => StartAsync(scene, b => _ = setup switch
                {
                    "two inboxes" => b.AddInbox<Shop>().AddInbox<Other>().Services,
                    "transient" => b.AddInbox<Shop>().Services.Replace(ServiceDescriptor.Transient<Shop, Shop>()),
                    "singleton" => b.AddInbox<Shop>().Services.Replace(ServiceDescriptor.Singleton<Shop, Shop>()),
                    _ => b.AddInbox<Shop>().Services.AddScoped<DbContext, Shop>(),
                }));

        Assert.StartsWith(message, failure.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true, "intercepted")]
    [InlineData(null, "tea")]
    public async Task The_inbox_saves_with_the_chosen_method_or_warns(bool? isSynchronous, string effect)
    {
        await using var scene = await Scene.StartAsync();

        await StartAsync(scene, b =>
            b.AddInbox<Shop>(o => o.SavesSynchronously = isSynchronous)
                .Services.ConfigureDbContext<Shop>(static o => o.AddInterceptors(new OnlySynchronous()))
        );

        Assert.Equal([effect], await scene.EffectsUntilAsync(effect));
        Assert.Equal(
            isSynchronous is null,
            scene.Logs.Lines.Any(static line => line.Text.Contains(nameof(OnlySynchronous), StringComparison.Ordinal))
        );
    }

    [Fact]
    public async Task An_override_that_the_inbox_bypasses_is_named_although_its_base_class_has_both_forms()
    {
        await using var scene = await Scene.StartAsync();

        await StartAsync(scene, b => b.AddInbox<Derived>().Services.AddDbContext<Derived>(scene.UseDatabase));

        Assert.Contains(scene.Logs.Lines, static line =>
            line.Text.Contains("Derived.SaveChanges,", StringComparison.Ordinal)
        );
    }

    /// <summary>
    /// Sends one record, and starts a handler that adds its effect and then throws any given exception.
    /// </summary>
    private static async Task StartAsync(
        Scene scene,
        Action<RaftLogBuilder> add,
        Func<Exception?>? failure = null,
        Action<HandlerOptions<string, string>>? configure = null
    )
    {
        await using var producer = scene.Client.CreateProducer<string, string>();
        await producer.SendAsync("orders", "k", "tea", ct: Ct);
        await scene.StartInstanceAsync(add: b =>
        {
            b.Services.AddDbContext<Other>(scene.UseDatabase);
            b.Services.AddSingleton<Func<Shop, Task>>(_ =>
                failure?.Invoke() is { } e ? Task.FromException(e) : Task.CompletedTask
            );
            add(b);
            b.AddHandler<InboxTests.Records, string, string>(o =>
            {
                (o.GroupId, o.Topics) = ("billing", ["orders"]);
                configure?.Invoke(o);
            });
        });
    }

    internal sealed class Other(DbContextOptions<Other> options) : DbContext(options)
    {
        protected override void OnModelCreating(ModelBuilder modelBuilder) => modelBuilder.AddInboxTable();
    }

    internal abstract class Audited(DbContextOptions options) : DbContext(options)
    {
        public override int SaveChanges() => base.SaveChanges(acceptAllChangesOnSuccess: true);

        public override Task<int> SaveChangesAsync(CancellationToken cancellationToken = default) =>
            base.SaveChangesAsync(acceptAllChangesOnSuccess: true, cancellationToken);

        protected override void OnModelCreating(ModelBuilder modelBuilder) => modelBuilder.AddInboxTable();
    }

    internal sealed class Derived(DbContextOptions<Derived> options) : Audited(options)
    {
        public override int SaveChanges() => SaveChanges(acceptAllChangesOnSuccess: true);
    }

    internal sealed class RetryOnce : IHandlerMiddleware
    {
        public async ValueTask InvokeAsync<TKey, TValue>(
            HandlerContext<TKey, TValue> context,
            Func<CancellationToken, ValueTask> next,
            CancellationToken ct
        )
        {
            try
            {
                await next(ct);
            }
            catch (IOException)
            {
                await next(ct);
            }
        }
    }

    private sealed class OnlySynchronous : SaveChangesInterceptor
    {
        public override InterceptionResult<int> SavingChanges(
            DbContextEventData eventData,
            InterceptionResult<int> result
        )
        {
            foreach (var effect in eventData.Context!.ChangeTracker.Entries<Effect>())
                effect.Entity.Text = "intercepted";
            return result;
        }
    }

    private sealed class StatementCancelledException() : DbException("The server has cancelled the statement.")
    {
        public override string SqlState => "57014";
    }

    private sealed class StatementTimeoutException() : DbException("The statement has timed out.")
    {
        public override bool IsTransient => true;
    }
}
