using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using RaftLog.Client.EntityFrameworkCore.Inbox;
using RaftLog.Client.EntityFrameworkCore.Outbox;
using RaftLog.Client.Hosting;
using RaftLog.Client.Hosting.ExactlyOnce;
using RaftLog.Client.Hosting.Handlers;

namespace RaftLog.Client.EntityFrameworkCore;

/// <summary>Registers an outbox and an inbox for a <see cref="DbContext"/> that is itself registered.</summary>
[SuppressMessage("ApiDesign", "RS0026", Justification = "The overloads differ in their type parameters.")]
public static class RaftLogBuilderExtensions
{
    /// <summary>
    /// Enables <see cref="RaftLogDbContextExtensions.AddRecordAsync"/> for a context, and runs the relay that publishes
    /// its records to this cluster.
    /// </summary>
    /// <param name="builder">The cluster.</param>
    /// <param name="configure">Configures the outbox. Startup fails if an option is invalid.</param>
    /// <typeparam name="TContext">A context whose model calls <c>AddOutboxTables</c>.</typeparam>
    /// <exception cref="InvalidOperationException">The context has an outbox for another cluster.</exception>
    public static RaftLogBuilder AddOutbox<TContext>(
        this RaftLogBuilder builder,
        Action<OutboxOptions>? configure = null
    )
        where TContext : DbContext
    {
        ArgumentNullException.ThrowIfNull(builder);
        var (services, key) = (builder.Services, typeof(TContext));
        var cluster = services
            .Select(static each => each.ServiceKey)
            .OfType<OutboxCluster>()
            .FirstOrDefault(each => each.Context == key);
        if (cluster is not null && cluster.Name != builder.Name)
            throw new InvalidOperationException(
                $"AddOutbox<{key.Name}> is called for two clusters. A context has one outbox."
            );
        Configure<TContext, OutboxOptions>(services, configure);
        var outboxKey = new OutboxCluster(key, builder.Name);
        Interceptors.Add<TContext, OutboxInterceptor>(
            services,
            provider => provider.GetRequiredKeyedService<OutboxInterceptor>(outboxKey),
            OutboxServices.AddTo
        );
        Interceptors.Add<TContext, CollectingInterceptor>(
            services,
            provider => new(provider.GetRequiredKeyedService<OutboxInterceptor>(outboxKey)),
            isLast: true
        );
        Interceptors.Add<TContext, DeadlockGuard>(services, static _ => DeadlockGuard.Instance);
        Interceptors.Add<TContext, SchemaSwitches>(services, static _ => SchemaSwitches.Instance);
        if (cluster is not null)
            return builder;
        services.AddKeyedSingleton(outboxKey, (root, _) =>
            new OutboxInterceptor(
                new(
                    new OutputSerializer(root, builder.Name, isBlocking: false),
                    Database.Of<TContext>(root),
                    TimeOf(builder, root)
                ),
                OptionsOf<TContext, OutboxOptions>(root)
            )
        );
        services.AddKeyedSingleton(key, (root, _) =>
            new OutboxMonitor(
                Database.Of<TContext>(root),
                builder.Get<RaftLogClient>(root),
                OptionsOf<TContext, OutboxOptions>(root)
            )
        );
        services.AddSingleton<IHostedService>(root => CreateOutboxService<TContext>(builder, root, outboxKey));
        AddScopedOutbox<TContext>(services);
        return builder.WorkWithoutBrokers();
    }

    /// <summary>
    /// Adds the health check <c>raftlog-outbox-CONTEXT</c>, which needs no broker. It is degraded while a record is
    /// rejected or has waited for <see cref="OutboxOptions.DegradedAfter"/>, or the outbox belongs to another cluster.
    /// It fails if the outbox cannot be read.
    /// </summary>
    /// <param name="builder">The cluster.</param>
    /// <param name="tags">Tags for filtering health checks.</param>
    /// <typeparam name="TContext">A context for which <see cref="AddOutbox"/> is called.</typeparam>
    public static RaftLogBuilder AddOutboxHealthCheck<TContext>(this RaftLogBuilder builder, params string[] tags)
        where TContext : DbContext
    {
        ArgumentNullException.ThrowIfNull(builder);
        builder
            .Services.AddHealthChecks()
            .Add(
                new HealthCheckRegistration(
                    $"raftlog-outbox-{typeof(TContext).Name}",
                    OutboxMonitor.Of<TContext>,
                    failureStatus: null,
                    tags
                )
            );
        return builder;
    }

    /// <summary>
    /// Runs each attempt of every handler of this cluster in a transaction of the scope's context, and skips the
    /// records that the handler's group has committed before. It runs inside all middleware.
    /// </summary>
    /// <param name="builder">The cluster.</param>
    /// <param name="configure">Configures the context's inbox. Startup fails if an option is invalid.</param>
    /// <typeparam name="TContext">A context whose model calls <c>AddInboxTable</c>.</typeparam>
    public static RaftLogBuilder AddInbox<TContext>(this RaftLogBuilder builder, Action<InboxOptions>? configure = null)
        where TContext : DbContext => AddInbox<TContext>(builder, handler: null, configure);

    /// <summary>
    /// Like <see cref="AddInbox{TContext}(RaftLogBuilder, Action{InboxOptions})"/>, for one handler only. It replaces
    /// the cluster's inbox for that handler.
    /// </summary>
    /// <param name="builder">The cluster.</param>
    /// <param name="configure">Configures the context's inbox, for all its handlers.</param>
    /// <typeparam name="TContext">A context whose model calls <c>AddInboxTable</c>.</typeparam>
    /// <typeparam name="THandler">The handler.</typeparam>
    public static RaftLogBuilder AddInbox<TContext, THandler>(
        this RaftLogBuilder builder,
        Action<InboxOptions>? configure = null
    )
        where TContext : DbContext
        where THandler : class => AddInbox<TContext>(builder, typeof(THandler), configure);

    private static DatabaseService<OutboxInterceptor> CreateOutboxService<TContext>(
        RaftLogBuilder builder,
        IServiceProvider root,
        OutboxCluster key
    )
        where TContext : DbContext
    {
        var (database, options) = (Database.Of<TContext>(root), OptionsOf<TContext, OutboxOptions>(root));
        var outbox = root.GetRequiredKeyedService<OutboxInterceptor>(key);
        var relay = new Relay(database, builder.Get<RaftLogClient>(root), options, outbox.Commits);
        return new(database, OutboxTable.Name, options.Check)
        {
            PrepareAsync = () =>
                database.UseAsync(context =>
                {
                    outbox.Writer.Relayed = new(database, context);
                    return options.RunsRelay
                        ? database.UseAsync(other => CheckConnectionsAsync(context, other))
                        : Task.CompletedTask;
                }),
            Registration = $"AddOutbox<{database.Name}>",
            ModelCall = nameof(RaftLogModelBuilderExtensions.AddOutboxTables),
            Loops =
            [
                OutboxMonitor.Of<TContext>(root).RunAsync,
                stopping => outbox.Writer.Relayed?.PrepareAsync(stopping) ?? Task.CompletedTask,
                stopping => options.RunsRelay ? relay.RunAsync(stopping) : Task.CompletedTask,
            ],
        };
    }

    /// <summary>On the application's connection, the relay would publish the rows of its open transactions.</summary>
    private static Task CheckConnectionsAsync(DbContext context, DbContext other) =>
        context.Database.GetDbConnection() == other.Database.GetDbConnection()
            ? throw new InvalidOperationException(
                "All contexts share one connection, but the relay needs its own. Configure a connection string instead; with SQLite, that of a file."
            )
            : Task.CompletedTask;

    private static void AddScopedOutbox<TContext>(IServiceCollection services)
        where TContext : DbContext
    {
        var key = typeof(TContext);
        services.AddKeyedSingleton(key, (root, _) =>
            new ScopedOutbox.Precondition(root, () =>
                ContextLifetime.CheckAsync<TContext>(services, root, nameof(IOutbox))
            )
        );
        services.AddKeyedScoped<IOutbox>(key, (scope, _) =>
            new ScopedOutbox(
                scope,
                scope.GetRequiredService<TContext>,
                scope.GetRequiredKeyedService<ScopedOutbox.Precondition>(key)
            )
        );
        var count = new Lazy<int>(() => services.Count(static each => each.ServiceKey is OutboxCluster));
        services.TryAddScoped(scope =>
            count.Value == 1
                ? scope.GetRequiredKeyedService<IOutbox>(key)
                : throw new InvalidOperationException(
                    $"Several contexts have an outbox. Choose one, as in [FromKeyedServices(typeof({key.Name}))] IOutbox."
                )
        );
    }

    private static RaftLogBuilder AddInbox<TContext>(
        RaftLogBuilder builder,
        Type? handler,
        Action<InboxOptions>? configure
    )
        where TContext : DbContext
    {
        ArgumentNullException.ThrowIfNull(builder);
        var (services, name) = (builder.Services, typeof(TContext).Name);
        Configure<TContext, InboxOptions>(services, configure);
        Interceptors.Add<TContext, TransactionGuard>(services, static _ => TransactionGuard.Instance);
        Interceptors.Add<TContext, DeadlockGuard>(services, static _ => DeadlockGuard.Instance);
        if (!services.Any(static each => each.ServiceType == typeof(InboxMiddleware<TContext>)))
        {
            services.AddSingleton<IHostedService>(root =>
            {
                var (database, options) = (Database.Of<TContext>(root), OptionsOf<TContext, InboxOptions>(root));
                return new DatabaseService<TransactionGuard>(database, InboxTable.Name, options.Check)
                {
                    PrepareAsync = () =>
                        database.UseAsync(context =>
                        {
                            SaveMethod.WarnOfBypassedMethods(context, options, database);
                            return ContextLifetime.CheckAsync<TContext>(services, root, "the inbox");
                        }),
                    Registration = $"AddInbox<{name}>",
                    ModelCall = nameof(RaftLogModelBuilderExtensions.AddInboxTable),
                    Loops = [new InboxCleaner(database, options, TimeOf(builder, root)).RunAsync],
                };
            });
        }

        services.TryAddScoped(scope => new InboxMiddleware<TContext>(
            InboxMiddleware.Resolve<TContext>(scope),
            OptionsOf<TContext, InboxOptions>(scope),
            TimeOf(builder, scope)
        ));
        services.TryAddKeyedSingleton<ProgressStoreFactory>(typeof(InboxMiddleware<TContext>), (root, _) =>
            group => new InboxProgress(
                Database.Of<TContext>(root),
                group,
                OptionsOf<TContext, InboxOptions>(root),
                TimeOf(builder, root)
            )
        );
        return builder.Register<InboxMiddleware<TContext>>(handler, inbox: name);
    }

    private static void Configure<TContext, TOptions>(IServiceCollection services, Action<TOptions>? configure)
        where TOptions : class =>
        services.AddOptions<TOptions>(typeof(TContext).FullName).Configure(options => configure?.Invoke(options));

    private static TOptions OptionsOf<TContext, TOptions>(IServiceProvider provider) =>
        provider.GetRequiredService<IOptionsMonitor<TOptions>>().Get(typeof(TContext).FullName);

    private static TimeProvider TimeOf(RaftLogBuilder builder, IServiceProvider provider) =>
        provider.GetRequiredService<IOptionsMonitor<RaftLogClientOptions>>().Get(builder.Name).TimeProvider;

    /// <summary>The key of a context's interceptor, which also names the cluster.</summary>
    private sealed record OutboxCluster(Type Context, string Name);
}
