using System.Diagnostics;
using System.Reflection;
using System.Transactions;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace RaftLog.Client.EntityFrameworkCore;

/// <summary>Creates the application's context for background work. Thread-safe.</summary>
/// <param name="root">The application's services.</param>
/// <param name="name">The name of the context's type, for logs and metrics.</param>
/// <param name="create">Creates a context in a scope.</param>
internal sealed class Database(IServiceProvider root, string name, Func<IServiceProvider, DbContext> create)
{
    internal string Name => name;

    internal ILogger Log { get; } =
        root.GetRequiredService<ILoggerFactory>().CreateLogger("RaftLog.Client.EntityFrameworkCore");

    internal static Database Of<TContext>(IServiceProvider root)
        where TContext : DbContext => new(root, typeof(TContext).Name, Create<TContext>);

    /// <summary>Runs work with a new context, without the retries of its execution strategy.</summary>
    internal async Task UseAsync(Func<DbContext, Task> work)
    {
        // An unsampled parent keeps each poll from becoming a trace of its own.
        using var parent = Activity.Current is null ? new Activity(name) : null;
        parent?.Start();

        // A host may start inside a test's transaction.
        using var ambient = Transaction.Current is null
            ? null
            : new TransactionScope(TransactionScopeOption.Suppress, TransactionScopeAsyncFlowOption.Enabled);
        var scope = root.CreateAsyncScope();
        await using (scope.ConfigureAwait(false))
        {
            var context = create(scope.ServiceProvider);
            await using (context.ConfigureAwait(false))
                await SingleAttempt.RunAsync(context, () => work(context)).ConfigureAwait(false);
        }
    }

    /// <inheritdoc cref="UseAsync(Func{DbContext, Task})"/>
    internal async Task<T> UseAsync<T>(Func<DbContext, Task<T>> work)
    {
        List<T> result = [];
        await UseAsync(async context => result.Add(await work(context).ConfigureAwait(false))).ConfigureAwait(false);
        return result[0];
    }

    /// <summary>The application's own options would log every poll, and an outage twice.</summary>
    private static TContext Create<TContext>(IServiceProvider scope)
        where TContext : DbContext
    {
        var options = scope.GetService<DbContextOptions<TContext>>()
            ?? throw new InvalidOperationException(
                scope.GetService<TContext>()?.GetType() is { } actual && actual != typeof(TContext)
                    ? $"The registered context is a {actual.Name}. Use that type in this call."
                    : $"The context is not registered. Call AddDbContext<{typeof(TContext).Name}>."
            );
        if (!Array.Exists(typeof(TContext).GetConstructors(), static each => each.GetParameters().Any(IsOptions)))
            throw new InvalidOperationException(
                $"The context ignores its registered options. Give it a public constructor with a DbContextOptions<{typeof(TContext).Name}>."
            );
        var quiet = new DbContextOptionsBuilder<TContext>(options);
        if (options.FindExtension<CoreOptionsExtension>()?.InternalServiceProvider is null)
        {
            EventId[] events =
            [
                RelationalEventId.CommandExecuted,
                RelationalEventId.CommandError,
                RelationalEventId.ConnectionError,
                CoreEventId.QueryIterationFailed,
                CoreEventId.SaveChangesFailed,
            ];
            quiet.ConfigureWarnings(warnings => warnings.Log([.. events.Select(static id => (id, LogLevel.Debug))]));
        }

        // The application's registration may complete the context. A pooled one may still have a tenant's string.
        var context = ActivatorUtilities.CreateInstance<TContext>(scope, quiet.Options);
        if (
            context.Database.IsRelational()
            && scope.GetService<TContext>() is { } registered
            && (registered.ContextId.Lease == 0 || string.IsNullOrEmpty(context.Database.GetConnectionString()))
            && registered.Database.GetConnectionString() is { } wanted
            && wanted != context.Database.GetConnectionString()
        )
            context.Database.SetConnectionString(wanted);
        return context;

        static bool IsOptions(ParameterInfo parameter) =>
            typeof(DbContextOptions).IsAssignableFrom(parameter.ParameterType);
    }
}
