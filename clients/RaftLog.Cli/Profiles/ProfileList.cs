namespace RaftLog.Cli.Profiles;

/// <summary><c>raftlog profile list</c></summary>
internal sealed class ProfileList : Verb
{
    public ProfileList()
        : base("list", "List your profiles.", "raftlog profile list") => Aliases.Add("ls");

    internal override Task RunAsync(Invocation run)
    {
        var (file, options) = (ProfileFile.Read(run), run.Root.Connection);
        var rows = file.Profiles.Select(profile => new Row
        {
            { "name", profile.Key },
            { "current", profile.Key == file.Current },
            { "bootstrapServers", profile.Value.GetValueOrDefault(options.BootstrapServers.Key) },
            { "user", profile.Value.GetValueOrDefault(options.SaslUser.Key) },
        });
        run.Output.List(
            "ProfileList",
            rows,
            "There are no profiles. To create one: raftlog profile add NAME -b HOST:PORT"
        );
        return Task.CompletedTask;
    }
}
