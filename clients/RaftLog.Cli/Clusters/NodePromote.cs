namespace RaftLog.Cli.Clusters;

/// <summary><c>raftlog cluster node promote</c></summary>
internal sealed class NodePromote() : NodeVerb("promote", "Give a broker of RaftLog a vote on the metadata.", "raftlog cluster node promote 3")
{
    protected override async Task RunAsync(Invocation run, AdminClient admin, ClusterStateSnapshot survey, BrokerDescription broker)
    {
        var (id, quorum) = (broker.Id, survey.RequireLeader());
        if (quorum.Voters.Any(voter => voter.Id == id))
        {
            await run.ApplyAsync("NodePromote", new Change($"leave broker {id} its vote", $"Broker {id} votes already.", RowOf(quorum.Voters.Count), static () => Task.CompletedTask));
            return;
        }

        if (!await VoterPlanner.AreOfBrokersAsync(admin, quorum, run.Token))
            throw new CliException(ExitCode.Conflict, $"Broker {id} got no vote.", "In Apache Kafka only controllers vote.", "kafka-metadata-quorum add-controller");
        if (broker.IsFenced || quorum.Observers.FirstOrDefault(observer => observer.Id == id) is not { } member || !VoterPlanner.KeepsUp(quorum, member))
            throw new CliException(ExitCode.Conflict, $"Broker {id} got no vote.", "It does not keep up with the metadata.", "Start it, and wait until it does: raftlog cluster raft");

        var voters = quorum.Voters.Count + 1;
        await run.ConfirmAndApplyAsync("NodePromote", new Change(
            $"give broker {id} a vote on the metadata, so that it takes {(voters / 2) + 1} of {voters} voters to change it",
            $"Broker {id} is one of {voters} voters.",
            RowOf(voters),
            () => admin.AddVoterAsync(new NewVoter(id, member.DirectoryId), run.Token)));

        Row RowOf(int count) => new() { { "broker", id }, { "voters", count } };
    }
}
