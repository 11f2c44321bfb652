using RaftLog.Admin.Models;

namespace RaftLog.Server.AdminApi.Explain;

/// <summary>
/// Finds the reasons that a partition is not uploaded, cannot be read from the object store, or is not restored.
/// </summary>
internal static class TieringCauses
{
    /// <summary>Returns the cause for a restored partition that has never had a leader, or null.</summary>
    internal static Cause? OfRestore(PartitionAnalysis partition) =>
        partition is { Leader: null, Image.State.IsReported: false, Snapshot.Image.Backup: { } backup }
        && backup.PlanOf(partition.Topic.Id, partition.Image.Index) is not null
            ? new Cause(
                Severity.Error,
                "restoring",
                $"{partition.Name} is being restored from a backup.",
                [],
                "Wait until a majority of its replicas have been downloaded. If that fails, the brokers log the cause in lines that begin with 'Restore of'."
            )
            : null;

    internal static IEnumerable<Cause> Of(PartitionAnalysis partition) =>
        OfLeader(partition).Concat(OfFollowers(partition));

    private static IEnumerable<Cause> OfFollowers(PartitionAnalysis partition) =>
        from broker in partition.Members
        let problem = partition.ReplicaOn(broker)?.Figures?.Tiering?.Problem
        where broker != partition.Leader && problem is not null
        select new Cause(
            Severity.Warning,
            "tieringFails",
            $"Tiered storage of {partition.Name} fails on broker {broker}: {problem}",
            [],
            "Give all brokers the same tiering settings, and copy any objects from the wrong store to the right store.",
            Broker: broker
        );

    private static IEnumerable<Cause> OfLeader(PartitionAnalysis partition)
    {
        if (
            partition.LeaderReplica?.Figures is not { Tiering: { } tiering } figures
            || tiering is { Problem: null, IsOverdue: false }
        )
            yield break;

        var tieredEnd = Math.Max(figures.Start, tiering.TieredEndOffset?.Value ?? 0);
        List<string> evidence = [];
        if (tiering.UploadLagMs is > 0 and { } lagMs)
            evidence.Add(
                $"The backup is {DisplayFormat.Duration(TimeSpan.FromMilliseconds(lagMs))} behind. Uploads have reached offset {tieredEnd} of {figures.HighWatermark}."
            );
        if (tiering.Problem is { } problem)
        {
            if (tiering.LocalStartOffset.Value > figures.Start)
                evidence.Add(
                    $"Offsets below {tiering.LocalStartOffset.Value} are only in the object store, so their consumers may be waiting."
                );
            yield return new Cause(
                Severity.Warning,
                "tieringFails",
                $"Tiered storage of {partition.Name} fails: {problem}",
                evidence,
                "Records stay on disk until they are uploaded, so watch the free disk space. Uploads and reads resume automatically."
                    + " If an object is lost, check tiering.url, and put the object back. Only if no copy exists, skip its offsets with 'raftlog topic skip-lost'.",
                Broker: partition.Leader
            );
        }
        else if (tieredEnd >= figures.Stable && figures.Stable < figures.HighWatermark)
        {
            yield return new Cause(
                Severity.Warning,
                "uploadBehind",
                $"Uploads of {partition.Name} wait for the transaction that is open at offset {figures.Stable}.",
                evidence,
                "End the transaction, or wait for its timeout.",
                "raftlog txn list"
            );
        }
        else
        {
            yield return new Cause(
                Severity.Warning,
                "uploadBehind",
                $"Uploads of {partition.Name} are slower than tiering.uploadInterval allows.",
                evidence,
                "Check the network to the object store, or raise tiering.concurrentUploads.",
                Broker: partition.Leader
            );
        }
    }
}
