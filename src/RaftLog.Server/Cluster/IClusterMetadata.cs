using RaftLog.Coordination.Configs;
using RaftLog.Coordination.Metadata;
using RaftLog.Primitives;
using RaftLog.Protocol;

namespace RaftLog.Server.Cluster;

/// <summary>The cluster's metadata as handlers see it: the committed image, and the way to have it changed.</summary>
internal interface IClusterMetadata
{
    /// <summary>The metadata as of the last committed entry. Immutable; take it once per request.</summary>
    MetadataImage Image { get; }

    /// <summary>Effective configurations on this broker.</summary>
    ConfigLookup Configs { get; }

    /// <summary>This broker.</summary>
    NodeId SelfId { get; }

    /// <summary>The cluster's id, 22 characters.</summary>
    string ClusterId { get; }

    /// <summary>The broker that leads the metadata group; <see cref="NodeId.None"/> while none is known or reachable.</summary>
    NodeId Controller { get; }

    /// <summary>True when this broker has lost contact with the controller, so that other brokers may have newer metadata.</summary>
    bool IsStale { get; }

    /// <summary>True when this broker is the controller, as far as it knows: decisions are taken here, not forwarded.</summary>
    bool IsController { get; }

    /// <summary>
    /// Has this broker decide, which works only while it is the controller: look at <see cref="IsController"/> first, and forward otherwise.
    /// Completes when the decision is committed and this broker has applied it: new partitions are open, deleted ones are found no more.
    /// </summary>
    /// <exception cref="MetadataUnavailableException">No controller here and now; carries the error code to answer with.</exception>
    Task<TResult> DecideAsync<TResult>(Func<MetadataMachine, Decision<TResult>> decide, CancellationToken cancellationToken);

    /// <summary>
    /// Asks the controller, wherever it is: this broker too. Finds it, and tries again when it moves, for a few seconds. When the answer
    /// arrives, this broker has applied everything the controller had committed when it answered, so that a client reads what it wrote.
    /// </summary>
    /// <param name="kind">Something registered with <see cref="PeerCallDispatcher.RegisterController"/>.</param>
    /// <param name="request">Not kept after the returned task completes.</param>
    /// <param name="cancellationToken">Gives up waiting; the controller may carry the request out nevertheless.</param>
    /// <exception cref="MetadataUnavailableException">
    /// No controller in time, or it refused; carries the error code to answer with. After REQUEST_TIMED_OUT it may have acted.
    /// </exception>
    Task<ControllerAnswer> CallControllerAsync(PeerCallKind kind, ReadOnlyMemory<byte> request, CancellationToken cancellationToken);

    /// <summary>
    /// Completes when this broker knows who leads its replicas of the partitions that these topics have gained, and after some seconds in any
    /// case: a client that creates a topic waits for the leaders of that topic only.
    /// </summary>
    /// <param name="before">The metadata before the change.</param>
    /// <param name="topics">The topics that the change is about.</param>
    /// <param name="patience">How long to wait at most.</param>
    Task LedAsync(MetadataImage before, IEnumerable<string> topics, TimeSpan patience);

    /// <summary>
    /// Creates a coordinator's topic, by asking the controller; a success when it exists. The error is retriable for the coordinator's
    /// clients as long as too few brokers are registered. Requests for the same name share one creation.
    /// </summary>
    Task<CreateTopicResult> CreateInternalTopicAsync(string name, CancellationToken cancellationToken);

    /// <summary>
    /// Creates topics that clients asked for by name and that do not exist, when <c>auto.create.topics.enable</c> allows it. Requests for the
    /// same name share one creation.
    /// </summary>
    /// <param name="names">The topics.</param>
    /// <param name="askedBy">Who asked, for the log (<see cref="TopicNews"/>).</param>
    /// <param name="created">Told of each topic that this request has created, also when nobody waits any more; null for nobody.</param>
    /// <param name="cancellationToken">Gives up waiting.</param>
    Task<IReadOnlyDictionary<string, CreateTopicResult>> AutoCreateAsync(
        IReadOnlyCollection<string> names, string askedBy, Action<string>? created, CancellationToken cancellationToken);

    /// <summary>A producer id that is used nowhere else (KP-38); -1 with an error when the controller gives none.</summary>
    ValueTask<(long ProducerId, ErrorCode Error)> NextProducerIdAsync(CancellationToken cancellationToken);

    /// <summary>A new topic's id: random and usable.</summary>
    Guid NewTopicId();
}
