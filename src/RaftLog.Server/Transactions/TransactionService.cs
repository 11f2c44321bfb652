using RaftLog.Coordination.Configs;
using RaftLog.Coordination.Transactions;
using RaftLog.PeerProtocol;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Server.Cluster;
using RaftLog.Server.ConsumerGroups;
using RaftLog.Server.Coordinators;
using RaftLog.Server.Handlers;
using RaftLog.Server.Observability;

namespace RaftLog.Server.Transactions;

/// <summary>Transactions as handlers see them: the coordinators on this broker, and the way to those on others (ADR 0021). Any thread.</summary>
internal sealed class TransactionService : IDisposable
{
    /// <summary>How long a coordinator is looked for: long enough for an election, and far less than clients wait for an answer.</summary>
    private static readonly TimeSpan JoinPatience = TimeSpan.FromSeconds(3);

    private readonly CoordinatorServices _services;
    private readonly TimeProvider _time;
    private readonly BatchedCalls<JoinRow> _joins;

    /// <param name="services">What coordinators work with.</param>
    /// <param name="groups">Takes the markers of <c>__consumer_offsets</c>.</param>
    /// <param name="peers">Calls to the other brokers.</param>
    /// <param name="time">The clock of retries, which is not that by which transactions grow old.</param>
    /// <param name="metrics">Counts.</param>
    internal TransactionService(CoordinatorServices services, GroupCoordinator groups, IPeerCalls peers, TimeProvider time, TransactionMetrics metrics)
    {
        (_services, _time) = (services, time);
        _joins = new BatchedCalls<JoinRow>(services.Cluster.SelfId, peers, time, JoinHereAsync);
        Markers = new MarkerDelivery(services, groups, peers, time, metrics);
        Coordinator = new TransactionCoordinator(services, Markers, metrics);
        metrics.ReadFrom(Coordinator.SampleAsync);
    }

    /// <summary>
    /// False while a broker of the cluster could not read them. Requests get TRANSACTIONAL_ID_AUTHORIZATION_FAILED then, the one error that every
    /// client takes as fatal and shows.
    /// </summary>
    internal bool IsOffered => _services.Cluster.Image.FormatLevel >= ClusterFeatures.TransactionsLevel;

    internal TransactionCoordinator Coordinator { get; }

    internal MarkerDelivery Markers { get; }

    /// <summary>Has the calls of other brokers answered.</summary>
    internal void Register(PeerCallDispatcher dispatcher)
    {
        _joins.Register(dispatcher);
        Markers.Register(dispatcher);
    }

    /// <summary>
    /// Asks the coordinator, wherever it is, whether partitions are in a producer's ongoing transaction; with <paramref name="adds"/> they join it
    /// (KIP-890). Completes within seconds.
    /// </summary>
    /// <returns>
    /// None when they are, and that is committed; TRANSACTION_ABORTABLE when they are not; INVALID_PRODUCER_EPOCH or INVALID_PRODUCER_ID_MAPPING for
    /// a producer that does not own the id; COORDINATOR_NOT_AVAILABLE for all that may pass; and see <see cref="IsOffered"/>.
    /// </returns>
    internal async Task<ErrorCode> JoinAsync(string transactionalId, long producerId, short producerEpoch, IReadOnlyList<TopicPartition> partitions, bool adds)
    {
        if (!IsOffered) return ErrorCode.TransactionalIdAuthorizationFailed;
        if (!TransactionRecordCodec.IsUsableId(transactionalId)) return ErrorCode.InvalidProducerIdMapping;
        var image = _services.Cluster.Image;
        var groups = new List<RaftGroupId>(partitions.Count);
        foreach (var partition in partitions)
        {
            if (!image.TryGetGroup(partition, out var group)) return ErrorCode.CoordinatorNotAvailable;
            groups.Add(group);
        }

        var row = new JoinRow(transactionalId, new ProducerIdentity(producerId, producerEpoch), adds, groups);
        for (var attempts = new Attempts(_time); attempts.Elapsed < JoinPatience; await attempts.PauseAsync())
        {
            if (!Coordinator.TryLocate(transactionalId, out var home)) break;
            var error = await _joins.AskAsync(Leadership.Of(_services.Partitions, _services.Cluster, _services.Cluster.Image, home).Leader, row);
            if (error == ErrorCode.ProducerFenced) return ErrorCode.InvalidProducerEpoch;
            if (error is ErrorCode.None or ErrorCode.TransactionAbortable or ErrorCode.InvalidProducerIdMapping) return error;
        }

        return ErrorCode.CoordinatorNotAvailable;
    }

    /// <inheritdoc/>
    public void Dispose() => Coordinator.Dispose();

    /// <summary>A transaction has its partitions by name. Until this broker knows the topics' ids, it might send the markers to earlier topics of those names.</summary>
    private async Task<ErrorCode> JoinHereAsync(JoinRow row)
    {
        var image = _services.Cluster.Image;
        var names = new List<TopicPartition>(row.Partitions.Count);
        foreach (var group in row.Partitions)
        {
            if (!image.TryGetTopic(group.TopicId, out var topic)) return ErrorCode.UnknownTopicId;
            names.Add(new TopicPartition(topic.Name, group.Partition));
        }

        return (await Coordinator.DecideAsync(new JoinTransaction(row.TransactionalId, row.Producer, names, row.Adds))).Error;
    }
}
