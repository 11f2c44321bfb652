namespace RaftLog.Cli.Profiles;

/// <summary><c>raftlog profile remove</c></summary>
internal sealed class ProfileRemove : Verb
{
    private readonly Argument<string> _name = Values.NameArgument("name", "The profile.");

    public ProfileRemove()
        : base(
            "remove",
            "Remove a profile. Its certificate and secret files are not deleted.",
            "raftlog profile remove staging"
        ) => Add(_name, NameKind.Profile);

    internal override Task RunAsync(Invocation run)
    {
        var (name, file) = (run.Get(_name), ProfileFile.Read(run));
        file.Find(name);
        file.Profiles.Remove(name);
        var wasCurrent = file.Current == name;
        if (wasCurrent)
            file.Current = null;
        var done = wasCurrent
            ? $"Removed profile {name}. There is no current profile now."
            : $"Removed profile {name}.";
        return run.ConfirmAndApplyAsync(
            "ProfileRemove",
            new PlannedChange(
                $"remove profile {name} from {file.Location}",
                done,
                new Row { { "name", name } },
                file.SaveAsync
            )
        );
    }
}
