namespace RaftLog.Cli.Profiles;

/// <summary><c>raftlog profile use</c></summary>
internal sealed class ProfileUse : Verb
{
    private readonly Argument<string?> _name = new("name")
    {
        Description = "The profile.",
        Arity = ArgumentArity.ZeroOrOne,
    };
    private readonly Option<bool> _none = new("--none")
    {
        Description = "Clear the current profile, so that commands default to localhost.",
    };

    public ProfileUse()
        : base(
            "use",
            "Set the current profile for all shells.\nTo select a profile for one shell, set RAFTLOG_PROFILE.",
            "raftlog profile use staging",
            "raftlog profile use --none"
        )
    {
        Add(_name, NameKind.Profile);
        Add(_none);
    }

    internal override Task RunAsync(Invocation run)
    {
        var (name, file) = (run.Get(_name), ProfileFile.Read(run));
        if (name is null != run.Get(_none))
            throw run.UsageError("Specify either NAME or --none.");
        if (name is not null)
            file.Find(name);
        file.Current = name;
        foreach (
            var variable in new[] { ProfileFile.Variable, run.Root.Connection.BootstrapServers.Variable }.Where(
                variable => run.CliEnvironment.Variable(variable) is not null
            )
        )
            run.Terminal.WriteInfo($"{variable} is set in this shell and overrides the current profile.");
        var what = name is null ? "no profile" : $"profile {name}";
        return run.ApplyAsync(
            "ProfileUse",
            new PlannedChange(
                $"use {what}",
                $"Commands use {what} from now on.",
                new Row { { "name", name } },
                file.SaveAsync
            )
        );
    }
}
