namespace RaftLog.Cli.Acls;

/// <summary><c>raftlog acl list</c></summary>
internal sealed class AclList : Verb
{
    private readonly AclCommandOptions _words = new();

    public AclList()
        : base(
            "list",
            "List the rules, or those that hold for some users and resources.\nThese include rules for everybody, for all names, and for prefixes.",
            "raftlog acl list",
            "raftlog acl list --user alice --topic orders")
    {
        Aliases.Add("ls");
        foreach (var option in _words.Subjects) Add(option);
    }

    internal override async Task RunAsync(Invocation run)
    {
        var applies = _words.Applying(run);
        var rules = await (await run.ConnectAsync()).Admin.ListAclsAsync(ct: run.Token).Where(applies).ToListAsync(run.Token);
        run.Output.List("AclList", rules.Select(AclCommandOptions.RowOf), "There are no such rules. To make some: raftlog acl add --help");
    }
}
