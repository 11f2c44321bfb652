using System.Collections.Immutable;
using RaftLog.Configs;
using RaftLog.Coordination.Metadata;
using RaftLog.Coordination.Metadata.Decisions;
using RaftLog.PeerProtocol;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Server.Cluster;
using RaftLog.Server.Cluster.Network;

namespace RaftLog.Server.Tests;

/// <summary>The real metadata state machine of a single-broker cluster. Every decision commits immediately.</summary>
internal sealed class TestClusterMetadata : IClusterMetadata
{
    internal const string Listener = "external";

    private readonly Lock _lock = new();
    private readonly MetadataMachine _machine;
    private readonly Action<MetadataImage, MetadataImage> _applied;
    private TaskCompletionSource? _held;
    private long _nextProducerId;

    internal TestClusterMetadata()
        : this(Guid.NewGuid(), StaticConfigs.Empty, static (_, _) => { }) { }

    /// <param name="nodeUuid">The UUID of the broker's data directory.</param>
    /// <param name="configs">Its static configs.</param>
    /// <param name="applied">Called for each change, with the image before and after.</param>
    internal TestClusterMetadata(Guid nodeUuid, StaticConfigs configs, Action<MetadataImage, MetadataImage> applied)
    {
        _applied = applied;
        Configs = new ConfigLookup(SelfId, configs);
        _machine = new MetadataMachine(Configs);
        Decide(static machine => machine.DecideForm());
        Decide(machine =>
            machine.DecideRegisterBroker(
                new BrokerImage
                {
                    Id = SelfId,
                    NodeUuid = nodeUuid,
                    Endpoints = [new BrokerEndpoint(Listener, "broker.test", 19092, "PLAINTEXT")],
                    Rack = "r1",
                    FormatLevelMin = ClusterFeatures.FormatLevelMin,
                    FormatLevelMax = ClusterFeatures.FormatLevelMax,
                }
            )
        );
    }

    public MetadataImage Image { get; private set; } = MetadataImage.Empty;

    public ConfigLookup Configs { get; }

    public NodeId SelfId { get; } = new(1);

    public string ClusterId => "dGVzdC1jbHVzdGVyLTAwMQ";

    public NodeId Controller { get; set; } = new(1);

    public bool IsController => Controller == SelfId;

    public bool IsStale => false;

    public RecentBrokers RecentBrokers { get; } = new(TimeProvider.System);

    /// <summary>Handles calls to a remote controller. When null, the calls are rejected.</summary>
    internal PeerCall? RemoteController { get; set; }

    /// <summary>
    /// When set, the remote controller executes each call, but the response is lost and the call is retried.
    /// </summary>
    internal bool LosesFirstAnswers { get; set; }

    /// <summary>When set, this broker acts as the controller and then discovers that it was deposed.</summary>
    internal bool IsDeposed { get; set; }

    /// <summary>When set, every request fails with this error and changes nothing.</summary>
    internal ErrorCode Unavailable { get; set; }

    /// <summary>Holds decisions until <see cref="ReleaseDecisions"/>.</summary>
    internal void HoldDecisions() =>
        _held = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);

    internal void ReleaseDecisions()
    {
        var held = _held;
        _held = null;
        held?.SetResult();
    }

    public async Task<TResult> DecideAsync<TResult>(
        Func<MetadataMachine, Decision<TResult>> decide,
        CancellationToken cancellationToken
    )
    {
        if (Unavailable != ErrorCode.None)
            throw new MetadataUnavailableException(Unavailable);
        if (IsDeposed)
            throw new MetadataUnavailableException(ErrorCode.NotController);
        if (_held is { } held)
            await held.Task.WaitAsync(cancellationToken);
        return Decide(decide);
    }

    public async Task<ControllerResponse> CallControllerAsync(
        PeerCallKind kind,
        ReadOnlyMemory<byte> request,
        CancellationToken cancellationToken
    )
    {
        if (Unavailable != ErrorCode.None || RemoteController is not { } controller)
            throw new MetadataUnavailableException(
                Unavailable != ErrorCode.None ? Unavailable : ErrorCode.NotController
            );
        var self = new PeerIdentity(SelfId, Guid.Empty, Guid.Empty, ClusterId);
        if (LosesFirstAnswers)
            await controller(self, request, cancellationToken);
        return new ControllerResponse(await controller(self, request, cancellationToken), LosesFirstAnswers);
    }

    public Task WaitForLeadersAsync(MetadataImage before, IEnumerable<string> topics, TimeSpan timeout) =>
        Task.CompletedTask;

    public Task<CreateTopicResult> CreateInternalTopicAsync(string name, CancellationToken cancellationToken) =>
        DecideAsync(
            machine => machine.DecideCreateInternalTopic(name, NewTopicId(), seedBrokers: 1),
            cancellationToken
        );

    public async Task<IReadOnlyDictionary<string, CreateTopicResult>> AutoCreateAsync(
        IReadOnlyCollection<string> names,
        string requestedBy,
        Action<string>? created,
        CancellationToken cancellationToken
    )
    {
        ImmutableArray<NewTopic> topics = [.. names.Select(name => new NewTopic { Name = name, Id = NewTopicId() })];
        var results = await DecideAsync(
            machine => machine.DecideAutoCreateTopics(topics, seedBrokers: 1),
            cancellationToken
        );
        foreach (var result in results.Where(result => topics.Any(topic => topic.Id == result.TopicId)))
            created?.Invoke(result.Name);
        return results.ToDictionary(static result => result.Name);
    }

    public ValueTask<(long ProducerId, ErrorCode Error)> NextProducerIdAsync(CancellationToken cancellationToken) =>
        Unavailable != ErrorCode.None
            ? ValueTask.FromException<(long, ErrorCode)>(new MetadataUnavailableException(Unavailable))
            : ValueTask.FromResult((Interlocked.Increment(ref _nextProducerId) - 1, ErrorCode.None));

    public Guid NewTopicId() => RandomSource.System.NewTopicId();

    /// <inheritdoc cref="TestDecisions.Report"/>
    internal void Report(string topic, int partition, int leader, int epoch, int[]? inSync = null) =>
        Assert.True(Decide(TestDecisions.Report(topic, partition, leader, epoch, inSync)).Succeeded);

    /// <inheritdoc cref="TestDecisions.Register"/>
    internal void Register(int id, string listener = Listener, string? rack = null, byte disk = 1) =>
        Assert.True(Decide(TestDecisions.Register(id, listener, rack, disk)).Succeeded);

    /// <summary>Fences a broker.</summary>
    internal void Fence(int id) => Decide(machine => machine.DecideFenceBroker(new NodeId(id), fenced: true));

    /// <inheritdoc cref="TestDecisions.CreateOn"/>
    internal void CreateOn(string topic, params int[][] replicas) =>
        Assert.Equal(ErrorCode.None, Decide(TestDecisions.CreateOn(topic, replicas)).Single().Error);

    internal void BeginBackup() =>
        Assert.True(Decide(static machine => BackupDecisions.Begin(machine.Image, "backup")));

    public bool IsReachable(NodeId broker) => true;

    private TResult Decide<TResult>(Func<MetadataMachine, Decision<TResult>> decide)
    {
        lock (_lock)
        {
            var decision = decide(_machine);
            _machine.Replay(decision.Records);
            var before = Image;

            // As in the broker, the committed image is published before the partitions are updated.
            Image = _machine.Image;
            RecentBrokers.Apply(Image);
            _applied(before, Image);
            return decision.Result;
        }
    }
}
