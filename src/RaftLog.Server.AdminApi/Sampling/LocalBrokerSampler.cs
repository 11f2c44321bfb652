using RaftLog.Admin.Models;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Replication;
using RaftLog.Replication.Partitions;
using RaftLog.Server.Cluster;
using RaftLog.Server.Cluster.Elections;
using RaftLog.Server.Cluster.Node;
using RaftLog.Server.CoordinatorRuntime.Groups;
using RaftLog.Server.KafkaApi.Quotas;
using RaftLog.Server.KafkaApi.Taps;
using RaftLog.Server.Mirroring;
using RaftLog.Server.Observability;

namespace RaftLog.Server.AdminApi.Sampling;

/// <summary>
/// Observes this broker: takes two samples some time apart, and records produce and fetch traffic in between. It keeps
/// no state afterwards and wakes no quiesced group.
/// </summary>
internal sealed class LocalBrokerSampler(
    BrokerNode node,
    ClusterMember member,
    TrafficTaps taps,
    ClientQuotas quotas,
    MirrorService mirrors,
    BrokerMetrics metrics
)
{
    /// <summary>The size limit for each list that grows with the number of partitions or clients.</summary>
    private const int ItemsMax = 50;

    /// <summary>Extra time allowed after the observation window. It exceeds the requester's timeout.</summary>
    private static readonly TimeSpan GracePeriod = TimeSpan.FromSeconds(5);

    /// <returns>Null if too many observations are already running.</returns>
    /// <exception cref="TimeoutException">A replica does not respond.</exception>
    internal async Task<BrokerObservation?> SampleAsync(ObservationRequest request, Func<DiskUse> disk)
    {
        var tap = new TrafficTap(
            request.Partitions.Where(static each => each.IsRead).Select(static each => each.Id.Group).Distinct(),
            request.Topic
        );
        if (!taps.TryOpen(tap))
            return null;
        try
        {
            // Apply a timeout, so that a replica whose pump hangs cannot keep the traffic tap open.
            return await SampleAsync(request, tap, disk).WaitAsync(request.Duration + GracePeriod, node.Time);
        }
        finally
        {
            taps.Close(tap);
        }
    }

    private async Task<BrokerObservation> SampleAsync(ObservationRequest request, TrafficTap tap, Func<DiskUse> disk)
    {
        var before = ReadCounters();
        var uncommitted = ListUncommitted(tap);
        var window = Task.Delay(request.Duration, node.Time);
        var samplers = await ReplicaSampler.BeginAsync(request, node.Partitions, node.Blocking, node.Calendar);
        await Task.WhenAll(window, ReplicaSampler.FindUnreadAsync(samplers, window));
        var after = ReadCounters();
        var duration = node.Time.GetElapsedTime(before.Timestamp, after.Timestamp);
        return new BrokerObservation
        {
            Duration = duration,
            Clock = node.Time.GetUtcNow(),
            IsClockSteady = node.Host.IsClockTrusted || node.Host.IsClockDisputed, // Skew is diagnosed from Clock.
            Disk = disk(),
            Syncs = after.Syncs - before.Syncs,
            Busy =
                duration > TimeSpan.Zero
                    ? Math.Min(1, (after.Processor - before.Processor) / duration / Environment.ProcessorCount)
                    : 0,
            CatchUpRate = member.Metadata.Configs.BrokerSettings(member.Metadata.Image).LeaderReplicationThrottledRate
                ?? new ReplicationOptions().CatchUpBytesPerSecond,
            Links = node.Network?.Links ?? [],
            Certificates =
            [
                .. metrics.Certificates.Expiries.Select(static end => new CertificateExpiration(end.Section, end.At)),
            ],
            Pauses = ThrottleTimesBetween(before, after),
            Produces = new ProduceObservation(
                tap.Batches,
                after.Handling - before.Handling,
                after.Answering - before.Answering,
                Rejections(request, tap),
                Stuck(tap, uncommitted)
            ),
            Replicas =
            [
                .. await Task.WhenAll(samplers.Select(sampler => sampler.EndAsync(tap, mirrors))),
                .. ListUnopened(request),
            ],
            Logs = await DescribeLogsAsync(request),
            MemberChanges = request.MembersOf is { } group ? MemberChanges(LoggedId.Of(group)) : null,
        };
    }

    private async Task<byte[]> DescribeLogsAsync(ObservationRequest request)
    {
        var logs = await Task.WhenAll(
            request
                .Partitions.Select(static each => each.Id.Group)
                .Distinct()
                .Select(async group =>
                    (await node.Host.DescribeOpenAsync(group)).Select(found => ReplicaSurveyor.LogOf(group, found))
                )
        );
        return ReplicaLogsCodec.EncodeResponse([.. logs.SelectMany(static each => each)]).ToArray();
    }

    /// <summary>Lists rejected produces, with the requested partitions first.</summary>
    private static List<ProduceRejection> Rejections(ObservationRequest request, TrafficTap tap)
    {
        var requested = request.Partitions.Select(static each => each.Id.Group).ToHashSet();
        var rejections = tap.ListRejections()
            .OrderByDescending(each => requested.Contains(each.Group))
            .ThenByDescending(static each => each.Count);
        return
        [
            .. rejections
                .Take(ItemsMax)
                .Select(static each => new ProduceRejection(
                    PartitionId.Of(each.Group),
                    each.Error,
                    each.Count,
                    each.Message
                )),
        ];
    }

    private static List<ClientThrottleTime> ThrottleTimesBetween(Counters before, Counters after) =>
        [
            .. after
                .Pauses.Select(each => new ClientThrottleTime(
                    each.Key.Quota.Name(),
                    each.Value.Rate,
                    each.Key.Principal,
                    each.Key.Client,
                    each.Value.Waited - before.Pauses.GetValueOrDefault(each.Key).Waited
                ))
                .Where(static pause => pause.Waited > TimeSpan.Zero)
                .OrderByDescending(static pause => pause.Waited)
                .Take(ItemsMax),
        ];

    private List<(Partition Partition, Offset End)> ListUncommitted(TrafficTap tap) =>
        [
            .. from partition in node.Host.Partitions
            let status = partition.Status
            where status.IsLeader && status.LogEndOffset > status.HighWatermark && tap.Counts(partition.Id)
            select (partition, status.LogEndOffset),
        ];

    private List<PartitionId> Stuck(TrafficTap tap, List<(Partition Partition, Offset End)> uncommitted) =>
        [
            .. uncommitted
                .Where(static each =>
                    each.Partition.Status is { IsLeader: true } status && status.HighWatermark < each.End
                )
                .Select(static each => each.Partition)
                .Union(node.Host.Partitions.Where(each => tap.Counts(each.Id) && each.LacksInSyncReplicas))
                .Take(ItemsMax)
                .Select(static each => PartitionId.Of(each.Id)),
        ];

    private IEnumerable<ReplicaObservation> ListUnopened(ObservationRequest request) =>
        member
            .Unopened.Where(each =>
                request.Partitions.Any(requested => requested.Id.Group == each.Group)
                && !node.Partitions.TryGet(each.Group, out _)
            )
            .Select(static each => new ReplicaObservation(
                PartitionId.Of(each.Group),
                ReplicaStats.OfUnopened(each.Group)
            )
            {
                Detail = each.Reason,
            });

    private List<MemberChange> MemberChanges(string group) =>
        [
            .. metrics
                .History.List()
                .Where(each =>
                    each.EventId is GroupLog.MemberJoinedId or GroupLog.MemberLeftId && each.ConsumerGroup == group
                )
                .OrderBy(static each => each.Number)
                .TakeLast(ItemsMax)
                .Select(static each => new MemberChange(
                    DateTimeOffset.FromUnixTimeMilliseconds(each.TimeMs),
                    each.Text
                )),
        ];

    private Counters ReadCounters() =>
        new(
            node.Time.GetTimestamp(),
            Environment.CpuUsage.TotalTime,
            Durations.Of(metrics.Storage.Syncs),
            Durations.Of(metrics.Requests.TotalOf((short)ApiKey.Produce, RequestPhase.Local)),
            Durations.Of(metrics.Requests.TotalOf((short)ApiKey.Produce, RequestPhase.Send)),
            quotas.ReadThrottleTimes()
        );

    private sealed record Counters(
        long Timestamp,
        TimeSpan Processor,
        Durations Syncs,
        Durations Handling,
        Durations Answering,
        Dictionary<ThrottleTimeTracker.ThrottledClient, (double Rate, TimeSpan Waited)> Pauses
    );
}
