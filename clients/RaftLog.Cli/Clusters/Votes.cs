namespace RaftLog.Cli.Clusters;

/// <summary>Who votes on the metadata, and how a broker gives that up without the metadata losing its majority.</summary>
internal static class Votes
{
    /// <summary>Apache Kafka's leader remembers when a member was last up to date, however long ago.</summary>
    private static readonly TimeSpan SilenceMax = TimeSpan.FromSeconds(10);

    /// <summary>By the leader's clock alone.</summary>
    internal static bool KeepsUp(QuorumDescription quorum, QuorumMember member) =>
        member.Id == quorum.Leader || quorum.Voters.Max(static voter => voter.LastHeardAt) - member.LastCaughtUpAt < SilenceMax;

    /// <summary>In RaftLog every broker can vote. Apache Kafka's voters are controllers, which have a life of their own.</summary>
    internal static async Task<bool> AreOfBrokersAsync(AdminClient admin, QuorumDescription quorum, CancellationToken ct) =>
        quorum.Voters.All(static voter => voter.DirectoryId != Guid.Empty) && !(await admin.DescribeFeaturesAsync(ct)).ContainsKey("kraft.version");

    /// <summary>Null when the broker has no vote to give up.</summary>
    /// <exception cref="CliException">The others would have no majority.</exception>
    internal static async Task<Handover?> PlanAsync(AdminClient admin, ClusterSurvey survey, int broker, CancellationToken ct) =>
        await AreOfBrokersAsync(admin, survey.RequireLeader(), ct) ? Plan(survey, broker) : null;

    /// <inheritdoc cref="PlanAsync"/>
    internal static Handover? Plan(ClusterSurvey survey, int broker)
    {
        var quorum = survey.RequireLeader();
        if (quorum.Voters.FirstOrDefault(voter => voter.Id == broker) is not { } leaving) return null;
        var staying = quorum.Voters.Where(voter => voter.Id != broker).ToList();

        // An odd number of voters bears as many failures as the next even one. A broker without replicas may be about to leave, too.
        var heir = staying.Count % 2 == 1 ? null : quorum.Observers.Where(IsFit).MaxBy(member => survey.Partitions.Count(p => p.State.Replicas.Contains(member.Id)));
        if (heir is not null) staying.Add(heir);
        var fit = staying.Count(IsFit);
        return fit > staying.Count / 2 ? new Handover(leaving, heir, staying.Count) : throw new CliException(
            ExitCode.Conflict,
            "Nothing was changed.",
            $"Without broker {broker} the metadata would have {Wording.Count(staying.Count, "voter")}, of which {fit} keep up: that is no majority.",
            "Start the voters that are missing, or another broker. See: raftlog cluster raft");

        bool IsFit(QuorumMember member) => KeepsUp(quorum, member) && survey.Running.Any(running => running.Id == member.Id);
    }
}
