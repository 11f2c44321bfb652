using RaftLog.Replication.Partitions;
using RaftLog.Server.Cluster;
using RaftLog.Server.Cluster.Lag;
using RaftLog.Server.KafkaApi.Taps;
using RaftLog.Server.Mirroring;

namespace RaftLog.Server.AdminApi.Sampling;

/// <summary>Samples one replica at the start and end of the observation window.</summary>
internal sealed class ReplicaSampler(
    IBlockingThreads blocking,
    TimeProvider calendar,
    Partition partition,
    long? readFrom,
    ReplicaInspection first
)
{
    private readonly ReplicaStats _before = ReplicaStats.Of(partition);
    private volatile NextRecord? _unread;

    private long NowMs => calendar.GetUtcNow().ToUnixTimeMilliseconds();

    /// <summary>Takes the first sample of each requested partition that is open on this broker.</summary>
    internal static Task<ReplicaSampler[]> BeginAsync(
        ObservationRequest request,
        IPartitionLookup partitions,
        IBlockingThreads blocking,
        TimeProvider calendar
    )
    {
        List<Task<ReplicaSampler>> samplers = [];
        foreach (var requested in request.Partitions)
        {
            if (partitions.TryGet(requested.Id.Group, out var open))
                samplers.Add(BeginAsync(open, requested.ReadFrom));
        }

        return Task.WhenAll(samplers);

        async Task<ReplicaSampler> BeginAsync(Partition open, long? from) =>
            new(blocking, calendar, open, from, await open.InspectAsync());
    }

    /// <summary>
    /// Finds the group's next record in one partition at a time, until <paramref name="windowEnd"/> completes. The
    /// remaining partitions stay unknown.
    /// </summary>
    internal static async Task FindUnreadAsync(IEnumerable<ReplicaSampler> samplers, Task windowEnd)
    {
        foreach (var sampler in samplers.TakeWhile(_ => !windowEnd.IsCompleted))
            await Task.WhenAny(sampler.FindUnreadAsync(), windowEnd);
    }

    /// <summary>Samples the replica when the observation window ends, and compares with the first sample.</summary>
    internal async Task<ReplicaObservation> EndAsync(TrafficTap tap, MirrorService mirrors)
    {
        var last = await partition.InspectAsync();
        var (after, leader) = (ReplicaStats.Of(partition), partition.Status.Leader);
        return new ReplicaObservation(PartitionId.Of(partition.Id), after)
        {
            Detail = partition.Corruption?.Problem,
            Leader = leader.IsNone ? null : leader.Value,
            Terms = after.Term - _before.Term,
            Growth = Math.Max(0, after.Bytes - _before.Bytes),
            IsDiskStalled =
                first.AckableIndex < first.LastIndex
                && last.AckableIndex == first.AckableIndex
                && last.LastIndex >= first.LastIndex,
            FollowerReaders = last.Leads ? null : tap.ListReaders(partition.Id),
            Led = !last.Leads
                ? null
                : new LeaderObservation(
                    [.. last.InSync.Select(static node => node.Value)],
                    partition.InSyncReplicasMin,
                    IsStalled: first.Leads && after.HighWatermark < _before.End,
                    first.IsCatchUpThrottled || last.IsCatchUpThrottled ? Math.Max(1, last.Reassignments) : null,
                    after.Stable == _before.Stable && after.Stable < _before.HighWatermark
                        ? await FindOpenTransactionAsync()
                        : null,
                    _unread,
                    tap.ListReaders(partition.Id)
                )
                {
                    AwaitedVoters = [.. last.AwaitedVoters.Select(static node => node.Value)],
                    Mirror = mirrors.Describe(partition.Id),
                },
        };
    }

    private async Task FindUnreadAsync()
    {
        if (readFrom is { } from && first.Leads)
            _unread = await blocking.TryRunAsync(() => NextRecordSearch.Find(partition, new(from), NowMs));
    }

    private async Task<OpenTransaction?> FindOpenTransactionAsync()
    {
        var open =
            from producer in await partition.DescribeProducersAsync()
            where producer.TransactionFirstOffset is not null
            select new OpenTransaction(
                producer.ProducerId,
                producer.TransactionFirstOffset.GetValueOrDefault().Value,
                TimeSpan.FromMilliseconds(Math.Max(0, NowMs - producer.LastTimestampMs))
            );
        return open.MinBy(static each => each.Offset);
    }
}
