using RaftLog.Cli.Status;

namespace RaftLog.Cli.Acls;

/// <summary><c>raftlog acl list</c></summary>
internal sealed class AclList : Verb
{
    private readonly AclCommandOptions _aclOptions = new();

    public AclList()
        : base(
            "list",
            "List all ACLs, or the ACLs that apply to the given users and resources.\nMatching wildcard and prefixed ACLs are included.",
            "raftlog acl list",
            "raftlog acl list --user alice --topic orders"
        )
    {
        Aliases.Add("ls");
        foreach (var option in _aclOptions.PrincipalAndResourceOptions)
            Add(option);
    }

    internal override async Task RunAsync(Invocation run)
    {
        var applies = _aclOptions.CreateListFilter(run);
        var acls = await (await CurrentMetadata.ConnectAsync(run))
            .ListAclsAsync(ct: run.Token)
            .Where(applies)
            .ToListAsync(run.Token);
        run.Output.List(
            "AclList",
            acls.Select(AclCommandOptions.RowOf),
            "No matching ACLs found. To add ACLs: raftlog acl add --help"
        );
    }
}
