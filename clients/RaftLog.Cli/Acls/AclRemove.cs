using RaftLog.Cli.Status;

namespace RaftLog.Cli.Acls;

/// <summary><c>raftlog acl remove</c></summary>
internal sealed class AclRemove : Verb
{
    private readonly AclCommandOptions _aclOptions = new();

    public AclRemove()
        : base(
            "remove",
            "Remove the ACLs that acl add would create with the same options.\nWithout an operation, removes all allow ACLs for the given users and resources, or all deny ACLs with --deny.",
            "raftlog acl remove --user alice --producer --topic orders",
            "raftlog acl remove --user alice --dry-run"
        )
    {
        foreach (var option in _aclOptions.All)
            Add(option);
    }

    internal override async Task RunAsync(Invocation run)
    {
        var matches = _aclOptions.CreateRemoveFilter(run);
        var admin = await CurrentMetadata.ConnectAsync(run);
        var acls = await admin
            .ListAclsAsync(_aclOptions.CreateUserFilter(run), run.Token)
            .Where(matches)
            .ToListAsync(run.Token);
        if (acls.Count == 0)
            throw new CliException(
                ExitCode.NotFound,
                "Nothing was removed.",
                "No ACL matches these names, pattern type and permission exactly.",
                "raftlog acl list"
            );

        // Use one exact filter per ACL, so that only the displayed ACLs are deleted.
        var summary = DisplayFormat.Count(acls.Count, "ACL");
        await run.ConfirmAndApplyAsync(
            "AclRemove",
            new PlannedChange(
                $"remove {summary}",
                $"Removed {summary}.",
                new Row { { "rules", Cell.Table(acls.Select(AclCommandOptions.RowOf)) } },
                () => admin.DeleteAclsAsync([.. acls.Select(AclFilter.Of)], run.Token)
            )
        );
    }
}
