using System.Collections.ObjectModel;
using RaftLog.Admin.Models;
using RaftLog.Configs;
using RaftLog.Coordination.Metadata;
using RaftLog.Primitives;

namespace RaftLog.Admin.Health;

/// <summary>
/// The health rules and thresholds of the admin API's overview and <c>raftlog cluster health</c>. <c>explain</c> adds
/// its evidence to the same findings.
/// </summary>
internal static class HealthRules
{
    /// <summary>
    /// A metadata replica counts as lagging if it was last caught up longer ago than this. Apache Kafka's quorum leader
    /// reports the last caught-up time however old that time is.
    /// </summary>
    internal static readonly TimeSpan VoterLagMax = TimeSpan.FromSeconds(10);

    /// <returns>
    /// The findings, root causes first: broker faults, then their effects on the controller and on partitions, then
    /// notices that have no effect yet.
    /// </returns>
    internal static List<Finding> Evaluate(HealthEvidence cluster) =>
        [
            .. cluster
                .Brokers.SelectMany(OfBroker)
                .Concat(OfQuorum(cluster))
                .Concat(OfPartitions(cluster))
                .Concat(OfDefaults(cluster.Brokers))
                .Concat(cluster.RackRisks.Select(OfRack))
                .GroupBy(static each => each.Code)
                .OrderBy(static same => ProblemKinds.RankOf(same.Key))
                .SelectMany(ProblemKinds.WithSummary),
        ];

    internal static ClusterHealth HealthOf(IReadOnlyList<Finding> findings) =>
        findings.Any(static each => each.Severity == Severity.Error) ? ClusterHealth.Critical
        : findings.Any(static each => each.Severity == Severity.Warning) ? ClusterHealth.Degraded
        : ClusterHealth.Healthy;

    /// <summary>
    /// Classifies a partition. As in Kafka, the replication factor excludes replicas that a reassignment is adding.
    /// </summary>
    internal static PartitionCondition ConditionOf(bool hasLeader, int isrSize, int replicationFactor) =>
        !hasLeader ? PartitionCondition.Leaderless
        : isrSize < replicationFactor ? PartitionCondition.UnderReplicated
        : PartitionCondition.Healthy;

    internal static Finding BrokerDown(int broker, string? adviceIfLost) =>
        new(
            Severity.Warning,
            ProblemCodes.BrokerDown,
            $"Broker {broker} is down or unreachable.",
            $"Start the broker. If it is running, check its log and the inter-broker network. {adviceIfLost}",
            broker
        );

    internal static Finding BrokerUnresponsive(int broker, string message) =>
        new(
            Severity.Warning,
            ProblemCodes.BrokerSilent,
            message,
            "The broker may be starting, hung, or out of CPU or memory, and may have problems that are not listed here. Check its host and, for RaftLog, "
                + "its /readyz?verbose. To test the connection: raftlog debug ping",
            broker
        );

    internal static Finding DiskFull(int broker, DiskEvidence disk) =>
        new(
            Severity.Error,
            ProblemCodes.DiskFull,
            $"The disk of broker {broker} is {(disk.LacksInodes ? "out of inodes" : "full")}, so the broker rejects produce requests.",
            $"Writes resume as soon as space is free. {DiskAdvice.For(disk)}",
            broker
        );

    internal static Finding UnreliableClock(int broker, string message) =>
        new(
            Severity.Warning,
            ProblemCodes.Clock,
            message,
            "Synchronize all hosts with NTP. Timestamps, retention, transaction timeouts and certificate validation depend on the clock.",
            broker
        );

    internal static Cause ToCause(this Finding finding, IReadOnlyList<string> evidence, string? command = null) =>
        new(finding.Severity, finding.Code, finding.Message, evidence, finding.Advice, command, finding.Broker);

    private static IEnumerable<Finding> OfQuorum(HealthEvidence cluster)
    {
        if (cluster.HeldFormatLevel is var (level, supported))
            yield return new(
                Severity.Info,
                ProblemCodes.FormatLevelHeld,
                $"The format level is held at {level}, and every broker supports level {supported}. A downgrade is still possible.",
                $"To finish the upgrade: raftlog cluster features upgrade {ClusterFeatures.FormatLevelFeature}",
                null
            );
        if (!cluster.HasController)
        {
            var voters = cluster.Voters.Count > 0 ? Phrases.Brokers(cluster.Voters) : "the metadata voters";
            var down = cluster
                .Voters.Except(cluster.Brokers.Where(static each => !each.IsDown).Select(static each => each.Id))
                .ToList();
            var needed = (cluster.Voters.Count / 2) + 1 - (cluster.Voters.Count - down.Count);
            yield return new(
                Severity.Error,
                ProblemCodes.NoController,
                "No controller is available: topics, users and brokers cannot be changed, and the metadata may be stale.",
                down.Count > 0 && needed > 0
                    ? $"The metadata quorum lacks {down.Count} of its {cluster.Voters.Count} voters. Start or reconnect {(needed < down.Count ? $"{needed} of " : "")}{Phrases.Brokers(down)}."
                    : $"An election may be in progress. If this persists, check that a majority of {voters} are running and can reach each other.",
                null
            );
        }

        foreach (
            var voter in cluster.LaggingVoters.Except(
                cluster.Brokers.Where(static each => each.IsDown).Select(static each => each.Id)
            )
        )
            yield return new(
                Severity.Warning,
                ProblemCodes.VoterBehind,
                $"Voter {voter} is lagging behind the metadata log.",
                "raftlog cluster raft",
                voter
            );
    }

    /// <summary>A partition follows its leader's defaults, so a leader change can delete records.</summary>
    private static IEnumerable<Finding> OfDefaults(IEnumerable<BrokerEvidence> brokers) =>
        from broker in brokers
        from config in broker.TopicDefaults ?? ReadOnlyDictionary<string, string>.Empty
        group (config.Value, broker.Id) by config.Key into values
        let variants = values.ToLookup(static each => each.Value, static each => each.Id)
        where variants.Count > 1
        orderby values.Key
        select new Finding(
            Severity.Warning,
            ProblemCodes.DefaultsDiffer,
            $"The default of {values.Key} differs: {string.Join("; ", variants.Select(static same => $"{same.Key} on {Phrases.Brokers(same)}"))}. A topic without its own value follows its leader's.",
            "Give all brokers the same topicDefaults, or override them for the whole cluster: raftlog cluster config set",
            null
        );

    private static Finding OfRack(RackRisk risk)
    {
        List<string> groups =
        [
            .. risk.IncludesMetadata ? (string[])["the metadata quorum"] : [],
            .. risk.Partitions.UserTopicsFirst(static each => each).Select(static each => $"{each}"),
        ];
        var message = $"The loss of rack {risk.Rack} would stop {Phrases.List(groups)}.";
        return (
            risk.IsAvoidable
                ? new Finding(
                    Severity.Warning,
                    ProblemCodes.RackMajority,
                    message,
                    "The balancer corrects this if it is enabled. Otherwise: raftlog cluster rebalance",
                    null
                )
                : new(
                    Severity.Info,
                    ProblemCodes.RackShortage,
                    message,
                    "To survive the loss of a rack, use at least three racks, an odd number of metadata voters and a replication factor of at least 2.",
                    null
                )
        ) with
        {
            Partitions = [.. risk.Partitions.Select(static each => $"{each}")],
        };
    }

    private static IEnumerable<Finding> OfBroker(BrokerEvidence broker)
    {
        var id = broker.Id;
        if (broker.IsInMaintenance)
            yield return new(
                Severity.Info,
                ProblemCodes.Maintenance,
                $"Broker {id} is in maintenance mode.",
                $"When the work is done: raftlog cluster maintenance disable {id}",
                id
            );
        if (broker.IsDown)
            yield return BrokerDown(id, broker.AdviceIfLost);
        else if (broker.RequestFailure is { } failure)
            yield return BrokerUnresponsive(id, failure);

        foreach (var finding in broker.Disks.Select(disk => OfDisk(id, disk)).OfType<Finding>())
            yield return finding;
        foreach (var finding in broker.Checks.Select(check => OfCheck(id, check)).OfType<Finding>())
            yield return finding;
        if (broker.UnderMinInSync is not { } names)
            yield break;
        yield return new(
            Severity.Error,
            ProblemCodes.UnderMinInSync,
            $"Broker {id} rejects produce requests with acks=all, because the ISR is smaller than min.insync.replicas: {names}.",
            "Fix the brokers of the other replicas. To list them, and see the risk of lowering min.insync.replicas: raftlog explain slow",
            id
        );
    }

    private static Finding? OfCheck(int id, BrokerCheck check) =>
        check switch
        {
            { IsPassed: true } => null,
            { Name: "storage" } => new(
                Severity.Warning,
                ProblemCodes.ReplicasUnsound,
                $"Broker {id} has unhealthy replicas; {check.Detail}.",
                "Check the broker's disk. Its log gives the next step for each replica.",
                id
            ),
            { Name: "diskLatency" } => new(
                Severity.Warning,
                ProblemCodes.SlowDisk,
                $"The disk of broker {id} is slow or hung: {check.Detail}.",
                "Check the volume for faults, and for limits on its throughput or IOPS. The broker recovers without a restart.",
                id
            ),
            { Name: "certificates" } => new(
                Severity.Error,
                ProblemCodes.Certificate,
                $"New TLS connections to broker {id} fail: {check.Detail}.",
                "Install a renewed certificate in the files of that section. The broker reloads them without a restart.",
                id
            ),
            { Name: "keytabs" } => new(
                Severity.Error,
                ProblemCodes.Keytab,
                $"Kerberos authentication fails on broker {id}: {check.Detail}.",
                "Restore the keytab, whose keys 'klist -k' lists, or make the cache's folder writable. The broker needs no restart.",
                id
            ),
            { Name: "seeds" } => new(
                Severity.Warning,
                ProblemCodes.SeedInOtherCluster,
                $"On broker {id}, {check.Detail}. A broker that first ran without its seeds has formed its own cluster.",
                "Keep the data of one cluster, and start the other seeds with empty data directories. If an address is wrong, correct cluster.seeds.",
                id
            ),
            { Name: "metadata" } => new(
                Severity.Warning,
                ProblemCodes.MetadataUnsound,
                $"Broker {id} cannot use its metadata replica: {check.Detail}.",
                "Check the broker's disk and log.",
                id
            ),
            { Name: "tiering" } => new(
                Severity.Warning,
                ProblemCodes.TieringFails,
                $"Tiered storage fails on broker {id}: {check.Detail}",
                "Records stay on disk until they are uploaded, so watch the free disk space.",
                id
            ),
            { Name: "mirrors" } => new(
                Severity.Warning,
                ProblemCodes.MirrorFails,
                $"Broker {id} reports errors of a mirror: {check.Detail}.",
                "raftlog mirror status",
                id
            ),
            { Name: "shareGroups" } => new(
                Severity.Warning,
                ProblemCodes.ShareGroupLimit,
                $"On broker {id}, {check.Detail}. At the limit, new groups cannot read the partition.",
                $"Delete unused groups, or set {GroupConfigs.ShareExpiryMs}. To list them: raftlog queue list --unused-for 7d",
                id
            ),
            { Name: "clock" } => UnreliableClock(id, $"Broker {id} reports an unreliable clock: {check.Detail}."),
            _ => null,
        };

    private static Finding? OfDisk(int broker, DiskEvidence disk) =>
        disk switch
        {
            { IsOffline: true } => new(
                Severity.Error,
                ProblemCodes.DiskOffline,
                $"Log directory {disk.Path} of broker {broker} is offline.",
                "Check the broker's log.",
                broker
            ),
            { IsFull: true } => DiskFull(broker, disk),
            { FreePercent: < FreeSpaceRule.FillingPercent and var percent } => new(
                Severity.Warning,
                percent < FreeSpaceRule.NearlyFullPercent ? ProblemCodes.DiskNearlyFull : ProblemCodes.DiskLow,
                disk.LacksInodes
                    ? $"The disk of broker {broker} has {percent} % of its inodes left ({disk.FreeInodes} of {disk.TotalInodes})."
                    : $"The disk of broker {broker} has {percent} % left ({DisplayFormat.Bytes(disk.FreeBytes ?? 0)} of {DisplayFormat.Bytes(disk.TotalBytes ?? 0)}).",
                DiskAdvice.For(disk),
                broker
            ),
            _ => null,
        };

    private static IEnumerable<Finding> OfPartitions(HealthEvidence cluster)
    {
        var unhealthy = cluster
            .Partitions.Where(static each => each.Condition != PartitionCondition.Healthy)
            .UserTopicsFirst(static each => each.Name);
        foreach (var same in unhealthy.GroupBy(static each => each.Condition))
        {
            var (total, names) = (
                DisplayFormat.Count(same.Count(), "partition has", "partitions have"),
                Phrases.List(same.Select(static each => $"{each.Name}"))
            );
            var brokers = same.SelectMany(static each => each.OutOfSync).Distinct().ToList();
            var down = brokers.FindAll(id => cluster.Brokers.Any(broker => broker.Id == id && broker.IsDown));
            var internals = same.Count(static each => TopicNames.IsInternal(each.Topic));
            var count =
                internals == 0 ? total
                : internals == same.Count()
                    ? DisplayFormat.Count(internals, "internal partition has", "internal partitions have")
                : $"{DisplayFormat.Count(same.Count() - internals, "partition")} and {DisplayFormat.Count(internals, "internal partition")} have";

            // Without a controller, the CLI cannot distinguish RaftLog from Apache Kafka.
            var explain =
                $"To find the cause (RaftLog only): raftlog explain partition {Phrases.ShellArgument(same.First().Topic)}-{same.First().Index}";
            yield return same.Key == PartitionCondition.Leaderless
                ? new(
                    Severity.Error,
                    ProblemCodes.Leaderless,
                    $"{count} no leader, and cannot be written or read: {names}.",
                    down.Count > 0
                        ? $"Start or reconnect {Phrases.Brokers(down)}. {explain}"
                        : $"An election may be in progress. If this persists, check the replicas' brokers, which 'topic describe' lists. {explain}",
                    null,
                    $"{count} no leader"
                )
                : new(
                    Severity.Warning,
                    ProblemCodes.UnderReplicated,
                    $"{count} a replica that is not in sync (under-replicated): {names}.",
                    $"Check {Phrases.Brokers(brokers)}. Do not stop another broker until the replicas rejoin the ISR; 'cluster health --wait' waits for that. {explain}",
                    brokers is [var only] ? only : null,
                    $"{count} a replica that is not in sync"
                );
        }
    }
}
