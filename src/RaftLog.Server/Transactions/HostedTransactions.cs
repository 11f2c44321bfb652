using RaftLog.Coordination;
using RaftLog.Coordination.Metadata;
using RaftLog.Coordination.Transactions;
using RaftLog.Protocol;
using RaftLog.Server.Coordinators;
using RaftLog.Server.Observability;

namespace RaftLog.Server.Transactions;

/// <summary>Hosts a <see cref="TransactionMachine"/> in its shard: executes its decisions, and notifies it when markers are written.</summary>
internal sealed class HostedTransactions(CoordinatorShard shard, CoordinatorServices services, MarkerDelivery markers, TransactionMetrics metrics) : HostedMachine
{
    private volatile bool _hasEnded;

    /// <summary>The state machine. Use only in the shard's drain loop.</summary>
    internal TransactionMachine Machine { get; } = new();

    /// <inheritdoc/>
    internal override int Count => Machine.Count;

    /// <inheritdoc/>
    internal override string Contents => $"{Machine.Count} transactional ids with {Machine.Open.Count} open transactions";

    /// <inheritdoc/>
    internal override long? NextTimerMs => Machine.NextTimerMs;

    /// <inheritdoc/>
    internal override bool TryLoad(in LoadedRecord record)
    {
        if (TransactionRecordCodec.Read(record.Key, record.Value) is not { } read) return false;
        Machine.Replay(read);
        return true;
    }

    /// <inheritdoc/>
    internal override void Follow(MetadataImage image) => Machine.Settings = services.Cluster.Configs.BrokerSettings(image).Transactions;

    /// <inheritdoc/>
    internal override void BeginLeading(in DecisionTime now) => CarryOut(Machine.BeginLeading(shard.Term, now), now);

    /// <inheritdoc/>
    internal override void FireNextTimer(in DecisionTime now) => CarryOut(Machine.DecideNextTimer(now), now);

    /// <inheritdoc/>
    internal override void End(ErrorCode error)
    {
        _hasEnded = true;
        foreach (var ticket in Machine.TakeWaiting()) ((ShardCall)ticket).Fail(error);
    }

    /// <summary>Passes a producer's request to the state machine and executes the decision.</summary>
    internal void Decide(ShardCall call, TransactionRequest request, in DecisionTime now) => CarryOut(Machine.Decide(call, request, now), now);

    /// <summary>Sends a read-only response once the state it reflects is committed and a quorum has confirmed leadership.</summary>
    internal void Tell(ShardCall call, object response) => shard.Answer(call, response);

    private void CarryOut(TransactionDecision decision, in DecisionTime now)
    {
        foreach (var record in decision.Records)
        {
            var (key, value) = TransactionRecordCodec.Write(record);
            shard.Append(key, value, now.UnixMs);
        }

        foreach (var (ticket, response) in decision.Answers) shard.Answer((ShardCall)ticket, response);

        // Send markers only after the decision is committed. Otherwise the next coordinator might not see it, and decide the opposite.
        foreach (var order in decision.Markers) shard.WhenCommitted(() => _ = CompleteAsync(order));
    }

    private async Task CompleteAsync(MarkerWriteRequest order)
    {
        metrics.Ended(order.Cause);
        if (order.Cause == TransactionEndCause.TimedOut) Log.TimedOut(services.Logger, LoggedId.Of(order.TransactionalId), order.Transaction.TimeoutMs);
        if (order.Cause == TransactionEndCause.Fenced) Log.Fenced(services.Logger, LoggedId.Of(order.TransactionalId));
        var delivery = markers.DeliverAsync(order, isWanted: () => !_hasEnded);
        await ((Task)delivery).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        shard.Post(this, () =>
        {
            // If the delivery threw, this rethrows in the drain loop, which logs the exception and reloads the shard.
            if (!delivery.GetAwaiter().GetResult()) return;
            var now = services.Now;
            CarryOut(Machine.DecideMarkersWritten(order, now), now);
        });
    }
}
