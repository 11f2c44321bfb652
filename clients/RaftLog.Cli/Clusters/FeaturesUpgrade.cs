namespace RaftLog.Cli.Clusters;

/// <summary><c>raftlog cluster features upgrade</c></summary>
internal sealed class FeaturesUpgrade : Verb
{
    private readonly Argument<(string Name, short? Level)[]> _features = Values.ListArgument(
        "feature",
        "NAME for its highest level, or NAME=LEVEL.",
        Parse
    );

    public FeaturesUpgrade()
        : base(
            "upgrade",
            "Upgrade feature levels, once all brokers run a release that supports them.",
            "raftlog cluster features upgrade raftlog.format.level",
            "raftlog cluster features upgrade group.version",
            "raftlog cluster features upgrade transaction.version=2 --dry-run"
        ) => Add(_features);

    internal override async Task RunAsync(Invocation run)
    {
        var admin = await run.ConnectAdminAsync();
        var features = await admin.DescribeFeaturesAsync(run.Token);
        var levels = new Dictionary<string, short>();
        foreach (var (name, level) in run.Get(_features))
        {
            if (!features.TryGetValue(name, out var feature))
                throw new CliException(
                    ExitCode.NotFound,
                    $"There is no feature {name}.",
                    $"The cluster has {string.Join(", ", features.Keys.Order())}.",
                    "raftlog cluster features list"
                );
            if (!levels.TryAdd(name, level ?? Math.Max(feature.Level, feature.LevelMax)))
                throw run.UsageError($"{name} is given twice.");
        }

        // Only the controller knows which levels all brokers support.
        await admin.UpgradeFeaturesAsync(levels, validateOnly: true, run.Token);
        var raised = levels.Where(level => level.Value > features[level.Key].Level).ToDictionary();
        if (raised.Count == 0)
        {
            run.Output.List("FeatureUpgrade", [], "The features are already at the requested levels.");
            return;
        }

        var what = DisplayFormat.Count(raised.Count, "feature");
        var rows = raised.Select(level => new Row
        {
            { "name", level.Key },
            { "from", features[level.Key].Level },
            { "to", level.Value },
        });
        await run.ConfirmAndApplyAsync(
            "FeatureUpgrade",
            new PlannedChange(
                $"upgrade {what}, after which a downgrade to an older release may be impossible",
                $"Upgraded {what}.",
                new Row { { "features", Cell.Table(rows) } },
                () => admin.UpgradeFeaturesAsync(raised, ct: run.Token)
            )
        );
    }

    private static (string Name, short? Level) Parse(string text) =>
        text.Split('=', 2) switch
        {
            [{ Length: > 0 } name] => (name, null),
            [{ Length: > 0 } name, var level] => (name, (short)Values.ParseNumber(level, 0, short.MaxValue)),
            _ => throw new FormatException("NAME or NAME=LEVEL"),
        };
}
