using RaftLog.Coordination.Metadata;
using RaftLog.Primitives;
using RaftLog.Server.AdminApi.Asking;
using RaftLog.Server.AdminApi.Explaining;
using RaftLog.Server.AdminApi.Shapes;
using RaftLog.Server.Hosting;

namespace RaftLog.Server.AdminApi.Resources;

/// <summary>Describes a cluster's health problems and suggests fixes.</summary>
internal static class Diagnosis
{
    private const int FreePercentMin = 15;

    /// <returns>Errors first, and within each severity causes before their effects.</returns>
    internal static List<Finding> Of(
        MetadataImage image, NodeId controller, ILookup<PartitionCondition, PartitionSummary> partitions, IEnumerable<BrokerStatusReport> vitals, IEnumerable<Gap> missing) =>
        [.. OfCluster(image, controller, missing).Concat(vitals.SelectMany(OfBroker)).Concat(OfPartitions(partitions)).OrderByDescending(static each => each.Severity)];

    private static IEnumerable<Finding> OfCluster(MetadataImage image, NodeId controller, IEnumerable<Gap> missing)
    {
        if (controller.IsNone)
        {
            yield return new Finding(
                Severity.Error, "noController", "There is no controller, so topics, users and brokers cannot change, and what is said of them here may be old.",
                $"An election takes a moment. If this lasts, see that most of brokers {string.Join(", ", image.MetadataVoters)} run and reach each other.", null);
        }

        foreach (var id in image.Brokers.Values.Where(static broker => broker.IsFenced).Select(static broker => broker.Id.Value))
            yield return new Finding(Severity.Warning, "brokerDown", DiagnosticMessages.Down(id), DiagnosticMessages.ForDown(id), id);

        foreach (var gap in missing.Where(gap => gap.Broker is { } id && !image.Brokers[id].IsFenced))
            yield return new Finding(Severity.Warning, "brokerSilent", gap.Reason, $"Its own figures and problems are not shown. {DiagnosticMessages.ForSilence}", gap.Broker);
    }

    private static IEnumerable<Finding> OfBroker(BrokerStatusReport vitals)
    {
        var id = vitals.Traffic.Broker;
        if (vitals.Disk.IsFull)
            yield return new Finding(Severity.Error, "diskFull", DiagnosticMessages.FullDisk(id), DiagnosticMessages.ForFullDisk, id);
        else if (vitals.Disk is { TotalBytes: > 0 and var total, FreeBytes: { } free } && (int)(100.0 * free / total) is < FreePercentMin and var percent)
            yield return new Finding(Severity.Warning, "diskLow", $"The disk of broker {id} has {percent} % left.", DiagnosticMessages.ForLowDisk, id);

        foreach (var (name, _, detail) in vitals.Checks.Where(static check => !check.IsPassed))
        {
            if (name == "storage") yield return new Finding(Severity.Warning, "replicasUnsound", $"Broker {id} has replicas that are not sound; {detail}.", "Check its disk. Its log says what each replica needs.", id);
            if (name == "metadata") yield return new Finding(Severity.Warning, "metadataUnsound", $"Broker {id} cannot use its copy of the metadata: {detail}.", "Check its disk and its log.", id);
            if (name == "clock") yield return new Finding(Severity.Warning, "clock", $"Broker {id} doubts the clock: {detail}.", DiagnosticMessages.ForClock, id);
        }

        if (vitals.UnderMinInSync is { } names)
        {
            yield return new Finding(
                Severity.Error, "underMinInSync", $"Broker {id} refuses produces with acks=all, because fewer replicas are in sync than min.insync.replicas: {names}.",
                "Bring back the brokers of the other replicas. To see which, and what it would risk to lower the config until then: raftlog explain slow", id);
        }
    }

    private static IEnumerable<Finding> OfPartitions(ILookup<PartitionCondition, PartitionSummary> partitions)
    {
        if (NamesOf(partitions[PartitionCondition.Leaderless]) is [_, ..] leaderless)
        {
            yield return new Finding(
                Severity.Error, "leaderless", $"{Have(leaderless.Count)} no leader, and cannot be written or read: {ReplicaHealthSnapshot.Some(leaderless)}.",
                $"An election takes a moment, and a majority of the replicas. If this lasts, bring back their brokers. {ToExplain(partitions[PartitionCondition.Leaderless])}", null);
        }

        if (NamesOf(partitions[PartitionCondition.UnderReplicated]) is [_, ..] behind)
        {
            var brokers = partitions[PartitionCondition.UnderReplicated].SelectMany(static each => each.View.Replicas.Where(broker => !each.IsInSync(broker))).Distinct().ToList();
            yield return new Finding(
                Severity.Warning, "underReplicated", $"{Have(behind.Count)} a replica that is not in sync: {ReplicaHealthSnapshot.Some(behind)}.",
                $"Look at {Phrases.Brokers(brokers)}, and restart no other until these replicas have caught up. {ToExplain(partitions[PartitionCondition.UnderReplicated])}",
                brokers.Count == 1 ? brokers[0] : null);
        }
    }

    /// <summary>Suggests the explain command for the first partition in the message.</summary>
    private static string ToExplain(IEnumerable<PartitionSummary> partitions)
    {
        var first = partitions.OrderBy(static each => each.ToString(), StringComparer.Ordinal).First();
        return $"To see why: {DiagnosticMessages.Explain(first.Topic.Name, first.Partition.Index)}";
    }

    private static List<string> NamesOf(IEnumerable<PartitionSummary> partitions) => [.. partitions.Select(static each => each.ToString())];

    private static string Have(int partitions) => partitions == 1 ? "1 partition has" : $"{partitions} partitions have";
}
