using RaftLog.Admin.Health;
using RaftLog.Admin.Models;
using RaftLog.Coordination.Metadata;
using RaftLog.Protocol;
using RaftLog.Server.AdminApi.Sampling;
using static RaftLog.Admin.Text.DisplayFormat;
using static RaftLog.Admin.Text.Phrases;
using static RaftLog.Server.AdminApi.Explain.BrokerCauses;

namespace RaftLog.Server.AdminApi.Explain;

/// <summary>Finds the causes of slow produces.</summary>
internal static class ProduceCauses
{
    private const double CpuUsageThreshold = 0.85;

    /// <summary>A single batch with this latency is reported regardless of the mean.</summary>
    private static readonly TimeSpan Spike = TimeSpan.FromMilliseconds(500);

    /// <param name="produces">The cluster-wide produce observations.</param>
    /// <param name="unhealthy">The partitions from the follow-up observation.</param>
    internal static List<Cause> Of(ProduceAnalysis produces, IEnumerable<PartitionAnalysis> unhealthy)
    {
        var snapshot = produces.Snapshot;
        List<Cause> causes =
        [
            .. Errors(unhealthy).Take(ListedMax),
            .. Disks(produces),
            .. Network(produces),
            .. QuotaCause
                .Find(snapshot, QuotaKeys.ProducerByteRate)
                .Take(ListedMax)
                .Select(each => each.ToCause(snapshot)),
        ];
        causes.AddRange(
            Bottlenecks(
                produces,
                isExplained: causes.Exists(static cause =>
                    cause is { Code: ProblemCodes.SlowDisk or ProblemCodes.SlowNetwork, Severity: > Severity.Info }
                )
            )
        );
        causes.AddRange(BrokerCauses.Of(snapshot, [.. snapshot.Image.Brokers.Keys]));
        foreach (
            var topic in produces
                .Rejections.GroupBy(static each => each.Topic, static each => each.Rejection)
                .Take(ListedMax)
        )
            causes.AddRange(ProduceErrorCauses.Of(topic.Key, topic, causes));
        return causes;
    }

    /// <summary>Reports partition errors, merging those with the same cause and advice.</summary>
    private static IEnumerable<Cause> Errors(IEnumerable<PartitionAnalysis> unhealthy) =>
        from partition in unhealthy
        from cause in PartitionCauses.Of(partition)
        where cause.Severity == Severity.Error
        group (partition.Name, Cause: cause) by (cause.Code, cause.Advice, cause.Command, cause.Broker) into same
        let first = same.First().Cause
        select same.Count() == 1 || first.Broker is not null
            ? first
            : first with
            {
                Evidence =
                [
                    .. first.Evidence,
                    $"This also affects {List(same.Skip(1).Select(static each => each.Name))}.",
                ],
            };

    private static IEnumerable<Cause> Disks(ProduceAnalysis produces)
    {
        var waited = produces
            .Snapshot.Observations.Values.Select(static observation => observation.Produces.Batches.Mean)
            .Select(static mean => mean.Disk + mean.Followers)
            .DefaultIfEmpty()
            .Max();
        foreach (
            var (broker, observation) in produces.Snapshot.Observations.OrderByDescending(static each =>
                each.Value.MeanSync
            )
        )
        {
            if (observation.Disk.IsFull)
            {
                List<string> rejected =
                [
                    .. ProduceErrorCauses.Evidence(observation.Produces.Refusals, ErrorCode.KafkaStorageError),
                ];
                yield return DiskFull(
                    broker,
                    observation.Disk,
                    rejected.Count > 0 ? Severity.Error : Severity.Warning,
                    rejected
                );
            }
            else if (SlowDisk(produces.Snapshot, broker) is { } slow)
            {
                yield return waited >= observation.MeanSync / 2 || produces.Accepted.Count == 0
                    ? slow
                    : slow with
                    {
                        Severity = Severity.Info,
                        Evidence =
                        [
                            .. slow.Evidence,
                            "Produce latency is barely affected: other replicas form the majority, or the producers' acks setting requires no fsync.",
                        ],
                    };
            }
        }
    }

    private static IEnumerable<Cause> Network(ProduceAnalysis produces)
    {
        var slow = produces
            .Snapshot.Observations.Where(static observation =>
                observation.Value.Produces.Batches.Mean.Followers >= SlowThreshold / 2
            )
            .SelectMany(static observation =>
                observation
                    .Value.Links.Where(static link => link.IsUp && link.RoundTrip >= SlowThreshold)
                    .Select(link => (From: observation.Key, Link: link))
            )
            .OrderByDescending(static each => each.Link.RoundTrip)
            .ToList();
        if (slow.Count == 0)
            yield break;
        yield return new Cause(
            Severity.Warning,
            ProblemCodes.SlowNetwork,
            "The inter-broker network is slow, and each commit needs a round trip.",
            [
                .. slow.Take(ListedMax)
                    .Select(static each =>
                        $"The round trip from broker {each.From} to broker {each.Link.Broker} takes {Duration(each.Link.RoundTrip.GetValueOrDefault())}."
                    ),
            ],
            "Check for a saturated link or packet loss. Over long distances, keep more requests in flight, or place a majority of the replicas close together."
        );
    }

    /// <summary>Finds the bottleneck on each broker.</summary>
    /// <param name="produces">The produce observations.</param>
    /// <param name="isExplained">
    /// True if a slow disk or network was found, so queueing and slow followers are only symptoms.
    /// </param>
    private static IEnumerable<Cause> Bottlenecks(ProduceAnalysis produces, bool isExplained)
    {
        foreach (
            var (broker, observation) in produces.Snapshot.Observations.Where(static each =>
                each.Value.Produces.Batches.Count > 0
            )
        )
        {
            if (BottleneckOf(observation, broker, isExplained) is { } cause)
                yield return cause with
                {
                    Broker = broker,
                };
        }
    }

    private static Cause? BottleneckOf(BrokerObservation observation, int broker, bool isExplained)
    {
        var (mean, slowest) = (observation.Produces.Batches.Mean, observation.Produces.Batches.Slowest);
        var rate = BytesPerSecond(observation.Produces.Batches.Bytes / observation.Duration.TotalSeconds);
        if (observation.Busy >= CpuUsageThreshold)
        {
            return new Cause(
                Severity.Warning,
                "busy",
                $"Broker {broker} is CPU-bound.",
                [
                    $"CPU usage is {Percent(observation.Busy)}, while the broker receives {rate} in {BatchCount(observation.Produces.Batches.Count)}.",
                ],
                "Have producers send fewer and larger batches (linger.ms), add CPUs, or rebalance the leaders.",
                "raftlog cluster rebalance --dry-run"
            );
        }

        if (isExplained)
            return null;
        if (mean.Queue >= SlowThreshold)
        {
            return new Cause(
                Severity.Warning,
                "backlog",
                $"Batches queue on broker {broker} before they are appended.",
                [$"The mean queue time is {Duration(mean.Queue)}, at {rate}."],
                "Batches arrive faster than they are committed, leaders are changing, or transactions wait for their coordinator. Spread the load over more partitions and brokers."
            );
        }

        if (mean.Disk >= SlowThreshold)
        {
            return new Cause(
                Severity.Warning,
                "diskBusy",
                $"Batches queue for the disk of broker {broker}.",
                [
                    $"The mean disk wait is {Duration(mean.Disk)} at {rate}, and one fsync takes {Duration(observation.MeanSync.GetValueOrDefault())}.",
                ],
                "Each active partition needs its own fsync. Write to fewer partitions at a time, send larger batches (linger.ms), or add brokers."
            );
        }

        if (mean.Followers >= SlowThreshold)
        {
            return new Cause(
                Severity.Warning,
                "slowFollowers",
                $"Broker {broker} waits for its followers.",
                [$"The followers take {Duration(mean.Followers)} longer than the leader's disk, at {rate}."],
                "The followers' fsyncs and round trips are fast, so check their CPU usage and network bandwidth."
            );
        }

        return slowest.Total < Spike
            ? null
            : new Cause(
                Severity.Info,
                "spike",
                $"A batch took far longer than most on broker {broker}.",
                [
                    $"The batch spent {Duration(slowest.Queue)} in the queue, {Duration(slowest.Disk)} for the disk, and {Duration(slowest.Followers)} more for followers.",
                ],
                "Sample for longer to see whether the latency spike recurs.",
                "raftlog explain slow --for 30s"
            );
    }
}
