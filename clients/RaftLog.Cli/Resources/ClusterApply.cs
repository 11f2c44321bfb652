using RaftLog.Cli.Status;

namespace RaftLog.Cli.Resources;

/// <summary><c>raftlog cluster apply</c></summary>
internal sealed class ClusterApply : Verb
{
    private const int FileBytesMax = 64 << 20;

    private readonly Argument<string> _file = Values.NameArgument(
        "file",
        "The resource file, as 'cluster export' prints it."
    );
    private readonly Option<ResourceKind[][]> _only = ClusterResources.OnlyOption();
    private readonly Option<bool> _prune = new("--prune")
    {
        Description = "Also delete the topics, configs, users, ACLs and quotas that the file's sections do not list.",
    };

    private readonly Option<string[]> _ignored = Values.Repeatable(
        "--ignore",
        "PATTERN",
        "Topics and groups to leave alone, also with --prune; * matches any text.",
        Values.NotEmpty
    );

    private readonly Option<bool> _skipRejected = new("--skip-rejected-configs")
    {
        Description = "Leave out every config that the cluster rejects, instead of changing nothing.",
    };

    private readonly Option<int?> _replicationFactor = Values.Number(
        "--replication-factor",
        "Use this replication factor for all topics, instead of the file's.",
        min: 1,
        max: short.MaxValue
    );

    public ClusterApply()
        : base(
            "apply",
            "Show a plan, and then make the cluster match a file of topics, configs, users, ACLs and quotas.\nIt deletes nothing without --prune, and changes nothing if the cluster already matches.",
            "raftlog cluster apply cluster.yaml",
            "raftlog cluster apply cluster.yaml --prune --dry-run"
        )
    {
        Add(_file);
        Add(_only);
        Add(_prune);
        Add(_ignored);
        Add(_skipRejected);
        Add(_replicationFactor);
    }

    internal override async Task RunAsync(Invocation run)
    {
        var name = run.Get(_file);
        var path = run.CliEnvironment.FullPath(name);
        var (wanted, errors) = ResourceFile.Parse(name, UserFile.ReadText("cluster apply", path, FileBytesMax));
        Reject(run, ExitCode.UsageError, errors, "Correct the file.");
        WarnOfAbsentSections(run, wanted, name);
        var plan = await PlanAsync(run, wanted, Path.GetDirectoryName(path) ?? path);
        run.Terminal.WriteLines(plan.Skipped.Select(static each => $"Warning: skipping {each}"));
        Reject(
            run,
            ExitCode.Conflict,
            plan.Errors,
            $"Correct the file, or see {_only.Name}, {_skipRejected.Name} and {_replicationFactor.Name}."
        );
        run.Output.Summary.Add("withheld", Cell.Table(plan.Withheld.Select(static each => each.Row)));
        run.Output.Summary.Add("skippedConfigs", Cell.List(plan.Skipped));
        await run.ConfirmAndApplyAsync("ClusterApply", plan.Changes);
        var compared = run.Has(_only) ? "the selected sections of the file" : "the file";
        if (plan.Withheld.Count > 0)
            run.Terminal.WriteInfo(
                $"The cluster has more than the file. {_prune.Name} would {Phrases.List(plan.Withheld.Select(static each => each.Plan))}."
            );
        else if (plan.Changes.Count == 0)
            run.Terminal.WriteInfo(
                plan.Skipped.Count == 0
                    ? $"The cluster matches {compared}."
                    : $"The cluster matches {compared}, apart from the skipped configs."
            );
        if (plan.UncomparedPasswords.Count > 0)
            run.Terminal.WriteInfo(
                $"Existing passwords are neither compared nor changed ({Phrases.List(plan.UncomparedPasswords)}). To change one, use 'raftlog user passwd'."
            );
    }

    private static void Reject(Invocation run, ExitCode exitCode, List<string> errors, string advice)
    {
        if (errors.Count > 1)
            run.Terminal.WriteLines(errors.Select(Redaction.Apply));
        if (errors.Count > 0)
            throw new CliException(
                exitCode,
                "Nothing was changed.",
                errors.Count == 1 ? errors[0] : $"There are {errors.Count} errors; see above.",
                advice
            );
    }

    private static Dictionary<string, TopicDefinition> WithReplicationFactor(
        Dictionary<string, TopicDefinition> topics,
        short? factor
    ) =>
        topics.ToDictionary(
            static each => each.Key,
            each => each.Value with { ReplicationFactor = factor ?? each.Value.ReplicationFactor }
        );

    /// <summary>An absent section has an empty plan, although the cluster was not compared with it.</summary>
    private void WarnOfAbsentSections(Invocation run, ClusterResources wanted, string file)
    {
        if (run.Has(_only) && ClusterResources.KindsOf(run, _only).Except(wanted.Kinds).ToList() is [_, ..] absent)
            run.Terminal.WriteLines(
                $"Warning: {_only.Name} selects {Phrases.List(absent.Select(ResourceFile.KeyOf))}, but {file} has only {Phrases.List(wanted.Kinds.Select(ResourceFile.KeyOf))}. An absent section is not compared."
            );
    }

    private async Task<ResourcePlan> PlanAsync(Invocation run, ClusterResources wanted, string folder)
    {
        var client = await run.ConnectAsync();
        if (await CurrentMetadata.FindStalenessAsync(client.Admin, waitsForQuorum: true, run.Token) is { } staleness)
            throw CliException.Unchanged(staleness, "raftlog cluster health");
        var live = new LiveResources(run, client.Admin);
        var current = await live.ReadAsync(wanted.Kinds.Intersect(ClusterResources.KindsOf(run, _only)).ToHashSet());
        (wanted, current) = (wanted.Without(run.Get(_ignored) ?? []), current.Without(run.Get(_ignored) ?? []));
        var plan = new ResourcePlan(run.Get(_prune));
        plan.Errors.AddRange(
            live.Unsupported.Where(each => wanted.CountOf(each.Key) > 0)
                .Select(static each => $"{ResourceFile.KeyOf(each.Key)}: {each.Value}")
        );
        var configs = new ConfigPlanner(plan, client.Admin, run.Get(_skipRejected), run.Token)
        {
            Order = new(
                ConfigPlanner.NamesOfChanges(
                    current.BrokerDefaults is null ? [] : wanted.BrokerDefaults ?? [],
                    current.BrokerDefaults ?? [],
                    plan.Prunes
                )
            ),
            Pruning = new(client.Admin, current.BrokerDefaults is null ? [] : wanted.BrokerDefaults ?? [], run.Token),
        };
        var access = new AccessPlanner(plan, run, client, folder);
        if ((wanted.Topics, current.Topics) is ({ } topics, { } currentTopics))
            await configs.PlanTopicsAsync(
                await new StandbyTopics(run, plan).AdjustAsync(
                    WithReplicationFactor(topics, (short?)run.Get(_replicationFactor)),
                    currentTopics
                ),
                currentTopics,
                wanted.AreTopicsIncomplete
            );
        if ((wanted.Groups, current.Groups) is ({ } groups, { } currentGroups))
            await configs.PlanGroupsAsync(groups, currentGroups);

        // A shorter default retention must not reach a topic before its override does.
        if ((wanted.BrokerDefaults, current.BrokerDefaults) is ({ } defaults, { } currentDefaults))
            await configs.PlanDefaultsAsync(defaults, currentDefaults);
        if ((wanted.Quotas, current.Quotas) is ({ } quotas, { } currentQuotas))
            await access.PlanQuotasAsync(quotas, currentQuotas);
        if ((wanted.Users, current.Users) is ({ } users, { } currentUsers))
            access.PlanUsers(users, currentUsers);

        // ACLs come last, because they may take the right to make the other changes from this command's user.
        if ((wanted.Acls, current.Acls) is ({ } acls, { } currentAcls))
            access.PlanAcls(acls, currentAcls);
        return plan;
    }
}
