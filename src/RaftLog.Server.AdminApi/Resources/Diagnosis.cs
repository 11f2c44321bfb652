using RaftLog.Coordination.Metadata;
using RaftLog.Primitives;
using RaftLog.Server.AdminApi.FanOut;
using RaftLog.Server.AdminApi.Health;
using RaftLog.Server.AdminApi.Models;

namespace RaftLog.Server.AdminApi.Resources;

/// <summary>Applies <see cref="HealthRules"/> to the metadata and the brokers' reports.</summary>
internal static class Diagnosis
{
    internal static List<Finding> Of(
        MetadataImage image,
        NodeId controller,
        ILookup<PartitionCondition, PartitionSummary> partitions,
        List<BrokerStatusReport> reports,
        List<Gap> missing
    )
    {
        var brokers =
            from broker in image.Brokers
            let report = reports.Find(each => each.Traffic.Broker == broker.Key)
            select new BrokerEvidence(
                broker.Key,
                broker.Value.IsFenced,
                missing.Find(gap => gap.Broker == broker.Key)?.Reason,
                report?.Disk is { } disk ? [new(disk.Path, disk.TotalBytes, disk.FreeBytes, disk.IsFull)] : [],
                report?.Checks ?? [],
                report?.UnderMinInSync
            );
        var unhealthy = partitions[PartitionCondition.Leaderless]
            .Concat(partitions[PartitionCondition.UnderReplicated])
            .Select(static each => new PartitionEvidence(
                each.Topic.Name,
                each.Partition.Index,
                each.Condition,
                each.View.Replicas.Except(each.View.InSync)
            ));
        var findings = HealthRules.Evaluate(
            new(!controller.IsNone, [.. image.MetadataVoters], LaggingVoters: [], [.. brokers], unhealthy)
        );

        // Version 1 of the admin API reports both DiskNearlyFull and DiskLow with the code DiskLow.
        return findings.ConvertAll(static each =>
            each.Code == ProblemCodes.DiskNearlyFull ? each with { Code = ProblemCodes.DiskLow } : each
        );
    }
}
