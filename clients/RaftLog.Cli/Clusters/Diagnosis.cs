using System.Text.Json;
using RaftLog.Admin.Health;
using RaftLog.Admin.Models;
using RaftLog.Cli.Status;

namespace RaftLog.Cli.Clusters;

/// <summary>
/// The result of applying <see cref="HealthRules"/> to a <see cref="ClusterStateSnapshot"/> of a RaftLog or Apache
/// Kafka cluster.
/// </summary>
/// <param name="Findings">The problems, root causes first.</param>
internal sealed record Diagnosis(IReadOnlyList<Finding> Findings)
{
    internal Diagnosis(ClusterStateSnapshot snapshot)
        : this(HealthRules.Evaluate(EvidenceOf(snapshot))) { }

    internal string Health => NameOf(HealthRules.HealthOf(Findings));

    /// <summary>
    /// The first problem that fails <c>cluster health</c>. The warnings about low disk space, clocks, racks,
    /// mirrors and differing defaults are excluded, because they must not block a rolling restart.
    /// </summary>
    internal Finding? Failure =>
        Findings.FirstOrDefault(static finding =>
            finding.Severity > Severity.Info
            && finding.Code
                is not (
                    ProblemCodes.DiskLow
                    or ProblemCodes.Clock
                    or ProblemCodes.RackMajority
                    or ProblemCodes.MirrorFails
                    or ProblemCodes.ShareGroupLimit
                    or ProblemCodes.DefaultsDiffer
                )
        );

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
            { "partitions", Cell.List(f.Partitions ?? []) },
        };

    private static string NameOf(Enum value) => JsonNamingPolicy.CamelCase.ConvertName(value.ToString());

    private static HealthEvidence EvidenceOf(ClusterStateSnapshot snapshot)
    {
        var partitions =
            from p in snapshot.Partitions
            let replicas = p
                .State.Replicas.Except(snapshot.Reassignments?.GetValueOrDefault(p.Name)?.Adding ?? [])
                .ToList()
            let inSync = replicas.Intersect(p.State.InSyncReplicas).Count()
            let condition = snapshot.Status.Find(p.Name)?.State
                ?? HealthRules.ConditionOf(p.State.Leader >= 0, inSync, replicas.Count)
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
            snapshot.Controller is not null,
            snapshot.Status?.Voters ?? [],
            lagging.Select(static voter => voter.Id),
            [.. snapshot.Cluster.Brokers.Select(broker => EvidenceOf(snapshot, broker))],
            partitions.Concat(snapshot.Status?.OtherUnhealthyPartitions ?? []).DistinctBy(static each => each.Name)
        )
        {
            RackRisks = snapshot.Status?.RackRisks ?? [],
            HeldFormatLevel = snapshot.Status?.HeldFormatLevel,
        };
    }

    private static BrokerEvidence EvidenceOf(ClusterStateSnapshot snapshot, BrokerDescription broker)
    {
        var evidence = snapshot.Status.FindBroker(broker.Id)
            ?? new BrokerEvidence(
                broker.Id,
                broker.IsFenced,
                RequestFailure: null,
                snapshot.DisksOf(broker.Id),
                Checks: [],
                AdviceIfLost: broker.IsFenced ? snapshot.AdviceIfLost(broker.Id) : null
            );
        return !snapshot.LogDirs.ContainsKey(broker.Id)
            ? evidence with
            {
                RequestFailure = $"Broker {broker.Id} did not respond at {ClusterRows.AddressOf(broker)}.",
            }
            : evidence;
    }
}
