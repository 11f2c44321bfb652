namespace RaftLog.Cli.Profiles;

/// <summary><c>raftlog profile add</c></summary>
internal sealed class ProfileAdd : Verb
{
    private readonly Argument<string> _name = Values.Name("name", "What to call it.");
    private readonly Option<bool> _use = new("--use") { Description = "Make it the current one, too." };
    private readonly Option<bool> _replace = new("--replace") { Description = "Take the place of a profile of this name." };

    public ProfileAdd()
        : base(
            "add",
            "Keep the options of a connection under a name.\nThose are -b, --admin-url, and the options of TLS and SASL. Of a secret it keeps only the name of the file.",
            "raftlog profile add staging -b localhost:19092 --use",
            "raftlog profile add production -b node1.example:9092 --tls-ca ca.crt --sasl-user alice")
    {
        Add(_name);
        Add(_use);
        Add(_replace);
    }

    internal override Task RunAsync(Invocation run)
    {
        var (name, settings, file) = (run.Get(_name), ConnectionSettings.OfFlags(run), ProfileFile.Read(run));
        if (settings[run.Tree.Connection.BootstrapServers] is null) throw run.WrongUse("--bootstrap-servers is missing.");
        if (file.Profiles.ContainsKey(name) && !run.Get(_replace))
            throw new CliException(ExitCode.Conflict, $"Profile {name} cannot be added.", "There is one of this name.", "Choose another name, or add --replace.");
        file.Profiles[name] = settings.All.ToDictionary(static set => set.Key.Key, static set => set.Value.Value);
        if (run.Get(_use)) file.Current = name;
        var done = file.Current == name ? $"Added profile {name}, which is the current one." : $"Added profile {name}. To make it the current one: raftlog profile use {name}";
        return run.ApplyAsync("ProfileAdd", new Change($"add profile {name} to {file.Location}", done, new Row { { "name", name }, { "current", file.Current == name } }, file.SaveAsync));
    }
}
