using System.Net;
using RaftLog.Coordination.Metadata;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Replication;
using RaftLog.Replication.Partitions;
using RaftLog.Server.Cluster.Limits;
using RaftLog.Server.Configuration;
using RaftLog.Server.KafkaApi.Connections;
using RaftLog.Server.KafkaApi.Handlers;
using RaftLog.Server.KafkaApi.Quotas;
using RaftLog.Server.KafkaApi.Requests;
using RaftLog.Server.Security.Authorization;
using RaftLog.Testing;
using RaftLog.TestKit.Brokers;

namespace RaftLog.Server.Tests;

/// <summary>Options for a <see cref="TestBroker"/>.</summary>
internal sealed record TestBrokerOptions
{
    /// <summary>Changes the broker's configuration. Prefer this to the other options.</summary>
    public Action<BrokerOptions>? Alter { get; init; }

    /// <summary>The clock of connections, quotas and handlers. Partitions and long polls keep the system's.</summary>
    public TimeProvider? RequestTime { get; init; }

    /// <summary>Replaces the configured authorizer.</summary>
    public IAuthorizer? Authorizer { get; init; }

    /// <summary>Sets limits that the configuration cannot express.</summary>
    public Func<ConnectionLimits, ConnectionLimits> Connections { get; init; } = static limits => limits;

    public Func<HandlerServices, HandlerServices> Handlers { get; init; } = static services => services;

    /// <summary>Selects the handler of each API.</summary>
    public Func<ServedApi, IRequestHandler> HandlerOf { get; init; } = static api => api.Handler;
}

/// <summary>
/// A view on the request path of an <see cref="EmbeddedBroker"/>. It records the request metrics, poisons released
/// buffers, and injects faults between the handlers and their services.
/// </summary>
internal sealed class TestBroker : IAsyncDisposable
{
    // StartAsync sets this field and the properties that begin as null.
    private EmbeddedBroker _broker = null!;

    private TestBroker() { }

    internal FaultyMetadata Cluster { get; private set; } = null!;

    internal FaultyPartitions Partitions { get; private set; } = null!;

    internal FaultyBlockingThreads Blocking { get; private set; } = null!;

    internal HandlerServices Handlers { get; private set; } = null!;

    internal TestMetrics Metrics { get; } = new();

    internal BrokerServer Server => _broker.RunningServer;

    internal ReplicationHost Host => Server.Node.Host;

    internal ConnectionServices Connections => Server.Connections;

    internal IPEndPoint EndPoint => _broker.KafkaEndpoint;

    internal static async Task<TestBroker> StartAsync(TestBrokerOptions? options = null)
    {
        options ??= new TestBrokerOptions();
        var view = new TestBroker();
        view._broker = await EmbeddedBroker.StartAsync(
            new EmbeddedBrokerOptions
            {
                Alter = broker =>
                {
                    // This data directory has no slow disk detection, which an overloaded machine could trigger.
                    broker.Node.DataDir = NodeOptions.InMemoryDataDir;
                    broker.SchemaRegistry.Port = null;
                    broker.Cluster.Balancer.Enabled = false; // other brokers exist only in the metadata
                    broker.UseSmallInternalTopics();
                    options.Alter?.Invoke(broker);
                },
                PoisonsPayloads = true,
                TuneRequests = new()
                {
                    Handlers = services => view.Handlers = options.Handlers(view.Intercept(services, options)),
                    Apis = apis => new(apis.All.Select(api => api with { Handler = options.HandlerOf(api) })),
                    Connections = options.Connections,
                },
            },
            TestContext.Current.CancellationToken
        );
        return view;
    }

    internal Task<RawClient> ConnectAsync() => RawClient.ConnectAsync(EndPoint);

    internal Partition PartitionOf(string topic, int partition = 0)
    {
        Assert.True(Host.TryGet(new TopicPartition(topic, partition), out var found));
        return found;
    }

    /// <summary>Evicts all batches from memory, so that fetches read them from disk.</summary>
    internal Task EvictTailCacheAsync() =>
        Waiting.UntilAsync(() =>
        {
            Server.Node.TailCache.EvictDownTo(0);
            return Server.Node.TailCache.Bytes == 0;
        });

    /// <inheritdoc cref="TestDecisions.Register"/>
    internal async Task RegisterAsync(int id, string listener = TestClusterMetadata.Listener) =>
        Assert.True((await DecideAsync(TestDecisions.Register(id, listener))).Succeeded);

    internal Task FenceAsync(int id) => DecideAsync(machine => machine.DecideFenceBroker(new NodeId(id), fenced: true));

    internal async Task UnregisterAsync(int id) =>
        Assert.True((await DecideAsync(machine => machine.DecideUnregisterBroker(new NodeId(id)))).Succeeded);

    /// <inheritdoc cref="TestDecisions.Report"/>
    internal async Task ReportAsync(string topic, int partition, int leader, int epoch, int[]? inSync = null) =>
        Assert.True((await DecideAsync(TestDecisions.Report(topic, partition, leader, epoch, inSync))).Succeeded);

    /// <summary>Creates a topic, and waits until the partitions whose only replica is here can serve.</summary>
    internal async Task CreateOnAsync(string topic, params int[][] replicas)
    {
        Assert.Equal(ErrorCode.None, (await DecideAsync(TestDecisions.CreateOn(topic, replicas))).Single().Error);
        await Waiting.UntilAsync(() =>
            replicas.Index().All(each => each.Item is not [1] || PartitionOf(topic, each.Index).Status.CanServe)
        );
    }

    public ValueTask DisposeAsync() => _broker.DisposeAsync();

    /// <summary>Commits a decision, regardless of the faults of <see cref="Cluster"/>.</summary>
    private Task<T> DecideAsync<T>(Func<MetadataMachine, Decision<T>> decide) =>
        Server.Member.Metadata.DecideAsync(decide, TestContext.Current.CancellationToken);

    private HandlerServices Intercept(HandlerServices services, TestBrokerOptions options)
    {
        (Cluster, Partitions, Blocking) = (new(services.Cluster), new(services.Partitions), new(services.Blocking));
        var time = options.RequestTime ?? services.Time;
        return services with
        {
            Cluster = Cluster,
            Partitions = Partitions,
            Blocking = Blocking,
            Authorizer = options.Authorizer ?? services.Authorizer,
            Metrics = Metrics,
            Quotas = new ClientQuotas(time, Metrics),
            Time = time,
        };
    }
}
