using RaftLog.Coordination.Metadata;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Replication.Partitions;
using RaftLog.Replication.Producers;
using RaftLog.Replication.Writing;
using RaftLog.Server.Cluster.Elections;
using RaftLog.Server.Observability;

namespace RaftLog.Server.CoordinatorRuntime.Transactions;

/// <summary>
/// Aborts the transactions that their coordinator has lost in a recovery, in the partitions that this broker leads
/// (ADR 0048). It stores nothing, so it also reaches a partition that was offline during the recovery.
/// </summary>
/// <remarks>
/// A producer that no coordinator knows cannot begin another transaction, so a delayed abort is harmless.
/// </remarks>
internal sealed class OrphanedTransactions : IDisposable
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(2);

    private readonly CoordinatorServices _services;
    private readonly TransactionReconciler _reconciler;
    private readonly MarkerDelivery _markers;
    private readonly PeriodicTimer _timer;
    private HashSet<(Partition Partition, Offset LastStableOffset)> _blocked = [];

    internal OrphanedTransactions(
        CoordinatorServices services,
        TransactionReconciler reconciler,
        MarkerDelivery markers,
        TimeProvider time
    )
    {
        (_services, _reconciler, _markers, _timer) = (services, reconciler, markers, new(Interval, time));
        _ = RunAsync();
    }

    public void Dispose() => _timer.Dispose();

    /// <summary>A metadata recovery can lose the coordinators' topic, or the record of its election.</summary>
    private static bool MayExist(MetadataImage image) =>
        image.TryGetTopic(TopicNames.TransactionState, out var topic)
        && (!topic.Branches.IsEmpty || image.RecoveryId != Guid.Empty);

    private async Task RunAsync()
    {
        while (await _timer.WaitForNextTickAsync())
        {
            try
            {
                if (MayExist(_services.Cluster.Image))
                    await AbortUnknownAsync(await ListStalledAsync());
            }
            catch (Exception e)
            {
                BackgroundWorkLog.EscapedException(_services.Logger, nameof(OrphanedTransactions), e);
            }
        }
    }

    /// <summary>Lists the open transactions where the last stable offset has not moved for an interval.</summary>
    private async Task<List<(Partition Partition, ProducerDescription Producer)>> ListStalledAsync()
    {
        var before = _blocked;
        _blocked =
        [
            .. from partition in _services.Partitions.All
            let status = partition.Status
            where status.CanServe && status.LastStableOffset < status.HighWatermark
            select (partition, status.LastStableOffset),
        ];
        List<(Partition, ProducerDescription)> stalled = [];
        foreach (var (partition, _) in _blocked.Where(before.Contains))
            stalled.AddRange((await partition.DescribeTailAsync()).OpenTransactions.Select(each => (partition, each)));
        return stalled;
    }

    private async Task AbortUnknownAsync(List<(Partition Partition, ProducerDescription Producer)> open)
    {
        if (open.Count == 0)
            return;
        var result = await _reconciler.AskAsync(
            new([], [.. open.Select(static each => each.Producer.ProducerId).Distinct()])
        );
        if (result.Unavailable.Count > 0 || result.Responses.Count == 0)
            return;
        var known = result.Responses.SelectMany(static each => each.KnownProducerIds).ToHashSet();
        await Task.WhenAll(
            open.Where(each => !known.Contains(each.Producer.ProducerId))
                .Select(each => AbortAsync(each.Partition, each.Producer))
        );
    }

    private async Task AbortAsync(Partition partition, ProducerDescription producer)
    {
        var marker = producer.ForcedAbort(_services.Now.UnixMs);
        if (await _markers.AppendAsync(partition.Id, marker, MarkerKind.Forced) == ErrorCode.None)
            Log.OrphanAborted(
                _services.Logger,
                partition.Name,
                producer.ProducerId,
                producer.TransactionFirstOffset.GetValueOrDefault()
            );
    }
}
