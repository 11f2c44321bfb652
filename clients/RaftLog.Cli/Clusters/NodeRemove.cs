namespace RaftLog.Cli.Clusters;

/// <summary><c>raftlog cluster node remove</c></summary>
internal sealed class NodeRemove()
    : NodeVerb("remove", "Unregister a broker that is drained and stopped.", "raftlog cluster node remove 4")
{
    protected override async Task RunAsync(
        Invocation run,
        AdminClient admin,
        ClusterStateSnapshot snapshot,
        BrokerDescription broker
    )
    {
        var id = broker.Id;
        if (snapshot.Partitions.Count(p => p.State.Replicas.Contains(id)) is > 0 and var replicas)
            throw new CliException(
                ExitCode.Conflict,
                $"Broker {id} was not removed.",
                $"It has {DisplayFormat.Count(replicas, "replica")}.",
                $"raftlog cluster node drain {id}"
            );
        if (!broker.IsFenced)
            throw new CliException(
                ExitCode.Conflict,
                $"Broker {id} was not removed.",
                "The broker is running, or stopped only a few seconds ago.",
                "Stop it, and run the command again."
            );
        snapshot.RequireAllTopics();
        var vote = await VoterPlanner.PlanAsync(admin, snapshot, id, run.Token);

        var change = new Change(
            $"remove broker {id} from the cluster{(vote is null ? "" : $", and {vote.Plan}")}",
            $"Removed broker {id}. If other brokers list it in cluster.seeds, remove it there.",
            new Row { { "broker", id }, { "vote", vote?.ToRow() } },
            async () =>
            {
                if (vote is not null)
                    await vote.RunAsync(admin, run.Token);
                await admin.UnregisterBrokerAsync(id, run.Token);
            }
        );
        await run.ConfirmAndApplyAsync("NodeRemove", change);
    }
}
