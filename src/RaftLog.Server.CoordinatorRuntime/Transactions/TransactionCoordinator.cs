using RaftLog.Coordination;
using RaftLog.Coordination.Metadata;
using RaftLog.Coordination.Transactions;
using RaftLog.Protocol;
using RaftLog.Server.Cluster;
using RaftLog.Server.Observability;

namespace RaftLog.Server.CoordinatorRuntime.Transactions;

/// <summary>
/// The transaction coordinators on this broker, one per <c>__transaction_state</c> partition that it leads.
/// Thread-safe.
/// </summary>
internal sealed class TransactionCoordinator(
    CoordinatorServices services,
    MarkerDelivery markers,
    TransactionMetrics metrics
)
    : Coordinator(
        services,
        new CoordinatorKind(TopicNames.TransactionState, "transactions", shard => new HostedTransactions(
            shard,
            services,
            markers,
            metrics
        ))
    )
{
    private readonly IBlockingThreads _blocking = services.Blocking;
    private readonly IClusterMetadata _cluster = services.Cluster;

    /// <summary>
    /// Handles a request, and completes when the decision is committed. Returns NOT_COORDINATOR if this broker does not
    /// coordinate the transactional id.
    /// </summary>
    internal Task<TransactionResponse> DecideAsync(TransactionRequest request)
    {
        var call = new Call<TransactionResponse>(
            (hosted, self, now) => hosted.Decide(self, request, now),
            TransactionResponse.Rejected
        );
        Post(request.TransactionalId, call);
        return call.Task;
    }

    /// <summary>Returns a transactional id's committed state; null, with no error, if the id is unknown.</summary>
    internal Task<(StoredTransaction? Stored, ErrorCode Error)> FindAsync(string transactionalId)
    {
        var call = Reading(machine => machine.Find(transactionalId));
        Post(transactionalId, call);
        return call.Task;
    }

    /// <summary>Returns the transactional ids and committed states of each shard that this broker leads.</summary>
    internal Task<(List<(string TransactionalId, StoredTransaction Stored)>? Ids, ErrorCode Error)[]> ListAsync() =>
        QueryAllShardsAsync(static () => Reading(static machine => machine.All.ToList()));

    /// <summary>Returns the responses of the shards that this broker leads, and omits those that fail.</summary>
    internal async Task<ReconciliationResponse[]> ReconcileAsync(ReconciliationRequest request)
    {
        var responses = await Task.WhenAll(LeaderShards.Select(shard => ReconcileAsync(shard, request)));
        return [.. responses.OfType<ReconciliationResponse>()];
    }

    /// <summary>Samples the shards for metrics. Skips the quorum check, which would wake quiesced partitions.</summary>
    internal Task<TransactionSample[]> SampleAsync() =>
        QueryAllShardsAsync(static () =>
            new Call<TransactionSample>(
                static (hosted, self, now) => self.Respond(SampleOf(hosted.Machine, now.UnixMs)),
                static _ => default
            )
        );

    private static TransactionSample SampleOf(TransactionMachine machine, long nowMs) =>
        new(machine.Count, machine.Open.Count, machine.Open.Select(open => nowMs - open.StartedMs).Append(0).Max());

    private static Call<(T? Value, ErrorCode Error)> Reading<T>(Func<TransactionMachine, T?> read)
        where T : class =>
        new(
            (hosted, self, _) => hosted.Respond(self, (read(hosted.Machine), ErrorCode.None)),
            static error => (null, error)
        );

    /// <summary>
    /// A shard with too few in-sync replicas, as after its own election, can neither abort nor commit. Its log still
    /// has its decisions and its producers.
    /// </summary>
    private async Task<ReconciliationResponse?> ReconcileAsync(CoordinatorShard shard, ReconciliationRequest request)
    {
        var (partition, known) = (shard.Partition, (IReadOnlyList<long>?)null);
        TransactionMachine? replayed = null;
        if (!request.IsReadOnly && !partition.LacksInSyncReplicas)
        {
            var call = new Call<IReadOnlyList<long>?>(
                (hosted, self, now) => hosted.Reconcile(self, request, now),
                static _ => null
            );
            shard.Post(call);
            known = await call.Task;
        }
        else if (await partition.ConfirmReadAsync() is not null)
        {
            (known, replayed) = ([], request.ProducerIds.Count > 0 ? new() : null);
        }

        if (known is null || await OutcomeScan.RunAsync(partition, _blocking, request.Logs, replayed) is not { } found)
            return null;
        var id = partition.Id;
        replayed?.Branch = _cluster
            .Image.TopicsById.GetValueOrDefault(id.TopicId)
            ?.Branches.GetValueOrDefault(id.Partition);
        return new(
            id.TopicId,
            id.Partition,
            found.Finish(),
            replayed?.SelectKnown(request.ProducerIds) ?? known,
            found.CompleteSinceMs
        );
    }

    private Task<T[]> QueryAllShardsAsync<T>(Func<Call<T>> newCall) =>
        Task.WhenAll(
            LeaderShards.Select(shard =>
            {
                var call = newCall();
                shard.Post(call);
                return call.Task;
            })
        );

    private sealed class Call<T>(Action<HostedTransactions, ShardCall, DecisionTime> serve, Func<ErrorCode, T> failed)
        : ShardCall
    {
        private readonly TaskCompletionSource<T> _completion = new(TaskCreationOptions.RunContinuationsAsynchronously);

        internal Task<T> Task => _completion.Task;

        internal override void Serve(HostedMachine machine, in DecisionTime now) =>
            serve((HostedTransactions)machine, this, now);

        internal override void Respond(object response) => _completion.TrySetResult((T)response);

        internal override void Fail(ErrorCode error) => _completion.TrySetResult(failed(error));
    }
}
