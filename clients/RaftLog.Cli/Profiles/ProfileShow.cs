namespace RaftLog.Cli.Profiles;

/// <summary><c>raftlog profile show</c></summary>
internal sealed class ProfileShow : Verb
{
    private readonly Argument<string?> _name = new("name")
    {
        Description = "The profile. Default: the settings in effect in this shell.",
        Arity = ArgumentArity.ZeroOrOne,
    };

    public ProfileShow()
        : base(
            "show",
            "Show the connection settings and the source of each value.",
            "raftlog profile show",
            "raftlog profile show staging"
        ) => Add(_name, NameKind.Profile);

    internal override Task RunAsync(Invocation run)
    {
        var settings = run.Get(_name) is { } name
            ? ConnectionSettings.FromProfile(run, name)
            : ConnectionSettings.Resolve(run);
        var options = run.Root.Connection;
        var all = new Dictionary<Setting, (string Value, string Source)>(settings.All);
        all.TryAdd(options.BootstrapServers, (settings.BootstrapServers, "default"));
        all.TryAdd(
            options.AdminUrl,
            (settings.AdminUrl.ToString().TrimEnd('/'), "default, unless a broker advertises one")
        );
        var rows = options
            .All.Where(all.ContainsKey)
            .Select(setting => new Row
            {
                { "name", setting.Key },
                { "value", all[setting].Value },
                { "source", all[setting].Source },
            });
        run.Output.List("SettingList", rows, "Nothing is set.");
        return Task.CompletedTask;
    }
}
