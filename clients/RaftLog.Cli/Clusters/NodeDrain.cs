namespace RaftLog.Cli.Clusters;

/// <summary><c>raftlog cluster node drain</c></summary>
internal sealed class NodeDrain() : NodeVerb(
    "drain",
    "Reassign a broker's replicas and remove it from the metadata voters.\nWaits for completion. The broker may be down. A restart does not require draining.",
    "raftlog cluster node drain 4")
{
    protected override async Task RunAsync(Invocation run, AdminClient admin, ClusterStateSnapshot survey, BrokerDescription broker)
    {
        var id = broker.Id;
        var vote = await VoterPlanner.PlanAsync(admin, survey, id, run.Token);
        survey.RequireAllTopics();
        var placement = new Placement(survey.Running, survey.Partitions.Select(p => (p.Name, survey.HomeOf(p.Name, p.State))));
        placement.Empty(id);
        var relocation = new ReassignmentRunner(survey, placement.Moves);
        var leaving = survey.Partitions.Where(p => p.State.Replicas.Contains(id)).Select(static p => p.Name).ToList();

        // A new broker is indistinguishable from one that was just drained.
        run.Terminal.Note(relocation.EmptyTargets.Select(static target => $"Broker {target} has no replicas and will receive some. If you plan to remove it too, stop it first."));

        var moving = relocation.Moves.Count > 0 ? $"reassign {relocation.Summary}" : leaving.Count > 0 ? "wait for the ongoing reassignments" : "reassign nothing";
        var change = new Change(
            $"drain broker {id}: {moving}{(vote is null ? "" : $", and {vote.Plan}")}",
            run.Advise($"Broker {id} is drained. {(broker.IsFenced ? "Now run" : "Stop it, then run")}: raftlog cluster node remove {id}"),
            new Row { { "broker", id }, { "vote", vote?.ToRow() }, { "moves", relocation.Table } },
            async () =>
            {
                await relocation.RunAsync(run, admin, leaving);

                // Plan again: the reassignments may have taken hours, and the voters may have changed.
                if (vote is not null && VoterPlanner.Plan(await ClusterStateSnapshot.TakeAsync(admin, run.Token), id) is { } now) await now.RunAsync(admin, run.Token);
            });
        await run.ConfirmAndApplyAsync("NodeDrain", change);
    }
}
