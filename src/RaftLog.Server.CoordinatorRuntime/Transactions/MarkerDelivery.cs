using RaftLog.Coordination.Metadata;
using RaftLog.Coordination.Transactions;
using RaftLog.PeerProtocol;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Records;
using RaftLog.Replication.Writing;
using RaftLog.Server.Cluster;
using RaftLog.Server.Cluster.Network;
using RaftLog.Server.CoordinatorRuntime.Groups;
using RaftLog.Server.Observability;

namespace RaftLog.Server.CoordinatorRuntime.Transactions;

/// <summary>Sends transaction markers to partition leaders, and appends incoming markers. Thread-safe.</summary>
/// <remarks>
/// Delivery progress is not persisted: a new coordinator restarts delivery from the transaction's record. Partitions
/// detect duplicate markers, so a marker with an unknown outcome is resent.
/// </remarks>
internal sealed class MarkerDelivery
{
    /// <summary>The delay after which a warning is logged. Longer than any election.</summary>
    private static readonly TimeSpan Overdue = TimeSpan.FromSeconds(30);

    private readonly CoordinatorServices _services;
    private readonly GroupCoordinator _groups;
    private readonly Leadership _leadership;
    private readonly TimeProvider _time;
    private readonly TransactionMetrics _metrics;
    private readonly BatchedCalls<MarkerRow> _calls;

    internal MarkerDelivery(
        CoordinatorServices services,
        GroupCoordinator groups,
        IPeerCalls peers,
        TimeProvider time,
        TransactionMetrics metrics
    )
    {
        (_services, _groups, _time, _metrics) = (services, groups, time, metrics);
        _leadership = new Leadership(services.Cluster, services.Partitions);
        _calls = new BatchedCalls<MarkerRow>(services.Cluster.SelfId, peers, time, AppendAllAsync);
    }

    internal void Register(PeerCallDispatcher dispatcher) => _calls.Register(dispatcher);

    /// <summary>
    /// Retries until every partition has committed the marker or been deleted. Returns false if <c>isWanted</c> cancels
    /// the delivery first.
    /// </summary>
    internal async Task<bool> DeliverAsync(MarkerWriteRequest write, Func<bool> isWanted)
    {
        IEnumerable<TopicPartition> remaining = write.Transaction.Partitions;
        var hasWarned = false;
        for (var backoff = new LeaderRetryBackoff(_time); isWanted(); await backoff.WaitAsync())
        {
            var failures = await AttemptAsync(write, remaining);
            if (failures.Count == 0)
            {
                _metrics.Completed(backoff.Elapsed);
                return true;
            }

            _metrics.MarkersRetried();
            remaining = failures.SelectMany(static failure => failure.Partitions);
            if (hasWarned || backoff.Elapsed < Overdue)
                continue;
            hasWarned = true;
            Log.MarkersOverdue(
                _services.Logger,
                LoggedId.Of(write.TransactionalId),
                string.Join(", ", remaining.Take(10)),
                failures[0].Error.ProtocolName()
            );
        }

        return false;
    }

    /// <summary>
    /// Appends a marker to a partition that this broker leads. Succeeds once the marker is committed, even if it is a
    /// duplicate.
    /// </summary>
    internal async Task<ErrorCode> AppendAsync(RaftGroupId id, TransactionMarker marker, MarkerKind kind)
    {
        if (!_services.Partitions.TryGet(id, out var partition))
            return ErrorCode.NotLeaderOrFollower;
        var appended =
            partition.Name.Topic == TopicNames.ConsumerOffsets
                ? _groups.WriteMarkerAsync(partition, marker, kind)
                : partition.AppendMarkerAsync(marker, kind);
        return ProduceErrors.Of((await appended).Status);
    }

    private async Task<ErrorCode> AppendAllAsync(MarkerRow row) =>
        Array.Find(
            await Task.WhenAll(row.Partitions.Select(id => AppendAsync(id, row.Marker, row.Kind))),
            static error => error != ErrorCode.None
        );

    /// <summary>Sends one call to each leader, in parallel.</summary>
    private async Task<List<(IEnumerable<TopicPartition> Partitions, ErrorCode Error)>> AttemptAsync(
        MarkerWriteRequest write,
        IEnumerable<TopicPartition> partitions
    )
    {
        var image = _services.Cluster.Image;
        var kind = write.Transaction.BumpedEpoch ? MarkerKind.RaisesEpoch : MarkerKind.KeepsEpoch;
        var known = new List<(TopicPartition Name, RaftGroupId Id)>();
        var unknown = new List<TopicPartition>();
        foreach (var name in partitions)
        {
            if (image.TryGetGroup(name, out var id))
                known.Add((name, id));
            else
                unknown.Add(name);
        }

        var calls = new List<(IEnumerable<TopicPartition> Partitions, Task<ErrorCode> Outcome)>();
        foreach (var led in known.GroupBy(partition => _leadership.Of(image, partition.Id).Leader))
        {
            var row = new MarkerRow(write.Marker, kind, [.. led.Select(static partition => partition.Id)]);
            calls.Add((led.Select(static partition => partition.Name), _calls.SubmitAsync(led.Key, row)));
        }

        if (unknown.Count > 0)
            calls.Add((unknown, ConfirmDeletedAsync(unknown)));
        var failures = new List<(IEnumerable<TopicPartition>, ErrorCode)>();
        foreach (var (names, outcome) in calls)
        {
            if (await outcome is var error and not ErrorCode.None)
                failures.Add((names, error));
        }

        return failures;
    }

    /// <summary>
    /// Confirms with the controller that unknown partitions were deleted, because the local metadata may be stale. A
    /// partition that never gets its marker would block <c>read_committed</c> consumers forever.
    /// </summary>
    private async Task<ErrorCode> ConfirmDeletedAsync(List<TopicPartition> partitions)
    {
        try
        {
            await _services.Cluster.CallControllerAsync(PeerCallKind.ConfirmMetadata, default, CancellationToken.None);
        }
        catch (MetadataUnavailableException e)
        {
            return e.Error;
        }

        var image = _services.Cluster.Image;
        return partitions.Exists(partition => image.TryGetGroup(partition, out _))
            ? ErrorCode.LeaderNotAvailable
            : ErrorCode.None;
    }
}
