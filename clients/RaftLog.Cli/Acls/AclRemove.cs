namespace RaftLog.Cli.Acls;

/// <summary><c>raftlog acl remove</c></summary>
internal sealed class AclRemove : Verb
{
    private readonly AclCommandOptions _words = new();

    public AclRemove()
        : base(
            "remove",
            "Remove the ACLs that acl add would create with the same options.\nWithout an operation, removes all allow ACLs for the given users and resources, or all deny ACLs with --deny.",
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
            throw new CliException(ExitCode.NotFound, "Nothing was removed.", "No ACL matches these names, pattern type and permission exactly.", "raftlog acl list");

        // Use one exact filter per ACL, so that only the displayed ACLs are deleted.
        var what = DisplayFormat.Count(rules.Count, "ACL");
        await run.ConfirmAndApplyAsync("AclRemove", new Change(
            $"remove {what}", $"Removed {what}.", new Row { { "rules", Cell.Table(rules.Select(AclCommandOptions.RowOf)) } }, () => admin.DeleteAclsAsync([.. rules.Select(AclFilter.Of)], run.Token)));
    }
}
