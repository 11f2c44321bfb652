using RaftLog.Coordination.Metadata;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Server.Cluster.Network;

namespace RaftLog.Server.Cluster;

/// <summary>Gives handlers the committed metadata image and the operations that change it.</summary>
internal interface IClusterMetadata
{
    /// <summary>The metadata as of the last committed entry. Immutable; take it once per request.</summary>
    MetadataImage Image { get; }

    /// <summary>Effective configurations on this broker.</summary>
    ConfigLookup Configs { get; }

    NodeId SelfId { get; }

    /// <summary>The cluster's id, 22 characters.</summary>
    string ClusterId { get; }

    /// <summary>
    /// The broker that leads the metadata group; <see cref="NodeId.None"/> while none is known or reachable.
    /// </summary>
    NodeId Controller { get; }

    /// <summary>
    /// True when other brokers may have newer metadata, because this broker has lost contact with the controller or its
    /// disk has failed.
    /// </summary>
    bool IsStale { get; }

    /// <summary>May lag behind <see cref="Image"/>.</summary>
    RecentBrokers RecentBrokers { get; }

    /// <summary>
    /// True when this broker considers itself the controller, so metadata changes are decided locally instead of
    /// forwarded.
    /// </summary>
    bool IsController { get; }

    /// <summary>
    /// True for this broker, and for a peer whose heartbeats arrive here. Unlike fencing, this needs no controller.
    /// </summary>
    bool IsReachable(NodeId broker);

    /// <summary>
    /// Runs a controller decision on this broker. Check <see cref="IsController"/> first, and forward the request if it
    /// is false. Completes once the decision is committed and applied locally: new partitions are open and deleted
    /// partitions are no longer found. A broker whose disk has failed does not wait for its partitions.
    /// </summary>
    /// <exception cref="MetadataUnavailableException">
    /// This broker cannot currently act as controller. Carries the error code for the response.
    /// </exception>
    Task<TResult> DecideAsync<TResult>(
        Func<MetadataMachine, Decision<TResult>> decide,
        CancellationToken cancellationToken
    );

    /// <summary>
    /// Calls the controller, which may be this broker, retrying for a few seconds if the controller changes. On return,
    /// this broker has applied everything the controller had committed when it responded, so clients read their own
    /// writes. A broker whose disk has failed returns the response to a forwarded request without that wait.
    /// </summary>
    /// <param name="kind">A kind registered with <see cref="PeerCallDispatcher.RegisterController"/>.</param>
    /// <param name="request">Not kept after the returned task completes.</param>
    /// <param name="cancellationToken">Cancels the wait. The controller may still execute the request.</param>
    /// <exception cref="MetadataUnavailableException">
    /// No controller responded in time, or it rejected the call. Carries the error code for the response. After
    /// REQUEST_TIMED_OUT the request may have taken effect.
    /// </exception>
    Task<ControllerResponse> CallControllerAsync(
        PeerCallKind kind,
        ReadOnlyMemory<byte> request,
        CancellationToken cancellationToken
    );

    /// <summary>
    /// Waits until the local replicas of these topics' new partitions know their leaders, or until the timeout. A
    /// client that creates a topic therefore does not wait for the leaders of other topics.
    /// </summary>
    /// <param name="before">The metadata before the change.</param>
    /// <param name="topics">The changed topics.</param>
    Task WaitForLeadersAsync(MetadataImage before, IEnumerable<string> topics, TimeSpan timeout);

    /// <summary>
    /// Creates a coordinator's internal topic through the controller; succeeds if it already exists. While too few
    /// brokers are registered, the error is retriable for the coordinator's clients. Concurrent requests for the same
    /// name share one creation.
    /// </summary>
    Task<CreateTopicResult> CreateInternalTopicAsync(string name, CancellationToken cancellationToken);

    /// <summary>
    /// Creates topics that clients asked for by name and that do not exist, when <c>auto.create.topics.enable</c>
    /// allows it. Requests for the same name share one creation.
    /// </summary>
    /// <param name="requestedBy">The requester, for logging (<see cref="TopicChangeLogger"/>).</param>
    /// <param name="created">
    /// Optional callback for each topic that this request creates. Invoked even after the wait is cancelled.
    /// </param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    Task<IReadOnlyDictionary<string, CreateTopicResult>> AutoCreateAsync(
        IReadOnlyCollection<string> names,
        string requestedBy,
        Action<string>? created,
        CancellationToken cancellationToken
    );

    /// <summary>
    /// Returns a unique producer id (KP-38), or -1 and an error if the controller cannot allocate one.
    /// </summary>
    ValueTask<(long ProducerId, ErrorCode Error)> NextProducerIdAsync(CancellationToken cancellationToken);

    Guid NewTopicId();
}
