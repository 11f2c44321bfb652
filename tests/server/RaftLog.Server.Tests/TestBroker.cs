using System.Diagnostics.CodeAnalysis;
using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.Logging.Abstractions;
using RaftLog.Configs;
using RaftLog.Coordination.Metadata;
using RaftLog.Net;
using RaftLog.PeerProtocol;
using RaftLog.Primitives;
using RaftLog.Raft;
using RaftLog.Records;
using RaftLog.Replication;
using RaftLog.Replication.Partitions;
using RaftLog.Replication.Replicas;
using RaftLog.Replication.Settings;
using RaftLog.Server.Cluster;
using RaftLog.Server.Cluster.Limits;
using RaftLog.Server.Cluster.Network;
using RaftLog.Server.CoordinatorRuntime;
using RaftLog.Server.CoordinatorRuntime.Groups;
using RaftLog.Server.CoordinatorRuntime.Shares;
using RaftLog.Server.KafkaApi.Connections;
using RaftLog.Server.KafkaApi.Handlers;
using RaftLog.Server.KafkaApi.Quotas;
using RaftLog.Server.KafkaApi.Requests;
using RaftLog.Server.Security.Authentication;
using RaftLog.Server.Security.Authorization;
using RaftLog.Server.Security.Tls;
using RaftLog.Storage.Disks;
using RaftLog.Storage.Log.Caching;
using RaftLog.Storage.Node;
using RaftLog.TestKit.Brokers;

namespace RaftLog.Server.Tests;

/// <summary>Options for a <see cref="TestBroker"/>.</summary>
internal sealed record TestBrokerOptions
{
    public ConnectionLimits Connections { get; init; } = new();

    public FetchOptions Fetch { get; init; } = new();

    /// <summary>The clock of connection timeouts; partitions and long polls run on the system's.</summary>
    public TimeProvider ConnectionTime { get; init; } = TimeProvider.System;

    public IAuthorizer Authorizer { get; init; } = new AllowAll();

    public Dictionary<string, string> Configs { get; init; } = [];

    /// <summary>The SASL settings; null disables authentication.</summary>
    public SaslListenerSettings? Logins { get; init; }

    /// <summary>Bytes of recent batches that are read from memory.</summary>
    public long TailCacheBytes { get; init; } = 32 << 20;

    /// <summary>The settings of every partition, whatever its topic's configs say.</summary>
    public PartitionSettings Partitions { get; init; } = new();

    /// <summary>The listener's TLS settings; null disables TLS.</summary>
    public IClientTls? Tls { get; init; }

    /// <summary>Handlers that add to or replace the real handlers.</summary>
    public Func<HandlerServices, IEnumerable<ServedApi>>? Apis { get; init; }
}

/// <summary>
/// Real handlers, connections, sockets and partitions, on an in-memory disk. Only the wiring and the metadata commit
/// are test doubles.
/// </summary>
internal sealed class TestBroker
    : IAsyncDisposable,
        IPartitionLookup,
        ILogDirectories,
        IMetadataQuorum,
        IBlockingThreads
{
    /// <summary>The user that can authenticate before any users are created.</summary>
    internal const string Administrator = "admin";
    internal const string AdministratorPassword = "first-secret";

    private readonly DataDirectory _directory;
    private readonly Flusher _flusher = new(threads: 2);
    private readonly StateJournal _journal;
    private readonly IoWorkers _io = new(threads: 2);
    private readonly ReplicationHost _host;
    private readonly HashSet<RaftGroupId> _hidden = [];
    private readonly PartitionSettings _partitionSettings;
    private readonly SaslListenerSettings? _logins;
    private WebApplication? _server;
    private int _blockingWorkOffered;

    private TestBroker(TestBrokerOptions options)
    {
        _partitionSettings = options.Partitions;
        _directory = DataDirectory.Open(
            new MemoryDisk(),
            new DataDirectoryOptions
            {
                Location = "memory",
                NodeId = new NodeId(1),
                BootId = "boot",
                CreatedBy = "test",
            }
        );
        _journal = StateJournal.Open(_directory, _flusher);
        _host = new ReplicationHost(
            new ReplicationEnvironment
            {
                Directory = _directory,
                Journal = _journal,
                Flusher = _flusher,
                Io = _io,
                Payloads = Payloads,
                TailBudget = new TailCacheBudget(options.TailCacheBytes),
                Transport = new NoPeers(),
                Random = new TestRandom(),
                Time = TimeProvider.System,
                Loggers = NullLoggerFactory.Instance,
            }
        );
        var configs = StaticConfigs.Create(options.Configs, out var problems);
        Assert.Empty(problems);
        Cluster = new TestClusterMetadata(_directory.NodeUuid, configs, Apply);
        var coordinators = new CoordinatorServices
        {
            Cluster = Cluster,
            Partitions = this,
            Blocking = this,
            Payloads = Payloads,
            Deadlines = _host.Deadlines,
            Time = TimeProvider.System,
            Logger = NullLogger.Instance,
        };
        Groups = new GroupCoordinator(coordinators, new TestGroupObserver());
        var shares = new ShareStateService(
            coordinators,
            Groups,
            _host.SuspectLocks,
            new NoPeerCalls(),
            TimeProvider.System
        );
        _host.ServeShareGroups(
            new ShareHost(
                Cluster,
                new InternalProducer(Cluster, this, new NoPeerCalls(), Payloads),
                shares.Subscriptions,
                TimeProvider.System,
                TimeProvider.System
            )
        );
        Handlers = new HandlerServices
        {
            Cluster = Cluster,
            Partitions = this,
            Authorizer = options.Authorizer,
            Metrics = Metrics,
            Quotas = new ClientQuotas(options.ConnectionTime, Metrics),
            Payloads = Payloads,
            Deadlines = _host.Deadlines,
            Blocking = this,
            Quorum = this,
            Groups = Groups,
            Shares = shares,
            Transactions = TestTransactions.ServiceOf(coordinators, Groups),
            LogDirectories = this,
            Transfers = new LeadershipTransfers(Cluster.SelfId, this, new NoPeerCalls(), TimeProvider.System),
            UncleanElections = new UncleanElections(
                Cluster,
                Find,
                static () => true,
                new NoPeerCalls(),
                TimeProvider.System,
                NullLogger.Instance
            ),
            Time = TimeProvider.System,
            Logger = NullLogger.Instance,
            Fetch = options.Fetch,
        };
        var table = options.Apis is null ? ServedApis.Build(Handlers) : new ApiTable(options.Apis(Handlers));
        Connections = new ConnectionServices(
            options.Connections,
            table,
            Metrics,
            Payloads,
            Handlers.Quotas,
            options.ConnectionTime,
            NullLogger.Instance
        )
        {
            Authentication = new AuthenticationServices(
                new UserDirectory(() => Cluster.Image, new(Administrator, AdministratorPassword)),
                options.ConnectionTime,
                NullLogger.Instance
            ),
        };
        _logins = options.Logins;
    }

    /// <summary>Poisons returned buffers to expose use after release.</summary>
    internal PayloadPool Payloads { get; } = new(poisonOnReturn: true);

    internal TestClusterMetadata Cluster { get; }

    internal ReplicationHost Host => _host;

    internal TestMetrics Metrics { get; } = new();

    internal HandlerServices Handlers { get; }

    internal GroupCoordinator Groups { get; }

    internal ConnectionServices Connections { get; }

    internal IPEndPoint EndPoint { get; private set; } = new(IPAddress.None, 0);

    private IReadOnlyList<ReplicaDescription> Find(RaftGroupId id, TopicPartition name, Term survivedIn) =>
        TryGet(id, out _) ? _host.UncleanRecovery.Describe(id, name, survivedIn) : [];

    /// <summary>True while cold reads are refused, as on a disk that cannot keep up.</summary>
    internal bool RefusesBlockingWork { get; set; }

    /// <summary>The number of calls of <see cref="TryRun"/>.</summary>
    internal int BlockingWorkOffered => Volatile.Read(ref _blockingWorkOffered);

    public IEnumerable<Partition> All => _host.Partitions;

    IEnumerable<Partition> ILogDirectories.Partitions => _host.Partitions;

    public string Path => "/data/test";

    public (long TotalBytes, long UsableBytes) Space => (1000, 400);

    public StateMachineReplicaStatus Status =>
        new(
            ReplicaHealth.Healthy,
            true,
            new NodeId(1),
            new Term(3),
            new LogIndex(7),
            new LogIndex(8),
            new RaftConfiguration { Voters = [new Member(new NodeId(1), _directory.NodeUuid)] }
        );

    public Task<IReadOnlyList<PeerProgress>> DescribeMembersAsync() =>
        Task.FromResult<IReadOnlyList<PeerProgress>>([
            new(
                Status.Configuration.Voters[0],
                IsVoter: true,
                Status.LastIndex,
                Status.LastIndex,
                IsActive: true,
                IsInSync: true,
                false,
                false,
                LagTicks: 0
            ),
        ]);

    internal static async Task<TestBroker> StartAsync(TestBrokerOptions? options = null)
    {
        var broker = new TestBroker(options ?? new TestBrokerOptions());
        await broker.ListenAsync(options?.Tls);
        return broker;
    }

    internal Task<RawClient> ConnectAsync() => RawClient.ConnectAsync(EndPoint);

    internal Partition PartitionOf(string topic, int partition = 0)
    {
        Assert.True(_host.TryGet(new TopicPartition(topic, partition), out var found));
        return found;
    }

    /// <summary>Makes the broker behave as if it did not host a partition.</summary>
    internal void Hide(string topic, int partition) => _hidden.Add(PartitionOf(topic, partition).Id);

    /// <summary>Makes a hidden partition visible again.</summary>
    internal void Show(string topic, int partition) => _hidden.Remove(PartitionOf(topic, partition).Id);

    public bool TryGet(TopicPartition name, [NotNullWhen(true)] out Partition? partition) =>
        _host.TryGet(name, out partition);

    public bool TryGet(RaftGroupId id, [NotNullWhen(true)] out Partition? partition)
    {
        partition = null;
        return !_hidden.Contains(id) && _host.TryGet(id, out partition);
    }

    public void RecordRejectedBatch(RaftGroupId id, in RecordBatchHeader batch) =>
        _host.RecordRejection(id, batch.ProducerId, batch.ProducerEpoch, batch.BaseSequence);

    public bool TryRun(IThreadPoolWorkItem work)
    {
        Interlocked.Increment(ref _blockingWorkOffered);
        return !RefusesBlockingWork && _io.TryRun(new DelegateIoJob(work.Execute));
    }

    public async ValueTask DisposeAsync()
    {
        if (_server is not null)
        {
            using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(10));
            await _server.StopAsync(timeout.Token);
            await _server.DisposeAsync();
        }

        Connections.Connections.Dispose();
        Handlers.Transactions.Dispose();
        Groups.Dispose();
        _host.Stop();
        _host.Dispose();
        _io.Dispose();
        _flusher.Dispose();
        _journal.Dispose();
        _directory.Dispose();
    }

    /// <summary>Stops the listener as a stopping broker does: connections drain.</summary>
    internal Task StopListeningAsync() => _server!.StopAsync(CancellationToken.None); // started

    private async Task ListenAsync(IClientTls? tls)
    {
        ListenOptions? listening = null;
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder
            .WebHost.UseSocketTransport()
            .ConfigureKestrel(kestrel =>
                kestrel.Listen(new ListenEndPoint(IPAddress.Loopback, 0) { IsPolled = true }, listen =>
                {
                    listening = listen;
                    listen.Run(
                        new KafkaListener(TestClusterMetadata.Listener, Connections, tls, _logins).OnConnectedAsync
                    );
                })
            );
        _server = builder.Build();
        await _server.StartAsync();
        EndPoint = listening!.IPEndPoint!; // bound
    }

    private void Apply(MetadataImage before, MetadataImage after)
    {
        if (Handlers?.Quotas.ApplyMetadata(after) == true)
            Connections.Connections.UnmuteAll();
        foreach (var (id, topic) in after.TopicsById)
        {
            var had = before.TryGetTopic(id, out var old) ? old.Partitions.Length : 0;
            for (var i = had; i < topic.Partitions.Length; i++)
                Open(topic, i);
        }

        foreach (var (id, topic) in before.TopicsById)
        {
            if (after.TryGetTopic(id, out _))
                continue;
            for (var i = 0; i < topic.Partitions.Length; i++)
                Delete(new RaftGroupId(id, i));
        }
    }

    /// <summary>Deletes on another thread, as a broker does, because the caller may be a request handler.</summary>
    private void Delete(RaftGroupId group)
    {
        var thread = new Thread(() => _host.DeletePartition(group));
        thread.Start();
        thread.Join();
    }

    private void Open(TopicImage topic, int index)
    {
        if (!topic.Partitions[index].IsPlacedOn(Cluster.Image.Brokers[Cluster.SelfId.Value].Identity))
            return;
        var members = topic
            .Partitions[index]
            .InitialVoters.Select(voter => new Member(voter.Node, voter.NodeUuid))
            .ToList();
        var partition = _host.OpenPartition(
            topic.GroupOf(index),
            new TopicPartition(topic.Name, index),
            members,
            _partitionSettings
        );
        var waited = new SpinWait();
        while (members.Count == 1 && !partition.Status.CanServe)
            waited.SpinOnce();
    }

    private sealed class TestRandom : IRandom
    {
        public int Next(int exclusiveMax) => exclusiveMax / 2;
    }
}
