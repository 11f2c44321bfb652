using RaftLog.Coordination.Metadata;
using RaftLog.Protocol;
using RaftLog.Server.AdminApi.Health;
using RaftLog.Server.AdminApi.Shapes;
using RaftLog.Server.AdminApi.Watching;
using static RaftLog.Server.AdminApi.Explaining.BrokerCauses;
using static RaftLog.Server.AdminApi.Explaining.Phrases;
using static RaftLog.Server.DisplayFormat;

namespace RaftLog.Server.AdminApi.Explaining;

/// <summary>Finds the causes of slow produces.</summary>
internal static class ProduceCauses
{
    private const double BusyMin = 0.85;

    /// <summary>A single batch with this latency is reported regardless of the mean.</summary>
    private static readonly TimeSpan Spike = TimeSpan.FromMilliseconds(500);

    /// <param name="produces">The cluster-wide produce observations.</param>
    /// <param name="troubled">The partitions from the follow-up observation.</param>
    internal static List<Cause> Of(ProduceAnalysis produces, IEnumerable<PartitionAnalysis> troubled)
    {
        var snapshot = produces.Snapshot;
        List<Cause> causes =
        [
            .. Errors(troubled).Take(NamedMax),
            .. Disks(produces),
            .. Network(produces),
            .. QuotaCause.Find(snapshot, QuotaKeys.ProducerByteRate).Take(NamedMax).Select(each => each.Tell(snapshot)),
        ];
        causes.AddRange(Waits(produces, isExplained: causes.Exists(static cause => cause is { Code: ProblemCodes.SlowDisk or ProblemCodes.SlowNetwork, Severity: > Severity.Info })));
        causes.AddRange(BrokerCauses.Of(snapshot, [.. snapshot.Image.Brokers.Keys]));
        foreach (var topic in produces.Refusals.GroupBy(static each => each.Topic, static each => each.Refusal).Take(NamedMax)) causes.AddRange(ProduceErrorCauses.Of(topic.Key, topic, causes));
        return causes;
    }

    /// <summary>Reports partition errors, merging those with the same cause and advice.</summary>
    private static IEnumerable<Cause> Errors(IEnumerable<PartitionAnalysis> troubled) =>
        from partition in troubled
        from cause in PartitionCauses.Of(partition)
        where cause.Severity == Severity.Error
        group (partition.Name, Cause: cause) by (cause.Code, cause.Advice, cause.Command, cause.Broker) into same
        let first = same.First().Cause
        select same.Count() == 1 || first.Broker is not null ? first : first with { Evidence = [.. first.Evidence, $"This also affects {List(same.Skip(1).Select(static each => each.Name))}."] };

    private static IEnumerable<Cause> Disks(ProduceAnalysis produces)
    {
        var waited = produces.Snapshot.Watches.Values.Select(static watch => watch.Produces.Batches.Mean).Select(static mean => mean.Disk + mean.Followers).DefaultIfEmpty().Max();
        foreach (var (broker, watch) in produces.Snapshot.Watches.OrderByDescending(static each => each.Value.MeanSync))
        {
            if (watch.Disk.IsFull)
            {
                List<string> refused = [.. ProduceErrorCauses.Evidence(watch.Produces.Refusals, ErrorCode.KafkaStorageError)];
                yield return DiskFull(broker, watch.Disk, refused.Count > 0 ? Severity.Error : Severity.Warning, refused);
            }
            else if (SlowDisk(produces.Snapshot, broker) is { } slow)
            {
                yield return waited >= watch.MeanSync / 2 || produces.Taken.Count == 0
                    ? slow
                    : slow with { Severity = Severity.Info, Evidence = [.. slow.Evidence, "Produce latency is barely affected: other replicas form the majority, or the producers' acks setting requires no fsync."] };
            }
        }
    }

    private static IEnumerable<Cause> Network(ProduceAnalysis produces)
    {
        var slow = produces.Snapshot.Watches
            .Where(static watch => watch.Value.Produces.Batches.Mean.Followers >= Long / 2)
            .SelectMany(static watch => watch.Value.Links.Where(static link => link.IsUp && link.RoundTrip >= Long).Select(link => (From: watch.Key, Link: link)))
            .OrderByDescending(static each => each.Link.RoundTrip)
            .ToList();
        if (slow.Count == 0) yield break;
        yield return new Cause(
            Severity.Warning, ProblemCodes.SlowNetwork, "The inter-broker network is slow, and each commit needs a round trip.",
            [.. slow.Take(NamedMax).Select(static each => $"The round trip from broker {each.From} to broker {each.Link.Broker} takes {Duration(each.Link.RoundTrip.GetValueOrDefault())}.")],
            "Check for a saturated link or packet loss. Over long distances, keep more requests in flight, or place a majority of the replicas close together.");
    }

    /// <summary>Finds the bottleneck on each broker.</summary>
    /// <param name="produces">The produce observations.</param>
    /// <param name="isExplained">True if a slow disk or network was found, so queueing and slow followers are only symptoms.</param>
    private static IEnumerable<Cause> Waits(ProduceAnalysis produces, bool isExplained)
    {
        foreach (var (broker, watch) in produces.Snapshot.Watches.Where(static each => each.Value.Produces.Batches.Count > 0))
        {
            if (Wait(watch, broker, isExplained) is { } cause) yield return cause with { Broker = broker };
        }
    }

    private static Cause? Wait(BrokerObservation watch, int broker, bool isExplained)
    {
        var (mean, slowest) = (watch.Produces.Batches.Mean, watch.Produces.Batches.Slowest);
        var rate = BytesPerSecond(watch.Produces.Batches.Bytes / watch.Duration.TotalSeconds);
        if (watch.Busy >= BusyMin)
        {
            return new Cause(
                Severity.Warning, "busy", $"Broker {broker} is CPU-bound.", [$"CPU usage is {Percent(watch.Busy)}, while the broker receives {rate} in {BatchCount(watch.Produces.Batches.Count)}."],
                "Have producers send fewer and larger batches (linger.ms), add CPUs, or rebalance the leaders.", "raftlog cluster rebalance --dry-run");
        }

        if (isExplained) return null;
        if (mean.Queue >= Long)
        {
            return new Cause(
                Severity.Warning, "backlog", $"Batches queue on broker {broker} before they are appended.", [$"The mean queue time is {Duration(mean.Queue)}, at {rate}."],
                "Batches arrive faster than they are committed, leaders are changing, or transactions wait for their coordinator. Spread the load over more partitions and brokers.");
        }

        if (mean.Disk >= Long)
        {
            return new Cause(
                Severity.Warning, "diskBusy", $"Batches queue for the disk of broker {broker}.",
                [$"The mean disk wait is {Duration(mean.Disk)} at {rate}, and one fsync takes {Duration(watch.MeanSync.GetValueOrDefault())}."],
                "Each active partition needs its own fsync. Write to fewer partitions at a time, send larger batches (linger.ms), or add brokers.");
        }

        if (mean.Followers >= Long)
        {
            return new Cause(
                Severity.Warning, "slowFollowers", $"Broker {broker} waits for its followers.", [$"The followers take {Duration(mean.Followers)} longer than the leader's disk, at {rate}."],
                "The followers' fsyncs and round trips are fast, so check their CPU usage and network bandwidth.");
        }

        return slowest.Total < Spike ? null : new Cause(
            Severity.Info, "spike", $"A batch took far longer than most on broker {broker}.",
            [$"The batch spent {Duration(slowest.Queue)} in the queue, {Duration(slowest.Disk)} for the disk, and {Duration(slowest.Followers)} more for followers."],
            "Sample for longer to see whether the latency spike recurs.", "raftlog explain slow --for 30s");
    }
}
