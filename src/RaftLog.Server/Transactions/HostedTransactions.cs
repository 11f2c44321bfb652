using RaftLog.Coordination;
using RaftLog.Coordination.Metadata;
using RaftLog.Coordination.Transactions;
using RaftLog.Protocol;
using RaftLog.Server.Coordinators;
using RaftLog.Server.Observability;

namespace RaftLog.Server.Transactions;

/// <summary>A <see cref="TransactionMachine"/> in its shard: carries out its decisions, and tells it when markers are written.</summary>
internal sealed class HostedTransactions(CoordinatorShard shard, CoordinatorServices services, MarkerDelivery markers, TransactionMetrics metrics) : HostedMachine
{
    private volatile bool _hasEnded;

    /// <summary>For the shard's drain.</summary>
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
    internal override void BeginLeading(in Moment now) => CarryOut(Machine.BeginLeading(shard.Term, now), now);

    /// <inheritdoc/>
    internal override void FireNextTimer(in Moment now) => CarryOut(Machine.DecideNextTimer(now), now);

    /// <inheritdoc/>
    internal override void End(ErrorCode error)
    {
        _hasEnded = true;
        foreach (var ticket in Machine.TakeWaiting()) ((ShardCall)ticket).Fail(error);
    }

    /// <summary>Has a producer's request decided.</summary>
    internal void Decide(ShardCall call, TransactionRequest request, in Moment now) => CarryOut(Machine.Decide(call, request, now), now);

    /// <summary>Answers with something read from the machine, once that is committed and a quorum has confirmed the leadership.</summary>
    internal void Tell(ShardCall call, object response) => shard.Answer(call, response);

    private void CarryOut(TransactionDecision decision, in Moment now)
    {
        foreach (var record in decision.Records)
        {
            var (key, value) = TransactionRecordCodec.Write(record);
            shard.Append(key, value, now.UnixMs);
        }

        foreach (var (ticket, response) in decision.Answers) shard.Answer((ShardCall)ticket, response);

        // Not before the commit: the next coordinator might not find the decision, and take the opposite one.
        foreach (var order in decision.Markers) shard.WhenCommitted(() => _ = CompleteAsync(order));
    }

    private async Task CompleteAsync(MarkerOrder order)
    {
        metrics.Ended(order.Cause);
        if (order.Cause == TransactionEndCause.TimedOut) Log.TimedOut(services.Logger, LoggedId.Of(order.TransactionalId), order.Transaction.TimeoutMs);
        if (order.Cause == TransactionEndCause.Fenced) Log.Fenced(services.Logger, LoggedId.Of(order.TransactionalId));
        var delivery = markers.DeliverAsync(order, isWanted: () => !_hasEnded);
        await ((Task)delivery).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        shard.Post(this, () =>
        {
            // Should the delivery have broken, this throws at the shard's seam, which reports it and loads the transaction again.
            if (!delivery.GetAwaiter().GetResult()) return;
            var now = services.Now;
            CarryOut(Machine.DecideMarkersWritten(order, now), now);
        });
    }
}
