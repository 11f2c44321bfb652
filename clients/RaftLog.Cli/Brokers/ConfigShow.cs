using RaftLog.Server.Configuration;

namespace RaftLog.Cli.Brokers;

/// <summary><c>raftlog broker config show</c></summary>
internal sealed class ConfigShow : Verb
{
    private readonly ConfigSources _sources;
    private readonly Option<bool> _all = new("--all") { Description = "Include keys that have their default value." };

    public ConfigShow()
        : base(
            "show",
            "Show the effective broker configuration and the source of each value.\nPasswords are hidden.",
            "raftlog broker config show --config broker.yaml",
            "raftlog broker config show --all --set node.rack=zone-a"
        )
    {
        _sources = new ConfigSources(this);
        Add(_all);
    }

    internal override Task RunAsync(Invocation run)
    {
        var rows = ConfigListing
            .Of(ConfigSources.EnsureValid(run, _sources.Load(run)))
            .Where(entry => entry.Source is not null || run.Get(_all))
            .Select(static entry => new Row
            {
                { "key", entry.Key },
                { "value", entry.Value },
                { "source", entry.Source ?? "default" },
            });
        run.Output.List("BrokerConfigList", rows, "All keys have their default values. To see them, add --all.");
        if (run.Get(_all) && run.Output.IsHumanReadable)
            run.Terminal.WriteInfo(
                "topicDefaults, groups and transactions hold Kafka's configs, and only those that are set are listed. A running broker shows the others: raftlog cluster config get --all"
            );
        return Task.CompletedTask;
    }
}
