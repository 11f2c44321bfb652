using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using RaftLog.Client.Hosting.ExactlyOnce;
using RaftLog.Client.Hosting.Handlers;
using RaftLog.Client.Hosting.Health;
using RaftLog.Client.Hosting.Setup;

namespace RaftLog.Client.Hosting;

/// <summary>Registers producers, handlers and health checks for one cluster. Returned by <c>AddRaftLog</c>.</summary>
[SuppressMessage("ApiDesign", "RS0026", Justification = "The overloads differ in the parameters of their delegate.")]
[SuppressMessage("ApiDesign", "RS0027", Justification = "The overloads differ in the parameters of their delegate.")]
public sealed class RaftLogBuilder
{
    internal RaftLogBuilder(IServiceCollection services, string name) => (Services, Name) = (services, name);

    /// <summary>The application's services.</summary>
    public IServiceCollection Services { get; }

    /// <summary>
    /// The application's name for the cluster, used as the service key. Empty for the unnamed cluster, whose services
    /// are not keyed.
    /// </summary>
    public string Name { get; }

    /// <summary>
    /// Registers a <see cref="Producer{TKey,TValue}"/> for injection, also as
    /// <see cref="IRaftLogProducer{TKey,TValue}"/>. The producer is flushed at shutdown. There is one producer per pair
    /// of types; repeated calls configure it cumulatively. Each service scope, such as a handler's attempt or a web
    /// request, gets its own <see cref="Producer{TKey,TValue}.CreateFlushScope">flush scope</see>.
    /// </summary>
    /// <param name="configure">
    /// Configures the producer; null for the defaults. Startup fails if an option is invalid.
    /// </param>
    /// <typeparam name="TKey">The type of the keys.</typeparam>
    /// <typeparam name="TValue">The type of the values.</typeparam>
    public RaftLogBuilder AddProducer<TKey, TValue>(Action<ProducerOptions<TKey, TValue>>? configure = null) =>
        AddProducer<TKey, TValue>((_, options) => configure?.Invoke(options));

    /// <summary>Registers a producer whose options need services, such as a schema registry client.</summary>
    /// <param name="configure">Configures the producer. Startup fails if an option is invalid.</param>
    public RaftLogBuilder AddProducer<TKey, TValue>(Action<IServiceProvider, ProducerOptions<TKey, TValue>> configure)
    {
        ArgumentNullException.ThrowIfNull(configure);
        Services
            .AddOptions<ProducerOptions<TKey, TValue>>(Name)
            .Configure<IServiceProvider>((options, provider) => configure(provider, options));
        Services.TryAddKeyedSingleton(Name, (root, _) =>
            new InjectedProducers<TKey, TValue>(CreateProducer<TKey, TValue>(root), root)
        );

        // A singleton cannot depend on a scoped service, so these are transient.
        TryAddTransient(scope => scope.GetRequiredKeyedService<InjectedProducers<TKey, TValue>>(Name).For(scope));
        TryAddTransient<IRaftLogProducer<TKey, TValue>>(Get<Producer<TKey, TValue>>);
        Services.AddSingleton<IHostedService>(provider => new ProducerService<TKey, TValue>(() =>
            Get<Producer<TKey, TValue>>(provider)
        ));
        Services.AddKeyedSingleton(HandlersKey, (provider, _) =>
        {
            var options = ProducerOptionsOf<TKey, TValue>(provider);
            var status = new HandlerStatus(
                $"Producer<{typeof(TKey).Name}, {typeof(TValue).Name}>",
                Get<RaftLogClient>(provider)
            );
            status.CheckSerdes(isWriting: true, options.KeySerializer, options.ValueSerializer);
            return status;
        });
        Services.AddKeyedSingleton<OutputSerializer.IProducerTypes>(
            Name,
            new OutputSerializer.ProducerTypes<TKey, TValue>()
        );
        return this;
    }

    /// <summary>
    /// Adds a handler that consumes topics for the lifetime of the application. Delivery is at least once: a record
    /// counts as processed only after the handler succeeds, the record is dead-lettered, or a retry rule skips it.
    /// </summary>
    /// <param name="configure">
    /// Configures the handler. Startup fails if an option is invalid or a required service is missing.
    /// </param>
    /// <typeparam name="THandler">
    /// The handler. It is registered as a scoped service unless already registered.
    /// </typeparam>
    /// <typeparam name="TKey">The type of the keys.</typeparam>
    /// <typeparam name="TValue">The type of the values.</typeparam>
    public RaftLogBuilder AddHandler<
        [DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicConstructors)] THandler,
        TKey,
        TValue
    >(Action<HandlerOptions<TKey, TValue>> configure)
        where THandler : class, IRecordHandler<TKey, TValue> =>
        AddHandler<THandler, TKey, TValue>(WithoutServices(configure));

    /// <summary>Adds a handler whose options need services, such as a schema registry client.</summary>
    public RaftLogBuilder AddHandler<
        [DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicConstructors)] THandler,
        TKey,
        TValue
    >(Action<IServiceProvider, HandlerOptions<TKey, TValue>> configure)
        where THandler : class, IRecordHandler<TKey, TValue>
    {
        return Add<THandler, TKey, TValue>(configure, transactions: null, static _ =>
            static async (scope, record, ct) =>
            {
                await scope.GetRequiredService<THandler>().HandleAsync(record, ct).ConfigureAwait(false);
                return [];
            }
        );
    }

    /// <summary>
    /// Like <c>AddHandler</c>, for a consume-transform-produce handler. Each record yields either one attempt's
    /// output or one dead letter, even across crashes, because the result is committed in one transaction with the
    /// record's offset.
    /// </summary>
    /// <param name="configure">
    /// Configures the handler. Startup fails if an option is invalid or a required service is missing.
    /// </param>
    /// <param name="transactions">The transaction options; null for the defaults.</param>
    /// <inheritdoc cref="AddHandler{THandler,TKey,TValue}(Action{HandlerOptions{TKey,TValue}})"/>
    public RaftLogBuilder AddExactlyOnceHandler<
        [DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicConstructors)] THandler,
        TKey,
        TValue
    >(Action<HandlerOptions<TKey, TValue>> configure, ExactlyOnceOptions? transactions = null)
        where THandler : class, IExactlyOnceHandler<TKey, TValue> =>
        AddExactlyOnceHandler<THandler, TKey, TValue>(WithoutServices(configure), transactions);

    /// <summary>Adds an exactly-once handler whose options need services, such as a schema registry client.</summary>
    public RaftLogBuilder AddExactlyOnceHandler<
        [DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicConstructors)] THandler,
        TKey,
        TValue
    >(Action<IServiceProvider, HandlerOptions<TKey, TValue>> configure, ExactlyOnceOptions? transactions = null)
        where THandler : class, IExactlyOnceHandler<TKey, TValue>
    {
        return Add<THandler, TKey, TValue>(configure, transactions ?? new ExactlyOnceOptions(), provider =>
            async (scope, record, ct) =>
            {
                var output = new RecordOutput(provider, Name);
                await scope.GetRequiredService<THandler>().HandleAsync(record, output, ct).ConfigureAwait(false);
                return output.Close();
            }
        );
    }

    /// <summary>
    /// Like <c>AddHandler</c>, for a handler that processes one batch at a time. A failed batch is split until
    /// the failing record is isolated; retries, retry rules and the dead-letter topic then apply to that record only.
    /// </summary>
    /// <param name="configure">
    /// Configures the handler. Startup fails if an option is invalid or a required service is missing.
    /// </param>
    /// <param name="batches">The limits of a batch; null for 500 records and one second.</param>
    /// <inheritdoc cref="AddHandler{THandler,TKey,TValue}(Action{HandlerOptions{TKey,TValue}})"/>
    public RaftLogBuilder AddBatchHandler<
        [DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicConstructors)] THandler,
        TKey,
        TValue
    >(Action<HandlerOptions<TKey, TValue>> configure, BatchOptions? batches = null)
        where THandler : class, IBatchHandler<TKey, TValue> =>
        AddBatchHandler<THandler, TKey, TValue>(WithoutServices(configure), batches);

    /// <summary>Adds a batch handler whose options need services, such as a schema registry client.</summary>
    public RaftLogBuilder AddBatchHandler<
        [DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicConstructors)] THandler,
        TKey,
        TValue
    >(Action<IServiceProvider, HandlerOptions<TKey, TValue>> configure, BatchOptions? batches = null)
        where THandler : class, IBatchHandler<TKey, TValue>
    {
        var batching = new Batching<TKey, TValue>(batches ?? new BatchOptions(), static async (scope, records, ct) =>
        {
            await scope.GetRequiredService<THandler>().HandleAsync(records, ct).ConfigureAwait(false);
            return [];
        });
        return Add<THandler, TKey, TValue>(
            configure,
            transactions: null,
            _ => (scope, record, ct) => batching.Call(scope, [record], ct),
            batching
        );
    }

    /// <summary>
    /// Adds a handler that works on a queue: a share group, in which any number of workers share each partition. The
    /// group's configs set its retries and its dead-letter topic.
    /// </summary>
    /// <param name="configure">Sets at least the group and the topics.</param>
    public RaftLogBuilder AddQueueHandler<
        [DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicConstructors)] THandler,
        TKey,
        TValue
    >(Action<ShareConsumerOptions<TKey, TValue>> configure)
        where THandler : class, IQueueHandler<TKey, TValue> =>
        AddQueueHandler<THandler, TKey, TValue>(WithoutServices(configure));

    /// <summary>Adds a queue handler whose options need services, such as a schema registry client.</summary>
    public RaftLogBuilder AddQueueHandler<
        [DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicConstructors)] THandler,
        TKey,
        TValue
    >(Action<IServiceProvider, ShareConsumerOptions<TKey, TValue>> configure)
        where THandler : class, IQueueHandler<TKey, TValue>
    {
        ArgumentNullException.ThrowIfNull(configure);
        return AddService<THandler, TKey, TValue>(nameof(AddQueueHandler), (provider, status) =>
        {
            var options = new ShareConsumerOptions<TKey, TValue> { Monitor = status };
            configure(provider, options);
            status.CheckSerdes(isWriting: false, options.KeyDeserializer, options.ValueDeserializer);
            var (client, pipeline) = (
                Get<RaftLogClient>(provider),
                CreatePipeline(provider, typeof(THandler), options.GroupId)
            );
            return (pipeline, CreateSetup);

            HandlerSetup CreateSetup(CancellationToken shutdownTimeout) =>
                new QueueLoop<TKey, TValue>(client, options, status, pipeline, CallAsync, shutdownTimeout).CreateSetup(
                    LoggerOf(provider)
                );
        });

        static async ValueTask<IReadOnlyList<OutputRecord>> CallAsync(
            IServiceProvider scope,
            ShareDelivery<TKey, TValue> delivery,
            CancellationToken ct
        )
        {
            await scope.GetRequiredService<THandler>().HandleAsync(delivery, ct).ConfigureAwait(false);
            return [];
        }
    }

    /// <summary>
    /// Adds middleware that runs around each attempt of every handler of this cluster, whether the handler is added
    /// before or after. The middleware that is added first is the outermost.
    /// </summary>
    /// <typeparam name="TMiddleware">
    /// The middleware. It is registered as a scoped service, unless it is registered already.
    /// </typeparam>
    public RaftLogBuilder AddMiddleware<
        [DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicConstructors)] TMiddleware
    >()
        where TMiddleware : class, IHandlerMiddleware => Register<TMiddleware>(handler: null);

    /// <summary>Like <see cref="AddMiddleware{TMiddleware}()"/>, for one handler only.</summary>
    /// <typeparam name="TMiddleware">
    /// The middleware. It is registered as a scoped service, unless it is registered already.
    /// </typeparam>
    /// <typeparam name="THandler">
    /// The handler. The application does not start if this cluster has other handlers, but not this one.
    /// </typeparam>
    public RaftLogBuilder AddMiddleware<
        [DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicConstructors)] TMiddleware,
        THandler
    >()
        where TMiddleware : class, IHandlerMiddleware
        where THandler : class => Register<TMiddleware>(typeof(THandler));

    /// <summary>
    /// Adds a health check that reports whether a broker responds and all handlers are making progress. It is named
    /// <c>raftlog</c>, or <c>raftlog-{name}</c> for a named cluster.
    /// </summary>
    /// <param name="tags">Tags for filtering health checks.</param>
    public RaftLogBuilder AddHealthCheck(params string[] tags)
    {
        Services
            .AddHealthChecks()
            .Add(
                new HealthCheckRegistration(
                    Name.Length == 0 ? "raftlog" : $"raftlog-{Name}",
                    provider => new ClusterHealthCheck(
                        Get<RaftLogClient>(provider),
                        provider.GetKeyedServices<HandlerStatus>(HandlersKey),
                        needsBrokers: provider.GetKeyedService<WorksWithoutBrokers>(HandlersKey) is null
                    ),
                    failureStatus: null,
                    tags
                )
            );
        return this;
    }

    internal T Get<T>(IServiceProvider provider)
        where T : notnull =>
        Name.Length == 0 ? provider.GetRequiredService<T>() : provider.GetRequiredKeyedService<T>(Name);

    /// <param name="handler">The only handler that the middleware applies to; null for all.</param>
    /// <param name="inbox">The name of the context, if the middleware is its inbox.</param>
    internal RaftLogBuilder Register<
        [DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicConstructors)] TMiddleware
    >(Type? handler, string? inbox = null)
        where TMiddleware : class
    {
        Services.TryAddScoped<TMiddleware>();
        Services.AddKeyedSingleton(HandlersKey, new MiddlewareRegistration(typeof(TMiddleware), handler, inbox));
        return this;
    }

    /// <summary>
    /// Declares that the application accepts work during an outage, which then only degrades its health.
    /// </summary>
    internal RaftLogBuilder WorkWithoutBrokers()
    {
        Services.AddKeyedSingleton(HandlersKey, new WorksWithoutBrokers());
        return this;
    }

    private string HandlersKey => $"RaftLog handlers of {Name}";

    private static Action<IServiceProvider, TOptions> WithoutServices<TOptions>(Action<TOptions> configure)
    {
        ArgumentNullException.ThrowIfNull(configure);
        return (_, options) => configure(options);
    }

    private static ILogger LoggerOf(IServiceProvider provider) =>
        provider.GetRequiredService<ILoggerFactory>().CreateLogger("RaftLog.Client.Hosting");

    private void TryAddTransient<T>(Func<IServiceProvider, T> create)
        where T : class
    {
        if (Name.Length == 0)
            Services.TryAddTransient(create);
        else
            Services.TryAddKeyedTransient(Name, (provider, _) => create(provider));
    }

    private RaftLogBuilder Add<
        [DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicConstructors)] THandler,
        TKey,
        TValue
    >(
        Action<IServiceProvider, HandlerOptions<TKey, TValue>> configure,
        ExactlyOnceOptions? transactions,
        Func<IServiceProvider, HandlerCall<ConsumedRecord<TKey, TValue>>> callOf,
        Batching<TKey, TValue>? batching = null
    )
        where THandler : class
    {
        ArgumentNullException.ThrowIfNull(configure);
        return AddService<THandler, TKey, TValue>(
            transactions is not null ? nameof(AddExactlyOnceHandler)
                : batching is not null ? nameof(AddBatchHandler)
                : nameof(AddHandler),
            (provider, status) =>
            {
                var options = new HandlerOptions<TKey, TValue>();
                configure(provider, options);
                var handler = new GroupHandler<TKey, TValue>
                {
                    Options = options,
                    Call = callOf(provider),
                    Pipeline = CreatePipeline(
                        provider,
                        typeof(THandler),
                        options.GroupId,
                        isExactlyOnce: transactions is not null
                    ),
                    Transactions = transactions,
                    Batching = batching,
                    Status = status,
                    Log = LoggerOf(provider),
                };
                return (handler.Pipeline, ct =>
                    handler.CreateSetup(Get<RaftLogClient>(provider), SubscriptionsOf(provider), ct)
                );
            }
        );
    }

    private RaftLogBuilder AddService<
        [DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicConstructors)] THandler,
        TKey,
        TValue
    >(
        string method,
        Func<IServiceProvider, HandlerStatus, (HandlerPipeline, Func<CancellationToken, HandlerSetup>)> create
    )
        where THandler : class
    {
        Services.TryAddScoped<THandler>();
        Services.TryAddKeyedSingleton(HandlersKey, static (_, _) => new Subscriptions());
        Services.AddKeyedSingleton(HandlersKey, new HandlerRegistration(typeof(THandler)));
        var id = new object();
        Services.AddKeyedSingleton(id, (provider, _) =>
            new HandlerStatus(typeof(THandler).Name, Get<RaftLogClient>(provider))
        );
        Services.AddKeyedSingleton(HandlersKey, (provider, _) => provider.GetRequiredKeyedService<HandlerStatus>(id));
        Services.AddSingleton<IHostedService>(provider =>
        {
            var status = provider.GetRequiredKeyedService<HandlerStatus>(id);
            var (pipeline, createSetup) = create(provider, status);
            var service = new HandlerService(Get<RaftLogClient>(provider), status, LoggerOf(provider))
            {
                Registration = $"{method}<{status.Handler}, {typeof(TKey).Name}, {typeof(TValue).Name}>",
                CreateSetup = createSetup,
                Subscribe = subscription => SubscriptionsOf(provider).Add(typeof(THandler), subscription),
                CheckServices = pipeline.CheckAsync<THandler>,
            };

            // The host cancels ApplicationStopping before it stops any service, and a handler may fail because of it.
            var lifetime = provider.GetService<IHostApplicationLifetime>();
            pipeline.OnFailure = () =>
                lifetime is { ApplicationStopping.IsCancellationRequested: true }
                    ? service.StoppingAsync(CancellationToken.None)
                    : Task.CompletedTask;
            return service;
        });
        return this;
    }

    private HandlerPipeline CreatePipeline(
        IServiceProvider provider,
        Type handler,
        string group,
        bool isExactlyOnce = false
    )
    {
        var handlers = provider.GetKeyedServices<HandlerRegistration>(HandlersKey).Select(static h => h.Handler);
        var middleware = provider.GetKeyedServices<MiddlewareRegistration>(HandlersKey).ToList();
        if (
            middleware.Find(m => m.Handler is not null && !handlers.Contains(m.Handler)) is
            { Handler: { } unknown } unused
        )
        {
            throw new InvalidOperationException(
                $"{(unused.Inbox is null ? $"AddMiddleware<{unused.Middleware.Name}" : $"AddInbox<{unused.Inbox}")}, {unknown.Name}>: {unknown.Name} is not a handler of this cluster. Add it, or name another."
            );
        }

        middleware.RemoveAll(m => m.Handler is not null && m.Handler != handler);
        var inboxes = InboxOf(handler, isExactlyOnce, middleware).ToList();
        return new HandlerPipeline(
            provider.GetRequiredService<IServiceScopeFactory>(),
            handler,
            group,
            [.. middleware.Where(static m => m.Inbox is null).Select(static m => m.Middleware), .. inboxes]
        )
        {
            Time = Get<RaftLogClient>(provider).Options.TimeProvider,
            CreateProgressStore = inboxes is [var inbox] ? provider.GetKeyedService<ProgressStoreFactory>(inbox) : null,
        };
    }

    /// <summary>
    /// A handler has at most one inbox, directly around it. Anything in between could hide a failure from the inbox, or
    /// commit a mark without the handler's changes.
    /// </summary>
    private static IEnumerable<Type> InboxOf(Type handler, bool isExactlyOnce, List<MiddlewareRegistration> middleware)
    {
        var all = middleware.FindAll(static m => m.Inbox is not null);
        var named = all.FindAll(static m => m.Handler is not null);
        return (named.Count > 0 ? named : all).DistinctBy(static m => m.Middleware).ToList() switch
        {
            [var first, var second, ..] => throw new InvalidOperationException(
                $"{handler.Name} has inboxes in {first.Inbox} and {second.Inbox}, but only one transaction can hold its changes. Name that context with AddInbox<TContext, {handler.Name}>."
            ),
            [var only] when isExactlyOnce => throw new InvalidOperationException(
                $"{handler.Name} is an exactly-once handler. An inbox would skip its repeats, and so lose their output. Make it an ordinary handler that calls AddRecordAsync, or name the other handlers with AddInbox<{only.Inbox}, THandler>."
            ),
            var inboxes => inboxes.Select(static m => m.Middleware),
        };
    }

    private Subscriptions SubscriptionsOf(IServiceProvider provider) =>
        provider.GetRequiredKeyedService<Subscriptions>(HandlersKey);

    private ProducerOptions<TKey, TValue> ProducerOptionsOf<TKey, TValue>(IServiceProvider provider) =>
        provider.GetRequiredService<IOptionsMonitor<ProducerOptions<TKey, TValue>>>().Get(Name);

    private Producer<TKey, TValue> CreateProducer<TKey, TValue>(IServiceProvider provider)
    {
        try
        {
            return Get<RaftLogClient>(provider).CreateProducer(ProducerOptionsOf<TKey, TValue>(provider));
        }
        catch (ArgumentException e)
        {
            throw new InvalidOperationException(
                $"AddProducer<{typeof(TKey).Name}, {typeof(TValue).Name}>: {ExceptionMessages.Of(e)}",
                e
            );
        }
    }

    private sealed record WorksWithoutBrokers;

    private sealed record HandlerRegistration(Type Handler);

    /// <param name="Middleware">A service that implements <see cref="IHandlerMiddleware"/>.</param>
    /// <param name="Handler">The only handler that it applies to; null for all handlers of the cluster.</param>
    /// <param name="Inbox">The name of the context, if the middleware is its inbox.</param>
    private sealed record MiddlewareRegistration(Type Middleware, Type? Handler, string? Inbox);
}
