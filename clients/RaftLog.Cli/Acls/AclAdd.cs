using RaftLog.Admin.Planning;

namespace RaftLog.Cli.Acls;

/// <summary><c>raftlog acl add</c></summary>
internal sealed class AclAdd : Verb
{
    private readonly AclCommandOptions _aclOptions = new();

    public AclAdd()
        : base(
            "add",
            "Add ACLs that allow or deny operations on resources.\nOptions that take a value can be repeated.",
            "raftlog acl add --user alice --producer --topic orders",
            "raftlog acl add --user alice --consumer --topic orders --group billing",
            "raftlog acl add --user alice --operation read --topic eu. --prefixed"
        )
    {
        foreach (var option in _aclOptions.All)
            Add(option);
    }

    internal override async Task RunAsync(Invocation run)
    {
        var acls = _aclOptions.BuildAcls(run);
        if (acls.Select(AclCommandOptions.ProblemWith).OfType<string>().FirstOrDefault() is { } problem)
            throw run.UsageError(problem);

        // Unlike a topic's name, a group id or a transactional id can contain an asterisk.
        if (acls.Find(static acl => AccessRules.HasLiteralAsterisk(acl.Name)) is { } withAsterisk)
            run.Terminal.WriteLines(
                $"The * in {withAsterisk.Name} is not a wildcard. To match a prefix, remove the * and add --prefixed."
            );

        var admin = await run.ConnectAdminAsync();
        var summary = DisplayFormat.Count(acls.Count, "ACL");
        var change = new PlannedChange(
            $"add {summary}",
            $"Added {summary}.",
            new Row { { "rules", Cell.Table(acls.Select(AclCommandOptions.RowOf)) } },
            () => admin.CreateAclsAsync(acls, run.Token)
        );

        // Ask for confirmation: a deny ACL blocks running clients immediately.
        await (
            acls[0].Permission == AclPermission.Deny
                ? run.ConfirmAndApplyAsync("AclAdd", change)
                : run.ApplyAsync("AclAdd", change)
        );
    }
}
