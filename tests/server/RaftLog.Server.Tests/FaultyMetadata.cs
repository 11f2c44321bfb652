using RaftLog.Coordination.Metadata;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Server.Cluster;
using RaftLog.Server.Cluster.Network;

namespace RaftLog.Server.Tests;

/// <summary>A broker's metadata, with a controller that a test can delay or make unavailable.</summary>
internal sealed class FaultyMetadata(IClusterMetadata inner) : IClusterMetadata
{
    private volatile TaskCompletionSource? _held;

    public MetadataImage Image => inner.Image;

    public ConfigLookup Configs => inner.Configs;

    public NodeId SelfId => inner.SelfId;

    public string ClusterId => inner.ClusterId;

    public NodeId Controller => IsIsolated ? NodeId.None : inner.Controller;

    public bool IsController => !IsIsolated && inner.IsController;

    public bool IsStale => IsIsolated || inner.IsStale;

    public RecentBrokers RecentBrokers { get; set; } = inner.RecentBrokers;

    /// <summary>True while the broker appears to have lost contact with the controller.</summary>
    internal bool IsIsolated { get; set; }

    /// <summary>When set, every request to the controller fails with this error and changes nothing.</summary>
    internal ErrorCode Unavailable { get; set; }

    /// <summary>Holds requests to the controller until <see cref="ReleaseDecisions"/>.</summary>
    internal void HoldDecisions() => _held = new(TaskCreationOptions.RunContinuationsAsynchronously);

    internal void ReleaseDecisions() => _held?.SetResult();

    /// <summary>Always true, because the brokers that a test registers send no heartbeats.</summary>
    public bool IsReachable(NodeId broker) => true;

    public Task<TResult> DecideAsync<TResult>(
        Func<MetadataMachine, Decision<TResult>> decide,
        CancellationToken cancellationToken
    ) => WithFaultsAsync(() => inner.DecideAsync(decide, cancellationToken), cancellationToken);

    public Task<ControllerResponse> CallControllerAsync(
        PeerCallKind kind,
        ReadOnlyMemory<byte> request,
        CancellationToken cancellationToken
    ) => WithFaultsAsync(() => inner.CallControllerAsync(kind, request, cancellationToken), cancellationToken);

    public Task<CreateTopicResult> CreateInternalTopicAsync(string name, CancellationToken cancellationToken) =>
        WithFaultsAsync(() => inner.CreateInternalTopicAsync(name, cancellationToken), cancellationToken);

    public Task<IReadOnlyDictionary<string, CreateTopicResult>> AutoCreateAsync(
        IReadOnlyCollection<string> names,
        string requestedBy,
        Action<string>? created,
        CancellationToken cancellationToken
    ) =>
        WithFaultsAsync(() => inner.AutoCreateAsync(names, requestedBy, created, cancellationToken), cancellationToken);

    public ValueTask<(long ProducerId, ErrorCode Error)> NextProducerIdAsync(CancellationToken cancellationToken) =>
        new(WithFaultsAsync(() => inner.NextProducerIdAsync(cancellationToken).AsTask(), cancellationToken));

    public Task WaitForLeadersAsync(MetadataImage before, IEnumerable<string> topics, TimeSpan timeout) =>
        inner.WaitForLeadersAsync(before, topics, timeout);

    public Guid NewTopicId() => inner.NewTopicId();

    private async Task<T> WithFaultsAsync<T>(Func<Task<T>> request, CancellationToken cancellationToken)
    {
        if (Unavailable is not ErrorCode.None and var error)
            throw new MetadataUnavailableException(error);
        if (_held is { } held)
            await held.Task.WaitAsync(cancellationToken);
        return await request();
    }
}
