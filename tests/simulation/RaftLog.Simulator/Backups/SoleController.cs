using RaftLog.Configs;
using RaftLog.Coordination.Metadata;
using RaftLog.Protocol;
using RaftLog.Raft;
using RaftLog.Replication;
using RaftLog.Server.Cluster;
using RaftLog.Server.Cluster.Network;
using RaftLog.Simulation;

namespace RaftLog.Simulator.Backups;

/// <summary>The committed metadata of a cluster, and its position in the metadata log.</summary>
internal sealed record MetadataLog(MetadataImage Image, int Term, long Index);

/// <summary>The real metadata state machine of a cluster with one broker. Every decision commits.</summary>
internal sealed class SoleController : IClusterMetadata, IMetadataQuorum
{
    private readonly MetadataMachine _machine;
    private readonly DeterministicRandom _random;

    internal SoleController(MetadataLog log, DeterministicRandom random)
    {
        var configs = StaticConfigs.Create([new(BrokerConfigs.OffsetsTopicNumPartitions, "1")], out _);
        Configs = new ConfigLookup(SelfId, configs) { HasObjectStore = true };
        (_machine, _random) = (new MetadataMachine(Configs), random);
        _machine.ResetTo(log.Image);
        Log = log with { Term = log.Term + 1, Index = log.Index + 1 };
    }

    /// <summary>Raised with the images before and after each change.</summary>
    internal event Action<MetadataImage, MetadataImage>? Committed;

    public MetadataImage Image => Log.Image;

    public ConfigLookup Configs { get; }

    public NodeId SelfId { get; } = new(1);

    /// <summary>All clusters have the same configured id.</summary>
    public string ClusterId => "model";

    public NodeId Controller => SelfId;

    public bool IsStale => false;

    public RecentBrokers RecentBrokers => throw new NotSupportedException();

    public bool IsController => true;

    public StateMachineReplicaStatus Status =>
        new(default, true, SelfId, new(Log.Term), new(Log.Index), new(Log.Index), new() { Voters = [] });

    internal MetadataLog Log { get; private set; }

    public bool IsReachable(NodeId broker) => true;

    public Task<IReadOnlyList<PeerProgress>> DescribeMembersAsync() =>
        Task.FromResult<IReadOnlyList<PeerProgress>>([default]);

    public async Task<TResult> DecideAsync<TResult>(
        Func<MetadataMachine, Decision<TResult>> decide,
        CancellationToken cancellationToken
    )
    {
        await Task.Yield();
        return Decide(decide);
    }

    public Guid NewTopicId()
    {
        Guid id = new([.. BitConverter.GetBytes(_random.NextUInt64()), .. BitConverter.GetBytes(_random.NextUInt64())]);
        return TopicNames.IsUsableId(id) ? id : NewTopicId();
    }

    public Task<ControllerResponse> CallControllerAsync(
        PeerCallKind kind,
        ReadOnlyMemory<byte> request,
        CancellationToken cancellationToken
    ) => throw new NotSupportedException();

    public Task WaitForLeadersAsync(MetadataImage before, IEnumerable<string> topics, TimeSpan timeout) =>
        throw new NotSupportedException();

    public Task<CreateTopicResult> CreateInternalTopicAsync(string name, CancellationToken cancellationToken) =>
        throw new NotSupportedException();

    public Task<IReadOnlyDictionary<string, CreateTopicResult>> AutoCreateAsync(
        IReadOnlyCollection<string> names,
        string requestedBy,
        Action<string>? created,
        CancellationToken cancellationToken
    ) => throw new NotSupportedException();

    public ValueTask<(long ProducerId, ErrorCode Error)> NextProducerIdAsync(CancellationToken cancellationToken) =>
        throw new NotSupportedException();

    internal TResult Decide<TResult>(Func<MetadataMachine, Decision<TResult>> decide)
    {
        var (before, decision) = (Image, decide(_machine));
        if (decision.Records.IsEmpty)
            return decision.Result;
        _machine.Replay(decision.Records);
        Log = Log with { Image = _machine.Image, Index = Log.Index + 1 };
        Committed?.Invoke(before, Image);
        return decision.Result;
    }
}
