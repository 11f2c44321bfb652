using RaftLog.Server.AdminApi;

namespace RaftLog.Cli.Clusters;

/// <summary>The problems found in a <see cref="ClusterStateSnapshot"/> of a RaftLog or Apache Kafka cluster.</summary>
/// <param name="Findings">The problems, most severe first.</param>
internal sealed record Diagnosis(IReadOnlyList<Finding> Findings)
{
    private const int NamesMax = 5;
    private const int FreePercentMin = 5;

    internal Diagnosis(ClusterStateSnapshot survey)
        : this([.. OfBrokers(survey).Concat(OfMetadata(survey)).Concat(OfPartitions(survey)).Concat(OfDisks(survey)).OrderByDescending(static f => f.IsCritical)])
    {
    }

    internal string Health => Findings.Count == 0 ? "healthy" : Findings[0].IsCritical ? "critical" : "degraded";

    internal Row ToRow() => new() { { "health", Health }, { "problems", Cell.Table(Findings.Select(static finding => finding.ToRow())) } };

    /// <summary>Returns a copy whose suggested commands target the cluster of <paramref name="run"/>.</summary>
    internal Diagnosis For(Invocation run) => new([.. Findings.Select(finding => finding with { Advice = run.Advise(finding.Advice) })]);

    private static IEnumerable<Finding> OfBrokers(ClusterStateSnapshot survey)
    {
        foreach (var broker in survey.Cluster.Brokers)
        {
            if (broker.IsFenced)
                yield return new(false, "brokerDown", $"Broker {broker.Id} is down.", DiagnosticMessages.ForDown(broker.Id));
            else if (!survey.LogDirs.ContainsKey(broker.Id))
                yield return new(false, "brokerSilent", $"Broker {broker.Id} does not answer at {ClusterRows.AddressOf(broker)}.", "raftlog debug ping");
        }
    }

    private static IEnumerable<Finding> OfMetadata(ClusterStateSnapshot survey)
    {
        if (survey.Quorum is not { } quorum)
        {
            yield return new(true, "noController", "No leader of the metadata answers: nothing can be changed, and what brokers say may be old.", "Start most of the voters.");
            yield break;
        }

        var down = survey.Cluster.Brokers.Except(survey.Running).Select(static broker => broker.Id).ToHashSet();
        foreach (var voter in quorum.Voters.Where(voter => !VoterPlanner.KeepsUp(quorum, voter) && !down.Contains(voter.Id)))
            yield return new(false, "voterBehind", $"Voter {voter.Id} does not keep up with the metadata.", "raftlog cluster raft");
    }

    private static IEnumerable<Finding> OfPartitions(ClusterStateSnapshot survey)
    {
        var leaderless = survey.Partitions.Where(static p => p.State.Leader < 0).Select(static p => p.Name).ToList();
        if (leaderless is [var first, ..])
        {
            yield return new(
                true, "leaderless", $"Without a leader, and so neither read nor written: {Name(leaderless)}.",
                $"Bring back the brokers of the replicas, which 'topic describe' names. {ToExplain(first)}");
        }

        // A replica that a reassignment is still adding does not make the partition under-replicated.
        var lacking = survey.Partitions
            .Where(p => p.State.Leader >= 0 && p.State.Replicas.Except(p.State.InSyncReplicas).Except(survey.Moves?.GetValueOrDefault(p.Name)?.Adding ?? []).Any())
            .Select(static p => p.Name).ToList();
        if (lacking.Count > 0)
        {
            yield return new(
                false, "underReplicated", $"With a replica that is away or behind: {Name(lacking)}.",
                $"Stop no other broker until they have caught up; 'cluster health --wait' ends then. {ToExplain(lacking[0])}");
        }
    }

    private static IEnumerable<Finding> OfDisks(ClusterStateSnapshot survey)
    {
        foreach (var (broker, directory) in survey.LogDirs.OrderBy(static all => all.Key).SelectMany(static all => all.Value, static (all, one) => (all.Key, one)))
        {
            if (directory.IsOffline)
                yield return new(true, "diskOffline", $"Broker {broker} cannot use {directory.Path}.", "Read the broker's log.");
            else if (directory is { TotalBytes: { } total, UsableBytes: { } free } && free < total / 100 * FreePercentMin)
                yield return new(false, "diskNearlyFull", $"Broker {broker} has {DisplayFormat.Bytes(free)} of {DisplayFormat.Bytes(total)} free.", DiagnosticMessages.ForLowDisk);
        }
    }

    /// <summary>The hint is conditional: without a controller, the snapshot cannot distinguish RaftLog from Apache Kafka.</summary>
    private static string ToExplain(TopicPartition name) => $"To see why, if the brokers are RaftLog's: {DiagnosticMessages.Explain(name.Topic, name.Partition)}";

    private static string Name(List<TopicPartition> partitions) =>
        string.Join(", ", partitions.Take(NamesMax)) + (partitions.Count > NamesMax ? $" and {DisplayFormat.Count(partitions.Count - NamesMax, "more partition")}" : "");
}
