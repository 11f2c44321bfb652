using RaftLog.Cli.Topics;

namespace RaftLog.Cli.Clusters;

/// <summary><c>raftlog cluster config get</c></summary>
internal sealed class ClusterConfigGet : ClusterConfigVerb
{
    private readonly Argument<string[]> _names = Values.NamesArgument(
        "name",
        "The config names. Default: the configs that were set at run time.",
        isOptional: true
    );
    private readonly Option<bool> _all = new("--all") { Description = "Include static configs and defaults." };

    public ClusterConfigGet()
        : base(
            "get",
            "Show broker configs and the source of each value.\nA config on which the running brokers differ has one row for each value.",
            "raftlog cluster config get log.retention.ms",
            "raftlog cluster config get --broker 1 --all"
        )
    {
        Add(_names);
        Add(_all);
    }

    internal override async Task RunAsync(Invocation run)
    {
        var (configs, names) = (await DescribeAsync(run), run.Get(_names) ?? []);
        if (Array.Find(names, name => !configs.Contains(name)) is { } unknown)
            throw UnknownConfigError(unknown, configs.Select(static config => config.Key));
        var rows = configs
            .Where(config =>
                names.Length > 0
                    ? names.Contains(config.Key)
                    : run.Get(_all)
                        || config.Any(static each => each.Config.Source is ConfigSource.Broker or ConfigSource.Cluster)
            )
            .OrderBy(static config => config.Key, StringComparer.Ordinal)
            .SelectMany(static config =>
                config
                    .GroupBy(static each => (each.Config, each.Config.Source), static each => each.Broker)
                    .Select(brokers => RowOf(config.Key, brokers.Key.Config, brokers))
            );
        run.Output.List("BrokerConfigList", rows, "No config was set at run time. To see all configs, add --all.");
    }

    private static Row RowOf(string name, ConfigValue config, IEnumerable<int> brokers)
    {
        var row = TopicConfigGet.RowOf(name, config);
        row.Add("dynamic", !config.IsReadOnly);
        row.Add("brokers", Cell.List(brokers));
        return row;
    }
}
