namespace RaftLog.Cli.Clusters;

/// <summary><c>raftlog cluster node promote</c></summary>
internal sealed class NodePromote()
    : NodeVerb("promote", "Make a broker a metadata voter (RaftLog only).", "raftlog cluster node promote 3")
{
    protected override async Task RunAsync(
        Invocation run,
        AdminClient admin,
        ClusterStateSnapshot snapshot,
        BrokerDescription broker
    )
    {
        var (id, quorum) = (broker.Id, snapshot.RequireController());
        if (quorum.Voters.Any(voter => voter.Id == id))
        {
            await run.ApplyAsync(
                "NodePromote",
                new PlannedChange(
                    $"keep broker {id} as a voter",
                    $"Broker {id} is already a voter.",
                    RowOf(quorum.Voters.Count),
                    static () => Task.CompletedTask
                )
            );
            return;
        }

        if (!await VoterPlanner.CanBrokersVoteAsync(admin, quorum, run.Token))
            throw new CliException(
                ExitCode.Conflict,
                $"Broker {id} was not promoted.",
                "In Apache Kafka only controllers vote.",
                "kafka-metadata-quorum add-controller"
            );
        if (
            broker.IsFenced
            || quorum.Observers.FirstOrDefault(observer => observer.Id == id) is not { } member
            || !VoterPlanner.IsCaughtUp(quorum, member)
        )
            throw new CliException(
                ExitCode.Conflict,
                $"Broker {id} was not promoted.",
                "The broker is down or lagging behind the metadata log.",
                "Start the broker, and wait until it has caught up: raftlog cluster raft"
            );

        var voters = quorum.Voters.Count + 1;
        await run.ConfirmAndApplyAsync(
            "NodePromote",
            new PlannedChange(
                $"make broker {id} a metadata voter, so that metadata changes require {(voters / 2) + 1} of {voters} voters",
                $"Broker {id} is one of {voters} voters.",
                RowOf(voters),
                () => admin.AddVoterAsync(new NewVoter(id, member.DirectoryId), run.Token)
            )
        );

        Row RowOf(int count) => new() { { "broker", id }, { "voters", count } };
    }
}
