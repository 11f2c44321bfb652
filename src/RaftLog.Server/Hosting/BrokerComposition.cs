using Microsoft.Extensions.Logging;
using RaftLog.Coordination.Metadata;
using RaftLog.PeerProtocol;
using RaftLog.Protocol;
using RaftLog.Replication.Time;
using RaftLog.Server.AdminApi;
using RaftLog.Server.AdminApi.FanOut;
using RaftLog.Server.AdminApi.Requests;
using RaftLog.Server.AdminApi.Sampling;
using RaftLog.Server.AdminApi.Serving;
using RaftLog.Server.AdminApi.Status;
using RaftLog.Server.Cluster;
using RaftLog.Server.Cluster.Elections;
using RaftLog.Server.Cluster.Lag;
using RaftLog.Server.Cluster.Limits;
using RaftLog.Server.Cluster.Network;
using RaftLog.Server.Cluster.Node;
using RaftLog.Server.Configuration;
using RaftLog.Server.CoordinatorRuntime;
using RaftLog.Server.CoordinatorRuntime.Groups;
using RaftLog.Server.CoordinatorRuntime.Shares;
using RaftLog.Server.CoordinatorRuntime.Transactions;
using RaftLog.Server.KafkaApi.Audit;
using RaftLog.Server.KafkaApi.Connections;
using RaftLog.Server.KafkaApi.Forwarding;
using RaftLog.Server.KafkaApi.Handlers;
using RaftLog.Server.KafkaApi.Quotas;
using RaftLog.Server.KafkaApi.Requests;
using RaftLog.Server.Mirroring;
using RaftLog.Server.Observability;
using RaftLog.Server.SchemaRegistry;
using RaftLog.Server.Security.Authentication;
using RaftLog.Server.Security.Authorization;

namespace RaftLog.Server.Hosting;

/// <summary>
/// The composition root for request handling: creates, wires and disposes the coordinators, the Kafka handlers and the
/// admin API's services.
/// </summary>
/// <param name="requestFaults">Faults to inject into client requests, or null for none.</param>
/// <param name="isServingClients">Returns true once the listeners serve clients.</param>
internal sealed class BrokerComposition(IRequestFaults? requestFaults, Func<bool> isServingClients) : IAsyncDisposable
{
    private ConnectionServices? _connections;
    private ApiServices? _apiServices;
    private IAuthorizer? _authorizer;
    private GroupCoordinator? _groups;
    private ShareExpiry? _shareExpiry;
    private TransactionService? _transactions;
    private DeadlineWheel? _groupDeadlines;
    private RegistryService? _schemas;
    private MirrorService? _mirrors;
    private ClockComparison? _clocks;

    /// <inheritdoc cref="MirrorServices.Network"/>
    internal ISourceNetwork? SourceNetwork { get; init; }

    /// <summary>The schema registry's port; null if it is disabled.</summary>
    internal RegistryListener? Registry { get; init; }

    /// <inheritdoc cref="HandlerServices.AdminUrl"/>
    internal string? AdminUrl { get; init; }

    internal RequestTuning Tuning { get; init; } = new();

    internal ConnectionServices Connections =>
        _connections ?? throw new InvalidOperationException("CreateServices must be called first.");

    /// <summary>The supported Kafka APIs; empty before <see cref="CreateServices"/>.</summary>
    internal IReadOnlyCollection<ApiKey> ApiKeys =>
        _connections is { } open ? [.. open.Apis.All.Select(static api => api.Key)] : [];

    /// <summary>
    /// Creates the handlers for client and forwarded requests. Client connections are not served yet. The handlers are
    /// needed early because this broker may have to act as controller before it is ready.
    /// </summary>
    internal void CreateServices(
        BrokerNode node,
        ClusterMember member,
        IRestartPermission restart,
        BrokerMetrics metrics,
        ILoggerFactory loggers
    )
    {
        var groupLogger = loggers.CreateLogger("RaftLog.Server.Groups"); // scripts and log filters depend on this name
        _groupDeadlines = new DeadlineWheel(node.Calendar);
        var highWatermarks = new LeaderOffsetFetcher(member.Metadata, node.Partitions, node.PeerCalls);
        var coordinators = new CoordinatorServices
        {
            Cluster = member.Metadata,
            Partitions = node.Partitions,
            HighWatermarks = highWatermarks,
            Blocking = node.Blocking,
            Payloads = node.Payloads,
            Deadlines = _groupDeadlines,
            Time = node.Calendar,
            Random = node.Random,
            IsDateTrusted = () => node.Host.IsClockTrusted,
            DeletedTopicRetention = node.Remote?.Options.LongDelay ?? TimeSpan.Zero,
            Logger = groupLogger,
        };
        _groups = new GroupCoordinator(coordinators, new GroupEventLogger(groupLogger, metrics.Groups));
        _transactions = new TransactionService(
            coordinators with
            {
                Logger = loggers.CreateLogger("RaftLog.Server.Transactions"),
            },
            _groups,
            node.PeerCalls,
            node.Time,
            metrics.Transactions
        );
        _transactions.Register(node.Calls);
        member.Backup?.Transactions = _transactions.Reconciler;
        var shares = new ShareStateService(coordinators, _groups, node.Host.SuspectLocks, node.PeerCalls, node.Time);
        shares.Register(node.Calls);
        _shareExpiry = new ShareExpiry(coordinators, _groups, shares);
        metrics.Shares.ReadFrom(() => ShareSamples.Of(node.Partitions, node.Calendar.GetUtcNow()));
        var groupSource = ServeLags(node, member.Metadata, highWatermarks, _groups);
        metrics.Groups.ReadLagsFrom(groupSource);
        var handlers = Tuning.Handlers(
            CreateHandlerServices(node, member, coordinators, _groups, _transactions, shares, metrics, loggers)
        );
        metrics.KafkaNames?.ReadFrom(
            new LayoutSource(member.Metadata, handlers.Leadership, node.Options.Listeners[0].Name)
        );
        var connections = _connections = CreateConnections(node, handlers, metrics, loggers);
        _authorizer = handlers.Authorizer;
        _mirrors = CreateMirrors(node, member.Metadata, _groups, shares, connections.Apis, metrics, loggers);
        _apiServices = CreateAdminApi(node, member, handlers, connections.Apis, groupSource, restart, metrics);
        metrics.Health.ReadFrom(new HealthSampler(_apiServices).SampleAsync);
        if (!node.IsStandalone)
        {
            var logger = loggers.CreateLogger("RaftLog.Server.Cluster");
            _clocks = new ClockComparison(member.Metadata, _apiServices.Reports, node.Host, node.Time, logger);
            _clocks.Start();
        }

        member.Applying += image => ApplyClientLimits(connections, member.Metadata.Configs, image);
    }

    private static void ApplyClientLimits(ConnectionServices connections, ConfigLookup configs, MetadataImage image)
    {
        var settings = configs.BrokerSettings(image);
        connections.Limiter.Change(settings.MaxConnections, settings.MaxConnectionsPerIp);
        if (connections.Quotas.ApplyMetadata(image))
            connections.Connections.UnmuteAll();
    }

    /// <summary>Passes the admin endpoint its services, so that it starts serving requests.</summary>
    internal void OpenAdminEndpoint(AdminAccess access, ApiEndpoint api)
    {
        // Enable authentication only after the metadata is loaded, because a user in the metadata may override a
        // configured password. The services used here are not null: CreateServices has set them.
        access.Open(Connections.Authentication!, _authorizer!);
        api.Open(_apiServices!);
        _mirrors!.Start();
        Registry?.Endpoint.Open(_schemas!, Connections.Authentication!);
    }

    /// <summary>Runs the coordinators' due work, for tests that advance the clock.</summary>
    internal Task SweepCoordinatorsAsync() =>
        Task.WhenAll(
            _groups?.SweepAsync() ?? Task.CompletedTask,
            _transactions?.Coordinator.SweepAsync() ?? Task.CompletedTask
        );

    /// <summary>Drops all client connections, for client tests.</summary>
    internal void AbortConnections() => _connections?.Connections.Abort();

    /// <summary>
    /// Waits for in-flight Kafka requests until <paramref name="deadline"/>, then flushes the audit log.
    /// </summary>
    internal async Task DrainAsync(CancellationToken deadline)
    {
        if (_connections is { } connections)
            await connections.Connections.DrainAsync(deadline);
        _connections?.Audit?.Flush();
        if (_connections?.Audit?.Topic is { } topic)
            await topic.DisposeAsync();
    }

    public async ValueTask DisposeAsync()
    {
        _connections?.Connections.Dispose();
        _connections?.Audit?.Flush();
        if (_connections?.Audit?.Topic is { } topic)
            await topic.DisposeAsync();
        if (Interlocked.Exchange(ref _clocks, null) is { } clocks)
            await clocks.DisposeAsync();
        if (_mirrors is not null)
            await _mirrors.DisposeAsync();
        _schemas?.Dispose();
        _transactions?.Dispose();
        _shareExpiry?.Dispose();
        _groups?.Dispose();
        _groupDeadlines?.Dispose();
    }

    private HandlerServices CreateHandlerServices(
        BrokerNode node,
        ClusterMember member,
        CoordinatorServices coordinators,
        GroupCoordinator groups,
        TransactionService transactions,
        ShareStateService shares,
        BrokerMetrics metrics,
        ILoggerFactory loggers
    )
    {
        var requests = new RequestMetricsAdapter(metrics);
        var (cluster, time) = (member.Metadata, node.Time);
        var transfers = new LeadershipTransfers(cluster.SelfId, node.Partitions, node.PeerCalls, time);
        node.Calls.Register(PeerCallKind.TransferLeadership, transfers.HandleAsync);
        var internalProducer = ServeInternalProducer(node, cluster, shares);
        var audit = CreateAudit(node, cluster, internalProducer, metrics, loggers);
        var authorizer = new AuditingAuthorizer(AuthorizerOf(node, cluster, audit, metrics, loggers), audit);
        return new HandlerServices
        {
            Cluster = cluster,
            Partitions = node.Partitions,
            Peers = node.PeerCalls,
            Authorizer = authorizer,
            SubjectIds = CreateSchemaRegistry(node, coordinators, authorizer, audit, metrics.SchemaRegistry, loggers),
            SchemaRegistryUrl = Registry?.Url,
            AdminUrl = AdminUrl,
            Audit = audit,
            Metrics = requests,
            Quotas = new ClientQuotas(time, requests),
            Payloads = node.Payloads,
            Deadlines = node.Host.Deadlines,
            Blocking = node.Blocking,
            Quorum = cluster,
            Groups = groups,
            Shares = shares,
            Transactions = transactions,
            LogDirectories = node.Partitions,
            Transfers = transfers,
            // _apiServices is not null: it is set before any client is served.
            ClusterStatus = (client, query) => StatusQueries.ServeAsync(_apiServices!, client, query),
            UncleanElections = ServeElections(node, member, transactions, loggers),
            Time = time,
            Calendar = node.Calendar,
            Random = node.Random,
            Logger = loggers.CreateLogger("RaftLog.Server.Handlers"),
            ServesLegacyVersions = node.Options.Network.LegacyProtocol,
            Fetch = node.Limits.Memory.Apply(
                new FetchOptions { ResponseBytesMax = node.Options.Network.FetchBytesMax }
            ),
            DecompressedBytesMax = Math.Min(
                HandlerServices.DefaultDecompressedBytesMax,
                node.Limits.Memory.RequestBytes
            ),
        };
    }

    /// <summary>Creates the producer of the broker's own records, and lets share groups write dead letters.</summary>
    private static InternalProducer ServeInternalProducer(
        BrokerNode node,
        ClusterMetadata cluster,
        ShareStateService shares
    )
    {
        var producer = new InternalProducer(cluster, node.Partitions, node.PeerCalls, node.Payloads);
        var shareHost = new ShareHost(cluster, producer, shares.Subscriptions, node.Time, node.Calendar);
        shareHost.Register(node.Calls);
        node.Host.ServeShareGroups(shareHost);
        node.Calls.Register(PeerCallKind.AppendOwnRecords, producer.HandleAsync);
        return producer;
    }

    private static AuditTrail CreateAudit(
        BrokerNode node,
        ClusterMetadata cluster,
        InternalProducer producer,
        BrokerMetrics metrics,
        ILoggerFactory loggers
    ) =>
        new(loggers, node.Time)
        {
            Acls = () => cluster.Image.Acls,
            Topic = node.Options.Security.Audit.Topic is { } topic
                ? new AuditTopic(
                    topic,
                    cluster,
                    producer,
                    metrics.Audit.Drop,
                    node.Time,
                    loggers.CreateLogger("RaftLog.Server.Security")
                )
                : null,
        };

    private ConnectionServices CreateConnections(
        BrokerNode node,
        HandlerServices handlers,
        BrokerMetrics metrics,
        ILoggerFactory loggers
    )
    {
        var apis = Tuning.Apis(ServedApis.Build(handlers));
        node.Calls.RegisterController(PeerCallKind.ForwardRequest, new ForwardedRequests(apis, node.Time).HandleAsync);
        var logger = loggers.CreateLogger("RaftLog.Server.Connections");
        var connections = new ConnectionServices(
            Tuning.Connections(OptionsOf(node.Options.Network, node.Limits)),
            apis,
            handlers.Metrics,
            node.Payloads,
            handlers.Quotas,
            handlers.Time,
            logger
        )
        {
            Faults = requestFaults,
            Authentication = new AuthenticationServices(
                new UserDirectory(() => handlers.Cluster.Image, node.Administrator),
                handlers.Time,
                logger
            )
            {
                Audit = handlers.Audit,
            },
            Audit = handlers.Audit,
        };
        if (!node.IsStandalone)
            node.Host.Disk.BecameFailed += connections.Connections.DisconnectAfterTransfers;
        metrics.Resources.WatchMemory(
            "requests",
            () => connections.RequestMemory.HeldBytes,
            connections.Options.RequestMemoryBytesMax
        );
        metrics.Resources.WatchMemory(
            "responses",
            () => connections.UnsentBytes,
            connections.Options.UnsentBytesHardMax
        );
        return connections;
    }

    private SubjectIdCache CreateSchemaRegistry(
        BrokerNode node,
        CoordinatorServices services,
        IAuthorizer authorizer,
        AuditTrail audit,
        SchemaRegistryMetrics metrics,
        ILoggerFactory loggers
    )
    {
        services = services with { Logger = loggers.CreateLogger(RegistryLog.Category) };
        _schemas = new RegistryService(
            services,
            node.PeerCalls,
            authorizer,
            audit,
            metrics,
            node.Time,
            node.Options.SchemaRegistry.MemoryMax
        )
        {
            SourceWithRegistry = node
                .Options.MirrorSources.Find(static each => each.SchemaRegistry.Url is not null)
                ?.Name,
        };
        node.Calls.Register(PeerCallKind.SchemaRegistryRequest, _schemas.HandleAsync);
        if (Registry is { Url: var url })
            RegistryLog.Listening(services.Logger, url);
        return new SubjectIdCache(_schemas, node.Time, services.Logger);
    }

    private MirrorService CreateMirrors(
        BrokerNode node,
        ClusterMetadata cluster,
        GroupCoordinator groups,
        ShareStateService shares,
        ApiTable apis,
        BrokerMetrics metrics,
        ILoggerFactory loggers
    )
    {
        var memory = node.Limits.Memory;
        var services = new MirrorServices
        {
            Cluster = cluster,
            Partitions = node.Partitions,
            Schemas = _schemas!, // CreateHandlerServices has set it.
            Apis = apis.Advertised(),
            Payloads = node.Payloads,
            MemoryBytesMax = memory.MirrorBytes,
            BatchBytesMax = Math.Min(
                Math.Min(node.Options.Network.RequestBytesMax, memory.RequestBytes),
                PeerTransportOptions.EntryBytesMax
            ),
            PlacementLimits = node.PlacementLimits,
            Time = node.Time,
            Calendar = node.Calendar,
            Random = node.Random,
            Network = SourceNetwork,
            Logger = loggers.CreateLogger(MirrorLog.Category),
        };
        var mirrors = new MirrorService(node.Options.MirrorSources, groups, shares, node.PeerCalls, services);
        mirrors.Register(node.Calls);
        metrics.Mirrors.ReadFrom(mirrors.Sample);
        return mirrors;
    }

    private static GroupMetricsSource ServeLags(
        BrokerNode node,
        ClusterMetadata cluster,
        LeaderOffsetFetcher offsets,
        GroupCoordinator groups
    )
    {
        var lags = new LagReader(
            cluster.SelfId,
            offsets,
            new(node.Partitions, node.Blocking, node.Calendar),
            node.PeerCalls
        );
        offsets.Register(node.Calls);
        lags.Register(node.Calls);
        return new(groups, lags, cluster, node.Calendar);
    }

    private ApiServices CreateAdminApi(
        BrokerNode node,
        ClusterMember member,
        HandlerServices handlers,
        ApiTable apis,
        GroupMetricsSource groupSource,
        IRestartPermission restart,
        BrokerMetrics metrics
    )
    {
        var selfId = member.Metadata.SelfId;
        var callers = new CallerFactory(handlers.Authorizer, handlers.Audit, node.Time);
        var mirrors = _mirrors!; // CreateServices has set it.
        var sampler = new LocalBrokerSampler(node, member, handlers.Taps, handlers.Quotas, mirrors, metrics);
        var calls = new ClientCalls(selfId, apis, handlers.Quotas, node.PeerCalls, node.Calls, node.Time);
        return new ApiServices
        {
            Cluster = member.Metadata,
            Quorum = member.Metadata,
            Leadership = handlers.Leadership,
            Groups = handlers.Groups,
            Transactions = handlers.Transactions.Coordinator,
            Security = new(node.Options),
            Callers = callers,
            Calls = calls,
            Reports = new BrokerReports(
                selfId,
                new LocalReporter(node, member, callers, sampler, groupSource, calls, mirrors, restart, metrics),
                node.PeerCalls,
                node.Calls,
                node.Time
            ),
            Corruption = new CorruptionCalls(selfId, node.Partitions, node.PeerCalls, node.Calls, node.Time),
            Backups = new BackupCalls(
                member.Backup,
                member.Metadata,
                new(node.Options.Security.Audit.Topic, node.Administrator?.Name),
                node.PeerCalls,
                node.Calls,
                node.Time
            ),
            Lags = groupSource,
            Mirrors = mirrors,
            Schemas = _schemas!, // CreateHandlerServices has set it.
            Bulk = new BulkLimits(node.Limits.Memory.AdminRequestBytes, node.Limits.Memory.AdminRequests),
            DecompressedBytesMax = handlers.DecompressedBytesMax,
            Time = node.Time,
            Calendar = node.Calendar,
            Random = node.Random,
        };
    }

    private IAuthorizer AuthorizerOf(
        BrokerNode node,
        ClusterMetadata cluster,
        AuditTrail audit,
        BrokerMetrics metrics,
        ILoggerFactory loggers
    )
    {
        var security = node.Options.Security;
        if (security.Authorizer == AuthorizerKind.None)
            return new AllowAll();
        var rules = new AclAuthorizer(() => cluster.Image.Acls, AuthorizationChecks.SuperUsersOf(security))
        {
            AllowsEveryoneIfNoAcl = () => security.AllowEveryoneIfNoAcl && isServingClients(),
            AllowedByGroup = audit.AllowedByGroup,
        };
        return security.Authorizer == AuthorizerKind.Acl
            ? rules
            : new ObservingAuthorizer(
                rules,
                (operation, resource) => metrics.Access.Missing(operation.ToString(), resource.ToString()),
                node.Time,
                loggers.CreateLogger("RaftLog.Server.Security")
            );
    }

    private static ConnectionLimits OptionsOf(NetworkOptions network, ResourceLimits limits) =>
        limits.Memory.Apply(
            new ConnectionLimits
            {
                RequestBytesMax = network.RequestBytesMax,
                RequestMemoryBytesMax = network.RequestMemoryMax,
                InFlightRequestsMax = network.InFlightRequestsPerConnectionMax,
                ConnectionsMax = network.ConnectionsMax,
                ConnectionsPerIpMax = network.ConnectionsPerIpMax,
                UnauthenticatedConnectionsMax = Math.Min(
                    network.UnauthenticatedConnectionsMax,
                    limits.ClientConnections.Count / 2
                ),
                IdleTimeout = network.IdleTimeout,
            }
        );

    private static UncleanElections ServeElections(
        BrokerNode node,
        ClusterMember member,
        TransactionService transactions,
        ILoggerFactory loggers
    )
    {
        var (cluster, recovery, peers, time) = (member.Metadata, node.Host.UncleanRecovery, node.PeerCalls, node.Time);
        var surveyor = new ReplicaSurveyor(cluster, recovery.Describe, node.HasOpenedPartitions, peers, time);
        var assessor = new LossAssessor(
            cluster,
            recovery.DescribeTail,
            transactions.Reconciler,
            member.Backup?.Storage,
            peers,
            time
        );
        node.Calls.Register(PeerCallKind.DescribeReplicas, surveyor.HandleAsync);
        assessor.Register(node.Calls);
        return new(cluster, surveyor, assessor, time, loggers.CreateLogger("RaftLog.Server.Cluster"));
    }
}
