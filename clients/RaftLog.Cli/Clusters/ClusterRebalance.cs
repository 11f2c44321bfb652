namespace RaftLog.Cli.Clusters;

/// <summary><c>raftlog cluster rebalance</c></summary>
internal sealed class ClusterRebalance : Verb
{
    private readonly Option<string[]> _topics = Values.Many("--topic", "TOPIC", "Rebalance only this topic; can be repeated.", Values.NotEmpty);
    private readonly Option<int?> _replicas = Values.Number("--replicas", "Set the replication factor of these topics.", 1, short.MaxValue, "-r");
    private readonly Option<bool> _leadersOnly = new("--leaders-only") { Description = "Rebalance only leaders, without copying data." };

    public ClusterRebalance()
        : base(
            "rebalance",
            "Spread replicas and leaders evenly over the brokers, and wait for completion.",
            "raftlog cluster rebalance --topic orders --replicas 3",
            "raftlog cluster rebalance --leaders-only --dry-run")
    {
        Add(_topics, NameKind.Topic);
        Add(_replicas);
        Add(_leadersOnly);
    }

    internal override async Task RunAsync(Invocation run)
    {
        var (topics, replicas) = (run.Get(_topics), run.Get(_replicas));
        if (replicas is not null && topics.Length == 0) throw run.WrongUse("--replicas needs a --topic.");
        if (replicas is not null && run.Get(_leadersOnly)) throw run.WrongUse("--replicas cannot be combined with --leaders-only.");
        var admin = (await run.ConnectAsync()).Admin;
        foreach (var topic in topics) await admin.DescribeTopicAsync(topic, run.Token);
        var survey = await ClusterStateSnapshot.TakeAsync(admin, run.Token);
        survey.RequireLeader();

        // With a broker down, the plan could remove live replicas and rely on offline ones.
        if (survey.Cluster.Brokers.FirstOrDefault(static broker => broker.IsFenced) is { } down)
            throw new CliException(ExitCode.Conflict, "Nothing was changed.", $"Broker {down.Id} is down.", $"Start the broker, or drain it: raftlog cluster node drain {down.Id}");

        var partitions = survey.Partitions.Where(p => topics.Length == 0 || topics.Contains(p.Name.Topic)).ToList();
        var placement = new Placement(survey.Running, partitions.Select(p => (p.Name, survey.HomeOf(p.Name, p.State))));
        if (replicas is { } count) placement.Resize(count);
        if (!run.Get(_leadersOnly)) placement.EvenOutReplicas();
        placement.EvenOutLeaders();
        var relocation = new ReassignmentRunner(survey, placement.Moves);

        var planned = relocation.Planned;
        var moving = partitions.Select(static p => p.Name).Where(name => survey.Moves?.ContainsKey(name) == true).ToList();
        var misled = partitions.Where(p => p.State.Leader >= 0 && p.State.Leader != (planned.GetValueOrDefault(p.Name) ?? survey.HomeOf(p.Name, p.State))[0])
            .Select(static p => p.Name).ToList();
        var row = new Row { { "leaderChanges", misled.Count }, { "moves", relocation.Table } };
        if (planned.Count + moving.Count + misled.Count == 0)
        {
            await run.ApplyAsync("ClusterRebalance", new Change("change nothing: replicas and leaders are already balanced", "Replicas and leaders are already balanced.", row, static () => Task.CompletedTask));
            return;
        }

        var leaders = DisplayFormat.Count(misled.Count, "leader");
        await run.ConfirmAndApplyAsync("ClusterRebalance", new Change(
            $"reassign {relocation.Summary}, and change {leaders}",
            $"Reassigned {DisplayFormat.Count(planned.Keys.Union(moving).Count(), "partition")}, and changed {leaders}.",
            row,
            async () =>
            {
                await relocation.RunAsync(run, admin, moving);
                await admin.ElectPreferredLeadersAsync(misled, run.Token);
            }));
    }
}
