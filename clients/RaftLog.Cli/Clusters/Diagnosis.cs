using System.Text.Json;
using RaftLog.Server.AdminApi.Health;
using RaftLog.Server.AdminApi.Models;

namespace RaftLog.Cli.Clusters;

/// <summary>
/// The result of applying <see cref="HealthRules"/> to a <see cref="ClusterStateSnapshot"/> of a RaftLog or Apache
/// Kafka cluster.
/// </summary>
/// <param name="Findings">The problems, most severe first.</param>
internal sealed record Diagnosis(IReadOnlyList<Finding> Findings)
{
    internal Diagnosis(ClusterStateSnapshot snapshot)
        : this(HealthRules.Evaluate(EvidenceOf(snapshot))) { }

    internal string Health => NameOf(HealthRules.HealthOf(Findings));

    /// <summary>
    /// The most severe problem that fails <c>cluster health</c>. The early warning about disk space is excluded,
    /// because it must not block a rolling restart.
    /// </summary>
    internal Finding? Failure => Findings.FirstOrDefault(static finding => finding.Code != ProblemCodes.DiskLow);

    internal IEnumerable<string> Lines =>
        Findings.SelectMany(static f => (string[])[$"{NameOf(f.Severity)}: {f.Message}", $"  try: {f.Advice}"]);

    internal Row ToRow() => new() { { "health", Health }, { "problems", Cell.Table(Findings.Select(RowOf)) } };

    /// <summary>Returns a copy whose suggested commands target the cluster of <paramref name="run"/>.</summary>
    internal Diagnosis For(Invocation run) =>
        new([.. Findings.Select(finding => finding with { Advice = run.WithConnectionFlags(finding.Advice) })]);

    private static Row RowOf(Finding f) =>
        new()
        {
            { "severity", NameOf(f.Severity) },
            { "code", f.Code },
            { "problem", f.Message },
            { "try", f.Advice },
        };

    private static string NameOf(Enum value) => JsonNamingPolicy.CamelCase.ConvertName(value.ToString());

    private static HealthEvidence EvidenceOf(ClusterStateSnapshot snapshot)
    {
        var brokers =
            from broker in snapshot.Cluster.Brokers
            let directories = snapshot.LogDirs.GetValueOrDefault(broker.Id)
            select new BrokerEvidence(
                broker.Id,
                broker.IsFenced,
                directories is null ? $"Broker {broker.Id} did not respond at {ClusterRows.AddressOf(broker)}." : null,
                directories?.Select(static each => new DiskEvidence(
                    each.Path,
                    each.TotalBytes,
                    each.UsableBytes,
                    IsOffline: each.IsOffline
                )) ?? [],
                Checks: []
            );
        var partitions =
            from p in snapshot.Partitions
            let replicas = p
                .State.Replicas.Except(snapshot.Reassignments?.GetValueOrDefault(p.Name)?.Adding ?? [])
                .ToList()
            let inSync = replicas.Intersect(p.State.InSyncReplicas).Count()
            let condition = HealthRules.ConditionOf(p.State.Leader >= 0, inSync, replicas.Count)
            select new PartitionEvidence(
                p.Name.Topic,
                p.Name.Partition,
                condition,
                replicas.Except(p.State.InSyncReplicas)
            );
        var lagging = snapshot.Quorum is { } quorum
            ? quorum.Voters.Where(voter => !VoterPlanner.IsCaughtUp(quorum, voter))
            : [];
        return new(
            snapshot.Quorum is not null,
            Voters: [],
            lagging.Select(static voter => voter.Id),
            [.. brokers],
            partitions
        );
    }
}
