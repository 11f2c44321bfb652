namespace RaftLog.Cli.Clusters;

/// <summary><c>raftlog cluster node remove</c></summary>
internal sealed class NodeRemove : NodeVerb
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(500);

    private readonly Option<bool> _wait = new("--wait")
    {
        Description = "If the broker is still running, wait until it has stopped. Limit the wait with --timeout.",
    };
    private readonly Option<bool> _force = new("--force")
    {
        Description =
            "Remove a permanently lost broker that cannot be drained. Its replicas stay offline until you reassign them.",
    };

    public NodeRemove()
        : base("remove", "Unregister a broker that is drained and stopped.", "raftlog cluster node remove 4")
    {
        Add(_wait);
        Add(_force);
    }

    protected override async Task RunAsync(
        Invocation run,
        AdminClient admin,
        ClusterStateSnapshot snapshot,
        BrokerDescription broker
    )
    {
        var id = broker.Id;
        var replicas = CheckReplicas(run, snapshot, id);
        if (!broker.IsFenced && run.Get(_wait))
        {
            run.Terminal.WriteInfo($"Waiting for broker {id} to stop.");
            // The replicas are checked again, because a new topic may use the broker until it stops.
            while (!snapshot.BrokerOf(id).IsFenced)
            {
                await Task.Delay(PollInterval, run.Token);
                snapshot = await ClusterStateSnapshot.TakeAsync(admin, run.Token);
                replicas = CheckReplicas(run, snapshot, id);
            }
        }

        if (!snapshot.BrokerOf(id).IsFenced)
            throw new CliException(
                ExitCode.Conflict,
                $"Broker {id} was not removed.",
                "The broker is running, or stopped only a few seconds ago.",
                "Stop it, and run the command again with --wait."
            );
        snapshot.RequireAllTopics();
        var vote = await VoterPlanner.PlanAsync(admin, snapshot, id, run.Token);

        var abandoned = replicas > 0 ? $", abandoning {DisplayFormat.Count(replicas, "replica")}" : "";
        var change = new PlannedChange(
            $"remove broker {id} from the cluster{abandoned}{(vote is null ? "" : $", and {vote.Plan}")}",
            $"Removed broker {id}. If other brokers list it in cluster.seeds, remove it there.",
            new Row { { "broker", id }, { "vote", vote?.ToRow() } },
            async () =>
            {
                if (vote is not null)
                    await vote.RunAsync(admin, run.Token);
                await admin.UnregisterBrokerAsync(id, run.Token);
                if (
                    vote is null
                    && run.Get(_force)
                    && await VoterPlanner.CanBrokersVoteAsync(admin, snapshot.RequireController(), run.Token)
                )
                    await RemoveAwaitedVoterAsync(admin, id, run.Token);
            }
        );
        await run.ConfirmAndApplyAsync("NodeRemove", change);
    }

    /// <summary>
    /// After a metadata recovery the controller awaits the old voters, which DescribeQuorum does not list. It does not
    /// check the directory id of an unregistered broker.
    /// </summary>
    private static async Task RemoveAwaitedVoterAsync(AdminClient admin, int id, CancellationToken ct)
    {
        try
        {
            await admin.RemoveVoterAsync(id, Guid.AllBitsSet, ct);
        }
        catch (RaftLogException e) when (e.ErrorCode == ErrorCode.VoterNotFound)
        {
            // The controller was not waiting for this broker.
        }
    }

    /// <summary>Returns the broker's replica count, which must be zero without <c>--force</c>.</summary>
    private int CheckReplicas(Invocation run, ClusterStateSnapshot snapshot, int id)
    {
        var replicas = snapshot.Partitions.Count(p => p.State.Replicas.Contains(id));
        return replicas == 0 || run.Get(_force)
            ? replicas
            : throw new CliException(
                ExitCode.Conflict,
                $"Broker {id} was not removed.",
                $"It has {DisplayFormat.Count(replicas, "replica")}.",
                $"raftlog cluster node drain {id}"
            );
    }
}
