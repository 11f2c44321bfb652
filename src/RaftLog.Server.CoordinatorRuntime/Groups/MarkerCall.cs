using RaftLog.Coordination;
using RaftLog.Protocol;
using RaftLog.Records;
using RaftLog.Replication.Partitions;
using RaftLog.Replication.Writing;

namespace RaftLog.Server.CoordinatorRuntime.Groups;

/// <summary>
/// A request to append a marker to a <c>__consumer_offsets</c> partition. Returns the same outcome as a direct append.
/// </summary>
internal sealed class MarkerCall(Partition partition, TransactionMarker marker, MarkerKind kind) : ShardCall
{
    private readonly TaskCompletionSource<ProduceOutcome> _outcome = new(
        TaskCreationOptions.RunContinuationsAsynchronously
    );

    internal TransactionMarker Marker => marker;

    internal MarkerKind Kind => kind;

    internal Task<ProduceOutcome> Outcome => _outcome.Task;

    /// <summary>
    /// True if the marker may end a transaction of the given producer epoch. False if the marker certainly belongs to
    /// an earlier transaction.
    /// </summary>
    internal bool MayEnd(short producerEpoch) => kind != MarkerKind.RaisesEpoch || marker.ProducerEpoch > producerEpoch;

    internal override void Serve(HostedMachine machine, in DecisionTime now) =>
        ((HostedGroups)machine).Transactions.AppendMarker(this);

    internal override void Respond(object response) => _outcome.TrySetResult((ProduceOutcome)response);

    /// <summary>Reports every failure as NotLeader, so that the marker is retried on the current leader.</summary>
    internal override void Fail(ErrorCode error)
    {
        var status = partition.Status;
        _outcome.TrySetResult(
            new ProduceOutcome(
                ProduceStatus.NotLeader,
                default,
                -1,
                status.LogStartOffset,
                status.Leader,
                status.LeaderEpoch
            )
        );
    }
}
