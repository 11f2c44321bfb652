using RaftLog.Admin.Health;
using RaftLog.Admin.Models;
using RaftLog.Coordination.Metadata;

namespace RaftLog.Server.AdminApi.Status;

/// <summary>Applies <see cref="HealthRules"/> to a <see cref="LiveClusterState"/>.</summary>
internal static class Diagnosis
{
    internal static List<Finding> Of(
        LiveClusterState cluster,
        List<PartitionSummary> partitions,
        IEnumerable<int>? laggingVoters = null
    )
    {
        var findings = HealthRules.Evaluate(
            new(
                cluster.Controller is not null,
                [.. cluster.Image.MetadataVoters],
                laggingVoters ?? [],
                BrokersOf(cluster, partitions),
                UnhealthyOf(partitions)
            )
            {
                RackRisks = RackRisk.Find(cluster.Image),
                HeldFormatLevel = HeldFormatLevel.Of(cluster.Image),
            }
        );

        // Version 1 of the admin API reports both DiskNearlyFull and DiskLow with the code DiskLow.
        return findings.ConvertAll(static each =>
            each.Code == ProblemCodes.DiskNearlyFull ? each with { Code = ProblemCodes.DiskLow } : each
        );
    }

    internal static IEnumerable<PartitionEvidence> UnhealthyOf(List<PartitionSummary> partitions) =>
        partitions
            .Where(static each => each.Condition != PartitionCondition.Healthy)
            .Select(static each => new PartitionEvidence(
                each.Topic.Name,
                each.Partition.Index,
                each.Condition,
                each.View.Replicas.Except(each.View.InSync)
            ));

    /// <summary>Collects each broker's evidence. <paramref name="partitions"/> must cover all topics.</summary>
    internal static List<BrokerEvidence> BrokersOf(LiveClusterState cluster, List<PartitionSummary> partitions)
    {
        var running = cluster.Image.Brokers.Keys.Count(id => !cluster.IsDown(id));
        return [.. cluster.Image.Brokers.Keys.Select(EvidenceOf)];

        BrokerEvidence EvidenceOf(int id)
        {
            var report = cluster.ReportOf(id)?.Vitals;
            var hosted = partitions
                .Where(each => each.View.Replicas.Contains(id))
                .Select(static each => (each.Partition.Assignment.CopyCount(), each.Leader is not null));
            return new(
                id,
                cluster.IsDown(id),
                cluster.Missing.Find(gap => gap.Broker == id)?.Reason,
                report?.Disk is { } disk ? [DiskEvidence.Of(disk)] : [],
                report?.Checks ?? [],
                report?.UnderMinInSync,
                cluster.IsDown(id) ? LostBrokerAdvice.For(id, cluster.Controller is not null, running, hosted) : null,
                cluster.Image.BrokerInMaintenance().Value == id,
                report?.HasJustStarted == true,
                report?.TopicDefaults
            );
        }
    }
}
