using RaftLog.Admin.Health;
using RaftLog.Admin.Planning;

namespace RaftLog.Cli.Clusters;

/// <summary>
/// Inspects the metadata voters, and plans a voter's removal or replacement without losing the majority.
/// </summary>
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
        // failures.
        var successor =
            staying.Count % 2 == 1
                ? null
                : PlacementOf(snapshot).PickSuccessorNow(staying.ConvertAll(static voter => voter.Id));
        var replacement = quorum.Observers.FirstOrDefault(observer => observer.Id == successor);
        if (replacement is not null)
            staying.Add(replacement);
        var healthy = staying.Count(voter => IsHealthy(snapshot, voter));
        return healthy > staying.Count / 2
            ? new VoterRemovalPlan(leaving, replacement, staying.Count)
            : throw CliException.Unchanged(
                $"Without broker {broker} the metadata quorum would have {DisplayFormat.Count(staying.Count, "voter")}, with {healthy} caught up, which is not a majority.",
                "Start the voters that are missing, or another broker. See: raftlog cluster raft"
            );
    }

    /// <summary>Plans a confirmed removal again, for the current voters.</summary>
    /// <exception cref="CliException">Fewer voters would remain than the operator has confirmed.</exception>
    internal static VoterRemovalPlan? PlanAgain(ClusterStateSnapshot snapshot, VoterRemovalPlan confirmed)
    {
        var id = confirmed.Leaving.Id;
        var plan = Plan(snapshot, id);
        return plan is null || plan.Voters >= confirmed.Voters
            ? plan
            : throw new CliException(
                ExitCode.Conflict,
                $"Broker {id} has no replicas left, but is still a metadata voter.",
                $"The metadata quorum would now have {DisplayFormat.Count(plan.Voters, "voter")} instead of the planned {confirmed.Voters}.",
                $"Start the brokers that are down, and run again: raftlog cluster node drain {id}"
            );
    }

    /// <summary>Plans the replacement of one voter that shares a rack needlessly; null if there is none.</summary>
    internal static VoterRemovalPlan? PlanRackSpread(ClusterStateSnapshot snapshot)
    {
        var quorum = snapshot.RequireController();
        var voters = quorum.Voters.ToDictionary(static voter => voter.Id);
        return
            voters.Values.All(voter => IsHealthy(snapshot, voter))
            && PlacementOf(snapshot).FindImprovement(voters.Keys) is var (from, to)
            ? new(voters[from], quorum.Observers.First(observer => observer.Id == to), voters.Count)
            : null;
    }

    private static VoterPlacement PlacementOf(ClusterStateSnapshot snapshot) =>
        new(
            snapshot.Racks,
            from observer in snapshot.RequireController().Observers
            join broker in snapshot.PlacementBrokers on observer.Id equals broker.Id
            where IsHealthy(snapshot, observer)
            select broker,
            id => snapshot.Partitions.Any(p => p.State.Replicas.Contains(id))
        );

    private static bool IsHealthy(ClusterStateSnapshot snapshot, QuorumMember member) =>
        IsCaughtUp(snapshot.RequireController(), member) && snapshot.Running.Any(running => running.Id == member.Id);
}
