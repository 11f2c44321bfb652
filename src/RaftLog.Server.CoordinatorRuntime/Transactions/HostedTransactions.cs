using RaftLog.Coordination;
using RaftLog.Coordination.Metadata;
using RaftLog.Coordination.Transactions;
using RaftLog.Protocol;
using RaftLog.Server.Observability;

namespace RaftLog.Server.CoordinatorRuntime.Transactions;

/// <summary>
/// Hosts a <see cref="TransactionMachine"/> in its shard: executes its decisions, and notifies it when markers are
/// written.
/// </summary>
internal sealed class HostedTransactions(
    CoordinatorShard shard,
    CoordinatorServices services,
    MarkerDelivery markers,
    TransactionMetrics metrics
) : HostedMachine
{
    private volatile bool _hasEnded;

    /// <summary>The state machine. Use only in the shard's drain loop.</summary>
    internal TransactionMachine Machine { get; } = new();

    internal override int Count => Machine.Count;

    internal override string Contents =>
        $"{Machine.Count} transactional ids with {Machine.Open.Count} open transactions";

    internal override long? NextTimerMs => Machine.NextTimerMs;

    internal override bool TryLoad(in LoadedRecord record)
    {
        if (TransactionRecordCodec.Read(record.Key, record.Value) is not { } read)
            return false;
        Machine.Replay(read);
        return true;
    }

    internal override void ApplyMetadata(MetadataImage image)
    {
        var id = shard.Partition.Id;
        (Machine.Metadata, Machine.Settings) = (image, services.Cluster.Configs.BrokerSettings(image).Transactions);
        if (!image.TryGetTopic(id.TopicId, out var topic) || !topic.Branches.TryGetValue(id.Partition, out var branch))
            return;
        var now = services.Now;
        if (shard.State != ShardState.Active)
            Machine.Branch = branch;
        else if (Machine.Branch?.Id != branch.Id)
            Apply(Machine.DecideBranch(branch, now), now);
    }

    internal override void BeginLeading(in DecisionTime now) => Apply(Machine.BeginLeading(shard.Term, now), now);

    internal override void FireNextTimer(in DecisionTime now) => Apply(Machine.DecideNextTimer(now), now);

    internal override void Unload(ErrorCode error)
    {
        _hasEnded = true;
        foreach (var handle in Machine.DrainPendingRequests())
            ((ShardCall)handle).Fail(error);
    }

    /// <summary>Passes a producer's request to the state machine and executes the decision.</summary>
    internal void Decide(ShardCall call, TransactionRequest request, in DecisionTime now) =>
        Apply(Machine.Decide(call, request, now), now);

    /// <summary>Decides the transactions in the request's partitions, and responds with the known producers.</summary>
    internal void Reconcile(ShardCall call, ReconciliationRequest request, in DecisionTime now)
    {
        Apply(Machine.DecideElection(request.Logs, now), now);
        shard.Respond(call, Machine.SelectKnown(request.ProducerIds));
    }

    /// <summary>
    /// Sends a read-only response once the state it reflects is committed and a quorum has confirmed leadership.
    /// </summary>
    internal void Respond(ShardCall call, object response) => shard.Respond(call, response);

    private void Apply(TransactionDecision decision, in DecisionTime now)
    {
        foreach (var record in decision.Records)
        {
            var (key, value) = TransactionRecordCodec.Write(record);
            shard.Append(key, value, now.UnixMs);
        }

        foreach (var (handle, response) in decision.Responses)
            shard.Respond((ShardCall)handle, response);

        // Send markers only after the decision is committed. Otherwise the next coordinator might not see the decision,
        // and might choose the opposite outcome.
        foreach (var write in decision.Markers)
            shard.WhenCommitted(() => _ = CompleteAsync(write));
    }

    private async Task CompleteAsync(MarkerWriteRequest write)
    {
        metrics.Ended(write.Cause);
        if (write.Cause == TransactionEndCause.TimedOut)
            Log.TimedOut(services.Logger, LoggedId.Of(write.TransactionalId), write.Transaction.TimeoutMs);
        if (write.Cause == TransactionEndCause.Fenced)
            Log.Fenced(services.Logger, LoggedId.Of(write.TransactionalId));
        if (write.Cause == TransactionEndCause.Branched)
            Log.Branched(services.Logger, LoggedId.Of(write.TransactionalId));
        var delivery = markers.DeliverAsync(write, isWanted: () => !_hasEnded);
        await ((Task)delivery).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        shard.Post(this, () =>
        {
            // If the delivery threw, this rethrows in the drain loop, which logs the exception and reloads the shard.
            if (!delivery.GetAwaiter().GetResult())
                return;
            var now = services.Now;
            Apply(Machine.DecideMarkersWritten(write, now), now);
        });
    }
}
