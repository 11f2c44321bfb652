using RaftLog.Coordination.Transactions;
using RaftLog.PeerProtocol;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Server.Cluster;
using RaftLog.Server.Cluster.Elections;
using RaftLog.Server.Cluster.Network;
using RaftLog.Server.CoordinatorRuntime.Groups;
using RaftLog.Server.Observability;

namespace RaftLog.Server.CoordinatorRuntime.Transactions;

/// <summary>
/// The request handlers' entry point to local and remote transaction coordinators (ADR 0021). Thread-safe.
/// </summary>
internal sealed class TransactionService : IDisposable
{
    /// <summary>
    /// The retry timeout for reaching a coordinator: long enough for an election, and well below client request
    /// timeouts.
    /// </summary>
    private static readonly TimeSpan JoinTimeout = TimeSpan.FromSeconds(3);

    private readonly CoordinatorServices _services;
    private readonly Leadership _leadership;
    private readonly TimeProvider _time;
    private readonly BatchedCalls<AddPartitionsRow> _joins;
    private readonly OrphanedTransactions _orphans;

    /// <param name="services">The coordinator dependencies.</param>
    /// <param name="groups">The group coordinator, which appends markers to <c>__consumer_offsets</c>.</param>
    /// <param name="peers">The RPC client for other brokers.</param>
    /// <param name="time">The clock for retries, which is separate from the clock for transaction timeouts.</param>
    /// <param name="metrics">The transaction metrics.</param>
    internal TransactionService(
        CoordinatorServices services,
        GroupCoordinator groups,
        IPeerCalls peers,
        TimeProvider time,
        TransactionMetrics metrics
    )
    {
        (_services, _time) = (services, time);
        _leadership = new Leadership(services.Cluster, services.Partitions);
        _joins = new BatchedCalls<AddPartitionsRow>(services.Cluster.SelfId, peers, time, JoinLocallyAsync);
        Markers = new MarkerDelivery(services, groups, peers, time, metrics);
        Coordinator = new TransactionCoordinator(services, Markers, metrics);
        Reconciler = new(services.Cluster, peers, time, Coordinator.ReconcileAsync);
        _orphans = new(services, Reconciler, Markers, time);
        metrics.ReadFrom(Coordinator.SampleAsync);
    }

    internal TransactionCoordinator Coordinator { get; }

    internal MarkerDelivery Markers { get; }

    internal TransactionReconciler Reconciler { get; }

    internal void Register(PeerCallDispatcher dispatcher)
    {
        _joins.Register(dispatcher);
        Markers.Register(dispatcher);
        Reconciler.Register(dispatcher);
    }

    /// <summary>
    /// Verifies with the local or remote coordinator that partitions are in a producer's ongoing transaction, or adds
    /// them if <paramref name="adds"/> is set (KIP-890). Completes within seconds.
    /// </summary>
    /// <returns>
    /// None if the partitions are durably part of the transaction; TRANSACTION_ABORTABLE if they are not;
    /// INVALID_PRODUCER_EPOCH or INVALID_PRODUCER_ID_MAPPING if the producer does not own the transactional id;
    /// COORDINATOR_NOT_AVAILABLE for any transient failure.
    /// </returns>
    internal async Task<ErrorCode> JoinAsync(
        string transactionalId,
        long producerId,
        short producerEpoch,
        IReadOnlyList<TopicPartition> partitions,
        bool adds
    )
    {
        if (!TransactionRecordCodec.IsUsableId(transactionalId))
            return ErrorCode.InvalidProducerIdMapping;
        var image = _services.Cluster.Image;
        var groups = new List<RaftGroupId>(partitions.Count);
        foreach (var partition in partitions)
        {
            if (!image.TryGetGroup(partition, out var group))
                return ErrorCode.CoordinatorNotAvailable;
            groups.Add(group);
        }

        // A producer that has outlived its cluster sends no FindCoordinator, which would create the topic.
        if (!Coordinator.TryLocate(transactionalId, out _))
            await Coordinator.LocateAsync([transactionalId]);

        var row = new AddPartitionsRow(transactionalId, new ProducerIdentity(producerId, producerEpoch), adds, groups);
        for (var backoff = new LeaderRetryBackoff(_time); backoff.Elapsed < JoinTimeout; await backoff.WaitAsync())
        {
            if (!Coordinator.TryLocate(transactionalId, out var coordinatorPartition))
                break;
            var error = await _joins.SubmitAsync(
                _leadership.Of(_services.Cluster.Image, coordinatorPartition).Leader,
                row
            );
            if (error == ErrorCode.ProducerFenced)
                return ErrorCode.InvalidProducerEpoch;
            if (error is ErrorCode.None or ErrorCode.TransactionAbortable or ErrorCode.InvalidProducerIdMapping)
                return error;
        }

        return ErrorCode.CoordinatorNotAvailable;
    }

    public void Dispose()
    {
        _orphans.Dispose();
        Coordinator.Dispose();
    }

    /// <summary>
    /// Transactions store partitions by name. The coordinator must know the topic ids first, or it might send markers
    /// to deleted topics with the same names.
    /// </summary>
    private async Task<ErrorCode> JoinLocallyAsync(AddPartitionsRow row)
    {
        var image = _services.Cluster.Image;
        var names = new List<TopicPartition>(row.Partitions.Count);
        foreach (var group in row.Partitions)
        {
            if (!image.TryGetTopic(group.TopicId, out var topic))
                return ErrorCode.UnknownTopicId;
            names.Add(new TopicPartition(topic.Name, group.Partition));
        }

        return (
            await Coordinator.DecideAsync(new JoinTransaction(row.TransactionalId, row.Producer, names, row.Adds))
        ).Error;
    }
}
