using System.Buffers;
using System.Diagnostics.CodeAnalysis;
using System.Net;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using RaftLog.Configs;
using RaftLog.Coordination.Metadata;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Raft;
using RaftLog.Records;
using RaftLog.Replication;
using RaftLog.Replication.Partitions;
using RaftLog.Replication.Replicas;
using RaftLog.Replication.Time;
using RaftLog.Server.Cluster;
using RaftLog.Server.Cluster.Elections;
using RaftLog.Server.Cluster.Limits;
using RaftLog.Server.Cluster.Network;
using RaftLog.Server.CoordinatorRuntime;
using RaftLog.Server.CoordinatorRuntime.Groups;
using RaftLog.Server.CoordinatorRuntime.Transactions;
using RaftLog.Server.KafkaApi.Handlers;
using RaftLog.Server.KafkaApi.Handlers.Admin;
using RaftLog.Server.KafkaApi.Quotas;
using RaftLog.Server.KafkaApi.Requests;
using RaftLog.Server.Security;
using RaftLog.Server.Security.Authorization;

namespace RaftLog.Server.Tests.KafkaApi.Handlers.Admin;

/// <summary>
/// Calls the admin handlers with real metadata, but no partitions or sockets. Every request and response passes through
/// the codec in the requested version. A handler may check only the permissions declared for its API.
/// </summary>
internal sealed class AdminHarness
    : IDisposable,
        IPartitionLookup,
        ILogDirectories,
        IMetadataQuorum,
        IBlockingThreads,
        IAuthorizer
{
    internal static readonly Guid NodeUuid = new("11111111-2222-3333-4444-555555555555");

    private readonly ClientQuotas _quotas;
    private readonly DeadlineWheel _deadlines;
    private readonly GroupCoordinator _groups;
    private readonly TransactionService _transactions;
    private bool _votersFollow;
    private TaskCompletionSource<MetadataImage>? _change;

    internal AdminHarness(params (string Name, string Value)[] configs)
    {
        var statics = StaticConfigs.Create(
            configs.Select(static c => KeyValuePair.Create(c.Name, c.Value)),
            out var problems
        );
        Assert.Empty(problems);
        _quotas = new ClientQuotas(Time, new TestMetrics());
        Cluster = new TestClusterMetadata(NodeUuid, statics, (_, after) => Changed(after));
        _deadlines = new DeadlineWheel(Time);
        var coordinators = new CoordinatorServices
        {
            Cluster = Cluster,
            Partitions = this,
            Blocking = this,
            Payloads = new PayloadPool(),
            Deadlines = _deadlines,
            Time = Time,
            Logger = NullLogger.Instance,
        };
        _groups = new GroupCoordinator(coordinators, new TestGroupObserver());
        _transactions = TestTransactions.ServiceOf(coordinators, _groups);
        var services = new HandlerServices
        {
            Cluster = Cluster,
            Partitions = this,
            Authorizer = this,
            Metrics = new TestMetrics(),
            Quotas = _quotas,
            Payloads = new PayloadPool(),
            Deadlines = _deadlines,
            Blocking = this,
            Quorum = this,
            Groups = _groups,
            Shares = new(coordinators, _groups, new(), new NoPeerCalls(TimeProvider.System), TimeProvider.System),
            Transactions = _transactions,
            LogDirectories = this,
            Transfers = Transfers,
            UncleanElections = new UncleanElections(
                Cluster,
                new(Cluster, static (_, _, _) => [], static () => true, new NoPeerCalls(TimeProvider.System), Time),
                new(
                    Cluster,
                    static (_, _, _) => null,
                    _transactions.Reconciler,
                    storage: null,
                    new NoPeerCalls(TimeProvider.System),
                    Time
                ),
                Time,
                NullLogger.Instance
            ),
            Time = Time,
            Logger = NullLogger.Instance,
            Fetch = new FetchOptions(),
        };
        Rows = [.. new AdminApis(services).Rows()];
    }

    internal IReadOnlyList<ServedApi> Rows { get; }

    internal TestClusterMetadata Cluster { get; }

    internal FakeTimeProvider Time { get; } = new(DateTimeOffset.FromUnixTimeMilliseconds(1_700_000_000_000));

    /// <summary>The authorization decision. Allows everything by default.</summary>
    internal Func<AclOperation, AclResource, string, bool> Allowed { get; set; } = static (_, _, _) => true;

    /// <summary>The client of the last authorization check.</summary>
    internal ClientIdentity? Asking { get; private set; }

    /// <summary>The first error that the last completed request recorded for metrics.</summary>
    internal ErrorCode Noted { get; private set; }

    public StateMachineReplicaStatus Status { get; set; } =
        new(
            ReplicaHealth.Healthy,
            true,
            new NodeId(1),
            new Term(3),
            new LogIndex(7),
            new LogIndex(8),
            new RaftConfiguration { Voters = [new Member(new NodeId(1), NodeUuid)] }
        );

    /// <summary>The metadata group's members, as seen by this broker, its leader.</summary>
    public List<PeerProgress> Members { get; } =
    [
        new(
            new Member(new NodeId(1), NodeUuid),
            IsVoter: true,
            new LogIndex(8),
            new LogIndex(8),
            IsActive: true,
            IsInSync: true,
            false,
            false,
            LagTicks: 0
        ),
    ];

    public Task<IReadOnlyList<PeerProgress>> DescribeMembersAsync() =>
        Task.FromResult<IReadOnlyList<PeerProgress>>(Members);

    /// <summary>Applies the controller's voter decisions to the metadata group's configuration.</summary>
    internal void VotersFollow() => _votersFollow = true;

    /// <summary>The requested leadership transfers and their results.</summary>
    internal FakeTransfers Transfers { get; } = new();

    public bool HasAcls { get; set; }

    public IEnumerable<Partition> All => [];

    public string Path => "/data";

    public (long TotalBytes, long UsableBytes) Space => (1000, 400);

    IEnumerable<Partition> ILogDirectories.Partitions => [];

    /// <summary>Each API of the admin rows, or of some of them, in each of its versions.</summary>
    internal static TheoryData<ApiKey, short> EveryVersion(Func<ServedApi, bool>? only = null)
    {
        using var bench = new AdminHarness();
        var versions = new TheoryData<ApiKey, short>();
        foreach (var row in bench.Rows.Where(only ?? (static _ => true)))
        {
            for (var version = row.Versions.Lowest; version <= row.Versions.Highest; version++)
                versions.Add(row.Key, version);
        }

        return versions;
    }

    public bool TryGet(TopicPartition name, [NotNullWhen(true)] out Partition? partition)
    {
        partition = null;
        return false;
    }

    public bool TryGet(RaftGroupId id, [NotNullWhen(true)] out Partition? partition)
    {
        partition = null;
        return false;
    }

    public void RecordRejectedBatch(RaftGroupId id, in RecordBatchHeader batch)
    {
        // Nothing is produced here.
    }

    public bool TryRun(IThreadPoolWorkItem work) => false;

    public bool AllowsAny(IAuthorizableRequest context, AclOperation operation, AclResource resource) =>
        Allows(context, operation, resource, "");

    public bool Allows(
        IAuthorizableRequest context,
        AclOperation operation,
        AclResource resource,
        string name,
        OnDenial onDenial = OnDenial.Fail
    )
    {
        // Checks for authorized-operations fields only report permissions, and need no declaration.
        Asking = context.Client;
        var asked = Rows.Single(row => row.Key == context.Api);
        var isDeclared = asked.Checks.Contains(new AccessCheck(operation, resource));
        if (!isDeclared)
            Assert.True(ReportsOperations(asked.Key), $"{asked.Key} asks for {operation} on {resource} undeclared");
        return Allowed(operation, resource, name);
    }

    public void Dispose()
    {
        _transactions.Dispose();
        _groups.Dispose();
        _deadlines.Dispose();
    }

    private void Changed(MetadataImage image)
    {
        if (_votersFollow && !image.MetadataVoters.IsEmpty)
        {
            var voters = image
                .MetadataVoters.Select(id => new Member(new NodeId(id), image.Brokers[id].NodeUuid))
                .ToList();
            Status = Status with { Configuration = new RaftConfiguration { Voters = voters } };
        }

        _quotas.ApplyMetadata(image);
        _change?.TrySetResult(image);
    }

    /// <summary>Returns the metadata image after the next change.</summary>
    internal Task<MetadataImage> NextChange()
    {
        _change = new TaskCompletionSource<MetadataImage>(TaskCreationOptions.RunContinuationsAsynchronously);
        return _change.Task;
    }

    /// <summary>The directory id of a broker that <see cref="RegisterAsync"/> registers.</summary>
    internal static Guid DirectoryOf(int id) => new(id, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1);

    internal Task RegisterAsync(int id, bool fenced = false, string listener = TestClusterMetadata.Listener) =>
        Cluster.DecideAsync(
            machine =>
            {
                var register = machine.DecideRegisterBroker(
                    new BrokerImage
                    {
                        Id = new NodeId(id),
                        NodeUuid = DirectoryOf(id),
                        Endpoints = [new BrokerEndpoint(listener, $"broker{id}.test", 19090 + id, "PLAINTEXT")],
                        FormatLevelMin = ClusterFeatures.FormatLevelMin,
                        FormatLevelMax = ClusterFeatures.FormatLevelMax,
                        IsFenced = fenced,
                    }
                );
                Assert.True(register.Result.Succeeded);
                return register;
            },
            CancellationToken.None
        );

    internal Task<TResponse> RoundTripAsync<TRequest, TResponse>(TRequest request, short version)
        where TRequest : class, IKafkaMessage<TRequest>
        where TResponse : class, IKafkaMessage<TResponse> =>
        Cast<TResponse>(RoundTripAsync(TRequest.Api, request, version));

    internal async Task<IWireMessage> RoundTripAsync(ApiKey api, IWireMessage request, short version)
    {
        var output = new ArrayBufferWriter<byte>();
        FrameEncoder.WriteRequest(output, api, version, 1, "bench", request);
        Assert.Equal(
            DecodeStatus.Done,
            RequestDecoder.TryDecode(output.WrittenMemory[4..], out var header, out var body)
        );
        var responses = new RecordingResponseQueue();
        var context = new RequestContext(
            responses,
            new ClientIdentity(TestClusterMetadata.Listener, new IPEndPoint(IPAddress.Loopback, 1)),
            header,
            TimeProvider.System
        );
        Rows.Single(row => row.Key == api).Handler.Handle(context, body!); // decoded

        await responses.Answered.WaitAsync(TestContext.Current.CancellationToken);
        Assert.NotNull(context.Response);
        Noted = context.FirstError;
        output.ResetWrittenCount();
        FrameEncoder.WriteResponse(output, api, version, 1, context.Response);
        Assert.Equal(
            DecodeStatus.Done,
            ResponseDecoder.TryDecode(output.WrittenMemory[4..], api, version, out _, out var decoded)
        );
        return decoded!; // decoded
    }

    private static bool ReportsOperations(ApiKey api) =>
        api is ApiKey.DescribeCluster or ApiKey.DescribeTopicPartitions;

    private static async Task<TResponse> Cast<TResponse>(Task<IWireMessage> response) =>
        Assert.IsType<TResponse>(await response);

    internal sealed class FakeTransfers : ILeadershipTransfers
    {
        internal List<LeadershipTransfer> Asked { get; } = [];

        internal ErrorCode Outcome { get; set; }

        public Task<IReadOnlyDictionary<RaftGroupId, ErrorCode>> TransferAsync(
            IReadOnlyCollection<LeadershipTransfer> transfers,
            CancellationToken cancellationToken
        )
        {
            Asked.AddRange(transfers);
            return Task.FromResult<IReadOnlyDictionary<RaftGroupId, ErrorCode>>(
                transfers.ToDictionary(static t => t.Group, _ => Outcome)
            );
        }
    }

    private sealed class RecordingResponseQueue : ConnectionlessResponseQueue
    {
        private readonly TaskCompletionSource _answered = new(TaskCreationOptions.RunContinuationsAsynchronously);

        internal Task Answered => _answered.Task;

        public override void Completed(RequestContext request) => _answered.SetResult();
    }
}
