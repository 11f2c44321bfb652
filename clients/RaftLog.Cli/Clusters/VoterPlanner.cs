using RaftLog.Server.AdminApi.Health;

namespace RaftLog.Cli.Clusters;

/// <summary>Inspects the metadata voters, and plans a voter's removal without losing the majority.</summary>
internal static class VoterPlanner
{
    /// <summary>True if the member was recently caught up. Compares only timestamps from the leader's clock.</summary>
    internal static bool IsCaughtUp(QuorumDescription quorum, QuorumMember member) =>
        member.Id == quorum.Leader
        || quorum.Voters.Max(static voter => voter.LastHeardAt) - member.LastCaughtUpAt < HealthRules.VoterLagMax;

    /// <summary>
    /// True if brokers can be voters, as in RaftLog. Apache Kafka's voters are separately managed controllers.
    /// </summary>
    internal static async Task<bool> CanBrokersVoteAsync(
        AdminClient admin,
        QuorumDescription quorum,
        CancellationToken ct
    ) =>
        quorum.Voters.All(static voter => voter.DirectoryId != Guid.Empty)
        && !(await admin.DescribeFeaturesAsync(ct)).ContainsKey("kraft.version");

    /// <summary>Plans the broker's removal from the voters. Returns null if it is not a voter.</summary>
    /// <exception cref="CliException">The remaining voters would have no healthy majority.</exception>
    internal static async Task<VoterRemovalPlan?> PlanAsync(
        AdminClient admin,
        ClusterStateSnapshot snapshot,
        int broker,
        CancellationToken ct
    ) => await CanBrokersVoteAsync(admin, snapshot.RequireController(), ct) ? Plan(snapshot, broker) : null;

    /// <inheritdoc cref="PlanAsync"/>
    internal static VoterRemovalPlan? Plan(ClusterStateSnapshot snapshot, int broker)
    {
        var quorum = snapshot.RequireController();
        if (quorum.Voters.FirstOrDefault(voter => voter.Id == broker) is not { } leaving)
            return null;
        var staying = quorum.Voters.Where(voter => voter.Id != broker).ToList();

        // If an odd number of voters remains, no replacement is needed: one more voter would not tolerate more
        // failures. Prefer a replacement with many replicas, since an empty broker may be about to leave too.
        var replacement =
            staying.Count % 2 == 1
                ? null
                : quorum
                    .Observers.Where(IsHealthy)
                    .MaxBy(member => snapshot.Partitions.Count(p => p.State.Replicas.Contains(member.Id)));
        if (replacement is not null)
            staying.Add(replacement);
        var healthy = staying.Count(IsHealthy);
        return healthy > staying.Count / 2
            ? new VoterRemovalPlan(leaving, replacement, staying.Count)
            : throw new CliException(
                ExitCode.Conflict,
                "Nothing was changed.",
                $"Without broker {broker} the metadata quorum would have {DisplayFormat.Count(staying.Count, "voter")}, with {healthy} caught up, which is not a majority.",
                "Start the voters that are missing, or another broker. See: raftlog cluster raft"
            );

        bool IsHealthy(QuorumMember member) =>
            IsCaughtUp(quorum, member) && snapshot.Running.Any(running => running.Id == member.Id);
    }
}
