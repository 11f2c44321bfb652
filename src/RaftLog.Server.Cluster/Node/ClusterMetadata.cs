using Microsoft.Extensions.Logging;
using RaftLog.Coordination.Metadata;
using RaftLog.PeerProtocol;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Raft;
using RaftLog.Replication;
using RaftLog.Server.Cluster.Controller;
using RaftLog.Server.Cluster.Network;
using RaftLog.Server.Cluster.Partitions;

namespace RaftLog.Server.Cluster.Node;

/// <summary>
/// Gives handlers the committed metadata image and controller decisions, and waits for the resulting partition changes.
/// </summary>
internal sealed class ClusterMetadata : IClusterMetadata, IMetadataQuorum
{
    /// <summary>
    /// The timeout for finding the controller and getting its response. Client timeouts are usually 30 s or more.
    /// </summary>
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(15);

    private readonly MetadataState _state;
    private readonly StateMachineReplica _group;
    private readonly PartitionApplier _applier;
    private readonly MetadataDecider _decider;
    private readonly ControllerCalls _calls;
    private readonly BrokerRegistration _registration;
    private readonly ProducerIds _producerIds;
    private readonly TopicChangeLogger _topicChanges;
    private readonly Lock _creatingLock = new();
    private readonly Dictionary<string, Task<CreateTopicResult>> _creating = new(StringComparer.Ordinal);

    internal ClusterMetadata(
        MetadataState state,
        StateMachineReplica group,
        PartitionApplier applier,
        MetadataDecider decider,
        ControllerCalls calls,
        BrokerRegistration registration,
        ConfigLookup configs,
        PeerIdentity self,
        ILogger logger
    )
    {
        _topicChanges = new TopicChangeLogger(logger);
        (_state, _group, _applier, _decider, _calls, _registration) = (
            state,
            group,
            applier,
            decider,
            calls,
            registration
        );
        // ClusterId is not null: the cluster id is known before the metadata is opened.
        (Configs, SelfId, ClusterId) = (configs, self.Node, self.ClusterId!);
        _producerIds = new ProducerIds(AllocateProducerIdsAsync);
    }

    public MetadataImage Image => _state.Committed;

    public ConfigLookup Configs { get; }

    public NodeId SelfId { get; }

    public string ClusterId { get; }

    /// <inheritdoc/>
    /// <remarks>
    /// A learner has no election timeout, so its replica keeps reporting the last leader even after that leader has
    /// failed.
    /// </remarks>
    public NodeId Controller => HasLostController ? NodeId.None : _group.Status.Leader;

    public bool IsStale => HasLostController || (Host.Disk.IsFailed && !IsController);

    public bool IsController => _group.Status.CanServe;

    public StateMachineReplicaStatus Status => _group.Status;

    /// <summary>The host that tracks the peers' heartbeats and the disk.</summary>
    internal required ReplicationHost Host { private get; init; }

    internal required TimeProvider Time { private get; init; }

    internal required RandomSource Random { private get; init; }

    public required RecentBrokers RecentBrokers { get; init; }

    private bool HasLostController => _registration.IsControllerUnreachable && !IsController;

    public bool IsReachable(NodeId broker) => broker == SelfId || Host.Peers.Alive.Contains(broker);

    public async Task<IReadOnlyList<PeerProgress>> DescribeMembersAsync() =>
        await _group.ConfirmLeadingAsync() ? await _group.DescribeMembersAsync() : [];

    public async Task<TResult> DecideAsync<TResult>(
        Func<MetadataMachine, Decision<TResult>> decide,
        CancellationToken cancellationToken
    )
    {
        var result = await _decider.DecideAsync(decide, cancellationToken);
        await UnlessDiskFails(_applier.AppliedAsync()).WaitAsync(cancellationToken);
        return result;
    }

    public async Task<ControllerResponse> CallControllerAsync(
        PeerCallKind kind,
        ReadOnlyMemory<byte> request,
        CancellationToken cancellationToken
    )
    {
        var response = await _calls.CallAsync(kind, request, RequestTimeout, cancellationToken);
        try
        {
            // A forwarded response is complete without the local metadata. Other callers go on to read that metadata.
            var reached = _state.ReachedAsync(response.Index);
            await (kind == PeerCallKind.ForwardRequest ? UnlessDiskFails(reached) : reached).WaitAsync(
                RequestTimeout,
                Time,
                cancellationToken
            );
        }
        catch (TimeoutException)
        {
            throw new MetadataUnavailableException(ErrorCode.RequestTimedOut);
        }

        await UnlessDiskFails(_applier.AppliedAsync()).WaitAsync(cancellationToken);
        return new ControllerResponse(response.Response, response.IsRetried);
    }

    public Task WaitForLeadersAsync(MetadataImage before, IEnumerable<string> topics, TimeSpan timeout)
    {
        var image = Image;
        return _applier.SettledAsync(
            topics.Distinct(StringComparer.Ordinal).SelectMany(name => AddedPartitions(name, before, image)),
            timeout
        );
    }

    public Task<CreateTopicResult> CreateInternalTopicAsync(string name, CancellationToken cancellationToken) =>
        CreateOnce(name, PeerCallKind.CreateInternalTopic, TopicChangeLogger.InternalRequester, created: null)
            .WaitAsync(cancellationToken);

    public async Task<IReadOnlyDictionary<string, CreateTopicResult>> AutoCreateAsync(
        IReadOnlyCollection<string> names,
        string requestedBy,
        Action<string>? created,
        CancellationToken cancellationToken
    )
    {
        var pending = names
            .Distinct(StringComparer.Ordinal)
            .Select(name => CreateOnce(name, PeerCallKind.AutoCreateTopics, requestedBy, created))
            .ToList();
        var results = await Task.WhenAll(pending).WaitAsync(cancellationToken);
        return results.ToDictionary(r => r.Name, StringComparer.Ordinal);
    }

    public ValueTask<(long ProducerId, ErrorCode Error)> NextProducerIdAsync(CancellationToken cancellationToken) =>
        _producerIds.NextAsync(cancellationToken);

    public Guid NewTopicId() => Random.NewTopicId();

    private static IEnumerable<RaftGroupId> AddedPartitions(string name, MetadataImage before, MetadataImage after)
    {
        if (!after.TryGetTopic(name, out var topic))
            return [];
        var known = before.TryGetTopic(topic.Id, out var earlier) ? earlier.Partitions.Length : 0;
        return topic.Partitions.Skip(known).Select(partition => topic.GroupOf(partition.Index));
    }

    /// <summary>Ends a local wait if the disk fails, so that a committed change is not reported as a timeout.</summary>
    private Task UnlessDiskFails(Task local) => Task.WhenAny(local, Host.Disk.Failed).Unwrap();

    private async Task<ProducerIdBlock> AllocateProducerIdsAsync()
    {
        // No need to wait for the local metadata to catch up: the block belongs exclusively to this broker.
        var response = await _calls.CallAsync(
            PeerCallKind.AllocateProducerIds,
            default,
            RequestTimeout,
            CancellationToken.None
        );
        return ProducerIdBlockCodec.Decode(response.Response);
    }

    private Task<CreateTopicResult> CreateOnce(
        string name,
        PeerCallKind kind,
        string requestedBy,
        Action<string>? created
    )
    {
        lock (_creatingLock)
        {
            if (_creating.TryGetValue(name, out var running))
                return running;
            var creation = CreateAsync(name, kind, requestedBy, created);
            if (!creation.IsCompleted)
                _creating.Add(name, creation);
            return creation;
        }
    }

    private async Task<CreateTopicResult> CreateAsync(
        string name,
        PeerCallKind kind,
        string requestedBy,
        Action<string>? created
    )
    {
        // Yield so that the rest runs outside the caller's lock.
        await Task.Yield();
        try
        {
            var before = Image;
            var response = await CallControllerAsync(kind, TopicNamesCodec.Encode([name]), CancellationToken.None);
            if (CreatedTopicsCodec.Decode(response.Bytes) is not [var result])
                throw new MalformedMessageException("Expected exactly one topic in the response.");
            if (result.Error == ErrorCode.None && !before.TryGetTopic(result.TopicId, out _))
            {
                _topicChanges.Created(Image, name, requestedBy);
                created?.Invoke(name);
            }

            await WaitForLeadersAsync(before, [name], ControllerTimeouts.LeaderWaitMax);
            return result;
        }
        finally
        {
            lock (_creatingLock)
                _creating.Remove(name);
        }
    }
}
