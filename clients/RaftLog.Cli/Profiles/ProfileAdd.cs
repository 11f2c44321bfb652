namespace RaftLog.Cli.Profiles;

/// <summary><c>raftlog profile add</c></summary>
internal sealed class ProfileAdd : Verb
{
    private readonly Argument<string> _name = Values.NameArgument("name", "The profile name.");
    private readonly Option<bool> _use = new("--use") { Description = "Also make it the current profile." };
    private readonly Option<bool> _replace = new("--replace")
    {
        Description = "Overwrite an existing profile with this name.",
    };

    public ProfileAdd()
        : base(
            "add",
            "Save connection options as a named profile.\nSaves -b, --admin-url, and the TLS and SASL options. For secrets, only the file path is saved.",
            "raftlog profile add staging -b localhost:19092 --use",
            "raftlog profile add production -b node1.example:9092 --tls-ca ca.crt --sasl-user alice"
        )
    {
        Add(_name);
        Add(_use);
        Add(_replace);
    }

    internal override Task RunAsync(Invocation run)
    {
        var (name, settings, file) = (run.Get(_name), ConnectionSettings.FromFlags(run), ProfileFile.Read(run));
        if (settings[run.Root.Connection.BootstrapServers] is null)
            throw run.UsageError("--bootstrap-servers is missing.");
        if (file.Profiles.ContainsKey(name) && !run.Get(_replace))
            throw new CliException(
                ExitCode.Conflict,
                $"Profile {name} cannot be added.",
                "A profile with this name already exists.",
                "Choose another name, or add --replace."
            );
        file.Profiles[name] = settings.All.ToDictionary(static set => set.Key.Key, static set => set.Value.Value);
        if (run.Get(_use))
            file.Current = name;
        var done =
            file.Current == name
                ? $"Added profile {name} as the current profile."
                : $"Added profile {name}. To make it the current profile: raftlog profile use {name}";
        return run.ApplyAsync(
            "ProfileAdd",
            new PlannedChange(
                $"add profile {name} to {file.Location}",
                done,
                new Row { { "name", name }, { "current", file.Current == name } },
                file.SaveAsync
            )
        );
    }
}
