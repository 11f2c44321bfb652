using RaftLog.Admin.Health;
using RaftLog.Admin.Models;
using RaftLog.Coordination.Metadata;
using RaftLog.Server.Cluster;
using RaftLog.Server.Cluster.Controller;
using RaftLog.Server.Security.Tls;
using static RaftLog.Admin.Text.DisplayFormat;
using static RaftLog.Admin.Text.Phrases;

namespace RaftLog.Server.AdminApi.Explain;

/// <summary>
/// Detects broker-level problems for all kinds of explanation. Measurements go in the evidence and never in the
/// message, so that duplicate reports of one fault can be merged.
/// </summary>
internal static class BrokerCauses
{
    /// <summary>
    /// The threshold for reporting an fsync, round trip or wait as slow. An fsync on a spinning disk takes half of
    /// this.
    /// </summary>
    internal static readonly TimeSpan SlowThreshold = TimeSpan.FromMilliseconds(25);

    private const int SyncsMin = 3;

    /// <summary>Finds problems on and between the given brokers, excluding disk problems.</summary>
    internal static IEnumerable<Cause> Of(DiagnosticSnapshot snapshot, IReadOnlyCollection<int> brokers) =>
        [
            .. brokers.SelectMany(broker => Certificates(snapshot, broker)),
            .. brokers.Select(broker => Unreachable(snapshot, broker)).OfType<Cause>(),
            .. brokers.SelectMany(broker => BrokenLinks(snapshot, broker, brokers)),
            .. brokers.SelectMany(broker => Clock(snapshot, broker)),
        ];

    internal static Cause DiskFull(int broker, DiskUse disk, Severity severity, IEnumerable<string> more)
    {
        var facts = DiskEvidence.Of(disk);
        List<string> evidence = [];
        if (facts.LacksInodes)
            evidence.Add(
                $"{disk.FreeInodes} of {disk.TotalInodes} inodes are free at {disk.Path}. A segment takes four."
            );
        else if (disk is { FreeBytes: { } free, TotalBytes: { } total })
            evidence.Add(
                $"{Bytes(free)} of {Bytes(total)} are free at {disk.Path}, and produce requests are rejected below {Bytes(disk.ReserveBytes)} (storage.minFreeDisk). Replicas use {Bytes(disk.LogBytes)}."
            );
        if (disk.Largest.Count > 0)
            evidence.Add(
                $"Largest replicas: {List(disk.Largest.Take(3).Select(static size => $"{size.Topic}-{size.Partition} ({Bytes(size.Bytes)})"))}."
            );
        return HealthRules
            .DiskFull(broker, facts)
            .ToCause([.. evidence, .. DiskAdvice.ForLesserHolders(facts), .. more], "raftlog topic list") with
        {
            Severity = severity,
        };
    }

    /// <summary>Reports a slow disk. Returns null if the disk is fast or was idle.</summary>
    /// <param name="snapshot">The collected observations.</param>
    /// <param name="broker">The broker whose disk to check.</param>
    /// <param name="isStalled">True if a replica waited for this disk throughout the observation window.</param>
    internal static Cause? SlowDisk(DiagnosticSnapshot snapshot, int broker, bool isStalled = false)
    {
        if (!snapshot.Observations.TryGetValue(broker, out var observation))
            return null;

        // Any disk has an occasional slow fsync, so use a higher threshold when there are few samples.
        var isSlow = observation.MeanSync >= (observation.Syncs.Count >= SyncsMin ? SlowThreshold : SlowThreshold * 10);
        if (!isSlow && !isStalled)
            return null;
        List<string> evidence = isStalled
            ? [$"Records waited for the disk for the entire {Duration(snapshot.Duration)}."]
            : [];
        if (observation.MeanSync is { } mean)
            evidence.Add($"Mean fsync latency is {Duration(mean)} over {Count(observation.Syncs.Count, "fsync")}.");
        var others = snapshot
            .Observations.Where(other => other.Key != broker && other.Value.MeanSync is not null)
            .ToList();
        if (others.Count > 0)
            evidence.Add(
                $"For comparison, an fsync takes {List(others.Select(static other => $"{Duration(other.Value.MeanSync.GetValueOrDefault())} on broker {other.Key}"))}."
            );
        return new Cause(
            Severity.Warning,
            ProblemCodes.SlowDisk,
            $"The disk of broker {broker} is slow.",
            evidence,
            $"Check the device that holds {observation.Disk.Path} for competing I/O, an exhausted IOPS limit, or hardware failure.",
            "iostat -x 1",
            broker
        );
    }

    private static Cause? Unreachable(DiagnosticSnapshot snapshot, int broker)
    {
        if (snapshot.Observations.ContainsKey(broker) || snapshot.Unsampled.Contains(broker))
            return null;
        var links = snapshot.LinksTo(broker).ToList();
        List<string> evidence =
        [
            .. links
                .Where(static each => !each.Link.IsUp)
                .GroupBy(static each => each.Link.Failure, static each => each.From)
                .Select(static same =>
                    WithPeriod(
                        $"{Capitalize(Brokers(same))} cannot reach it{(same.Key is null ? "" : $": {same.Key}")}"
                    )
                ),
        ];
        if (snapshot.IsFenced(broker))
            evidence.Add("The controller has fenced the broker, because it receives no heartbeats from it.");
        if (links.Exists(static each => each.Link.IsCertificateRefused))
            return CertificateRejected(broker, evidence);
        if (broker != snapshot.Self && !links.Exists(static each => each.Link.IsUp))
            return HealthRules
                .BrokerDown(broker, AdviceIfLost(snapshot, broker))
                .ToCause(evidence, "raftlog cluster nodes");

        return HealthRules
            .BrokerUnresponsive(broker, $"Broker {broker} is running but did not respond.")
            .ToCause([
                .. snapshot.Missing.Where(gap => gap.Broker == broker).Select(static gap => WithPeriod(gap.Reason)),
                .. evidence,
            ]);
    }

    /// <summary>
    /// Finds broken links between brokers that both responded. Both directions fail together and are reported once.
    /// </summary>
    private static IEnumerable<Cause> BrokenLinks(
        DiagnosticSnapshot snapshot,
        int broker,
        IReadOnlyCollection<int> brokers
    )
    {
        if (!snapshot.Observations.ContainsKey(broker))
            yield break;
        foreach (
            var (from, link) in snapshot.LinksTo(broker).Where(each => !each.Link.IsUp && brokers.Contains(each.From))
        )
        {
            string[] evidence = link.Failure is { } failure
                ? [WithPeriod($"Broker {from} cannot reach broker {broker}: {failure}")]
                : [];
            yield return link.IsCertificateRefused
                ? CertificateRejected(broker, evidence)
                : new Cause(
                    Severity.Warning,
                    "linkDown",
                    $"{Capitalize(Brokers([from, broker]))} are running but cannot reach each other.",
                    evidence,
                    "Check the network and firewalls between the two brokers, and the addresses in cluster.listener."
                );
        }
    }

    private static string AdviceIfLost(DiagnosticSnapshot snapshot, int broker)
    {
        var image = snapshot.Image;
        var running = image.Brokers.Keys.Where(snapshot.IsReachable).ToHashSet();
        var hosted =
            from topic in image.TopicsById.Values
            from partition in topic.Partitions
            where partition.Replicas.Any(replica => replica.Value == broker)
            let votes = partition.State.Voters.Count(voter => running.Contains(voter.Node.Value))
            select (partition.Assignment.CopyCount(), votes >= Leadership.VotesNeeded(partition));
        var hasQuorum = image.MetadataVoters.Count(running.Contains) > image.MetadataVoters.Count / 2;
        return LostBrokerAdvice.For(broker, hasQuorum, running.Count, hosted);
    }

    private static Cause CertificateRejected(int broker, IReadOnlyList<string> evidence) =>
        new(
            Severity.Warning,
            ProblemCodes.Certificate,
            $"Broker {broker} is disconnected from its peers, because a TLS certificate was rejected.",
            evidence,
            $"Install a valid certificate from the cluster's CA in the files configured under {PeerTls.Section}, and check the clocks. No restart is needed.",
            Broker: broker
        );

    private static IEnumerable<Cause> Certificates(DiagnosticSnapshot snapshot, int broker)
    {
        if (!snapshot.Observations.TryGetValue(broker, out var observation))
            yield break;
        foreach (var (section, end) in observation.Certificates.Where(each => each.At <= observation.Clock))
        {
            var audience = section == PeerTls.Section ? "other brokers" : "clients";
            yield return new Cause(
                Severity.Error,
                ProblemCodes.Certificate,
                $"The certificate of broker {broker} for {audience} has expired: new TLS connections fail.",
                [
                    $"The certificate in {section} expired at {Time(end)}, and the broker's clock shows {Time(observation.Clock)}.",
                ],
                $"Install a renewed certificate in the files configured under {section}. No restart is needed.",
                Broker: broker
            );
        }
    }

    private static IEnumerable<Cause> Clock(DiagnosticSnapshot snapshot, int broker)
    {
        if (!snapshot.Observations.TryGetValue(broker, out var observation))
            yield break;
        var (medianBroker, reference) = snapshot
            .Observations.OrderBy(static each => each.Value.Clock)
            .ElementAt((snapshot.Observations.Count - 1) / 2);
        var ahead = observation.Clock - reference.Clock;
        if (ahead.Duration() > BrokerClocks.SkewMax)
        {
            yield return HealthRules
                .UnreliableClock(
                    broker,
                    $"The clock of broker {broker} is {(ahead > TimeSpan.Zero ? "ahead of" : "behind")} that of broker {medianBroker}."
                )
                .ToCause([$"The clock shows {Time(observation.Clock)}, which is off by {Duration(ahead.Duration())}."]);
        }
        else if (!observation.IsClockSteady)
        {
            yield return HealthRules
                .UnreliableClock(broker, $"The clock of broker {broker} has jumped, or its host was suspended.")
                .ToCause([
                    "Time-based retention is paused until the clock has been stable for 10 minutes, or for a day after a forward jump of more than a day.",
                ]);
        }
    }
}
