using RaftLog.Cli.Topics;

namespace RaftLog.Cli.Groups;

/// <summary><c>raftlog group config get</c></summary>
internal sealed class GroupConfigGet : Verb
{
    private readonly Argument<string> _group = Values.NameArgument("group", "The group. It need not exist.");

    public GroupConfigGet()
        : base("get", "Show a group's configs and the source of each value.", "raftlog group config get billing") =>
        Add(_group, NameKind.Group);

    internal override async Task RunAsync(Invocation run)
    {
        var configs = await (await run.ConnectAdminAsync()).DescribeGroupConfigAsync(run.Get(_group), run.Token);
        run.Output.List("GroupConfigList", TopicConfigGet.RowsOf(configs), "The broker has no group configs.");
    }
}

/// <summary><c>raftlog group config set</c> and <c>unset</c></summary>
internal sealed class GroupConfigChange : Verb
{
    private readonly Argument<string> _group = Values.NameArgument("group", "The group. It need not exist.");
    private readonly Argument<KeyValuePair<string, string>[]> _configs;

    private GroupConfigChange(
        string name,
        string description,
        string example,
        Argument<KeyValuePair<string, string>[]> configs
    )
        : base(name, description, $"raftlog group config {name} billing {example}")
    {
        Add(_group, NameKind.Group);
        Add(_configs = configs);
    }

    internal static GroupConfigChange Set() =>
        new(
            "set",
            "Set group configs. Other configs are unchanged.",
            "consumer.session.timeout.ms=50s",
            Values.ListArgument(
                "name=value",
                "A Kafka group config. A single duration may have a unit.",
                TopicConfigs.Parse
            )
        );

    internal static GroupConfigChange Unset() =>
        new(
            "unset",
            "Reset group configs to the cluster defaults.",
            "consumer.session.timeout.ms",
            Values.ListArgument("name", "The config names.", static name =>
                KeyValuePair.Create(Values.NotEmpty(name), "")
            )
        );

    internal override async Task RunAsync(Invocation run)
    {
        var changes = TopicConfigs
            .RequireUnique(run, run.Get(_configs))
            .ToDictionary(static c => c.Key, c => Name == "set" ? c.Value : null);
        var (group, admin) = (run.Get(_group), await run.ConnectAdminAsync());
        var summary = $"{DisplayFormat.Count(changes.Count, "config")} of group {group}";
        var row = new Row
        {
            { "group", group },
            { "configs", Cell.Table(changes.Select(static c => new Row { { "name", c.Key }, { "after", c.Value } })) },
        };
        var discard = await PendingDeadLetters.DescribeDiscardAsync(admin, group, changes, run.Token);
        await run.ConfirmIfNeededAndApplyAsync(
            "GroupConfigChange",
            new PlannedChange($"change {summary}{discard}", $"Changed {summary}.", row, () =>
                admin.AlterGroupConfigAsync(group, changes, run.Token)
            ),
            needsConfirmation: discard is not null
        );
    }
}
