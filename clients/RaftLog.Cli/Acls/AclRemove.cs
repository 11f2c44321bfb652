namespace RaftLog.Cli.Acls;

/// <summary><c>raftlog acl remove</c></summary>
internal sealed class AclRemove : Verb
{
    private readonly AclCommandOptions _words = new();

    public AclRemove()
        : base(
            "remove",
            "Remove the rules that the same words would add.\nWithout an operation it removes all that name these users and resources; those that deny only with --deny.",
            "raftlog acl remove --user alice --producer --topic orders",
            "raftlog acl remove --user alice --dry-run")
    {
        foreach (var option in _words.All) Add(option);
    }

    internal override async Task RunAsync(Invocation run)
    {
        var isNamed = _words.Named(run);
        var admin = (await run.ConnectAsync()).Admin;
        var rules = await admin.ListAclsAsync(ct: run.Token).Where(isNamed).ToListAsync(run.Token);
        if (rules.Count == 0)
            throw new CliException(ExitCode.NotFound, "Nothing was removed.", "No rule has exactly these names, this pattern and this permission.", "raftlog acl list");

        // Use one exact filter per ACL, so that only the displayed ACLs are deleted.
        var what = DisplayFormat.Count(rules.Count, "rule");
        await run.ConfirmAndApplyAsync("AclRemove", new Change(
            $"remove {what}", $"Removed {what}.", new Row { { "rules", Cell.Table(rules.Select(AclCommandOptions.RowOf)) } }, () => admin.DeleteAclsAsync([.. rules.Select(AclFilter.Of)], run.Token)));
    }
}
