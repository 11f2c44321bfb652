using RaftLog.Coordination;
using RaftLog.Protocol;
using RaftLog.Records;
using RaftLog.Replication.Partitions;
using RaftLog.Server.Coordinators;

namespace RaftLog.Server.ConsumerGroups;

/// <summary>A marker for a partition of <c>__consumer_offsets</c>, answered as the partition itself would.</summary>
internal sealed class MarkerCall(Partition partition, TransactionMarker marker, MarkerKind kind) : ShardCall
{
    private readonly TaskCompletionSource<ProduceOutcome> _outcome = new(TaskCreationOptions.RunContinuationsAsynchronously);

    internal TransactionMarker Marker => marker;

    internal MarkerKind Kind => kind;

    internal Task<ProduceOutcome> Outcome => _outcome.Task;

    /// <summary>False when the marker is certainly that of a transaction before those of an epoch.</summary>
    internal bool MayEnd(short producerEpoch) => kind != MarkerKind.RaisesEpoch || marker.ProducerEpoch > producerEpoch;

    /// <inheritdoc/>
    internal override void Serve(HostedMachine machine, in Moment now) => ((HostedGroups)machine).Transactions.Mark(this);

    /// <inheritdoc/>
    internal override void Answer(object response) => _outcome.TrySetResult((ProduceOutcome)response);

    /// <summary>Whatever keeps the groups' coordinator from it, the marker has to come again, to whoever leads then.</summary>
    internal override void Fail(ErrorCode error)
    {
        var status = partition.Status;
        _outcome.TrySetResult(new ProduceOutcome(ProduceStatus.NotLeader, default, -1, status.LogStartOffset, status.Leader, status.LeaderEpoch));
    }
}
