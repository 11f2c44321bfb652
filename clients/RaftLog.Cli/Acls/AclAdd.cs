using RaftLog.Admin.Planning;

namespace RaftLog.Cli.Acls;

/// <summary><c>raftlog acl add</c></summary>
internal sealed class AclAdd : Verb
{
    private const string AllowEveryone = Configs.BrokerConfigs.AllowEveryoneIfNoAclFound;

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
        AclCommandOptions.WarnOfDeniedGroups(run, acls);

        var admin = await run.ConnectAdminAsync();
        var summary = DisplayFormat.Count(acls.Count, "ACL");
        var change = new PlannedChange(
            $"add {summary}",
            $"Added {summary}.",
            new Row { { "rules", Cell.Table(acls.Select(AclCommandOptions.RowOf)) } },
            () => admin.CreateAclsAsync(acls, run.Token)
        );

        var closed = await FindClosedResourcesAsync(run, admin, acls);
        if (closed.Count > 0)
            run.Terminal.WriteLines(
                $"Warning: the brokers set {AllowEveryone}. If it is true, the first ACL for {Phrases.List(closed)} locks out every client that has no ACL of its own. That can include you."
            );

        // A deny ACL blocks running clients immediately. A script's allow ACLs need no confirmation.
        await (
            acls[0].Permission == AclPermission.Deny || (closed.Count > 0 && run.CliEnvironment.IsStdinTerminal)
                ? run.ConfirmAndApplyAsync("AclAdd", change)
                : run.ApplyAsync("AclAdd", change)
        );
    }

    /// <summary>
    /// Names the wildcards and the cluster that get their first ACL, if resources without ACLs may be open. Kafka lists
    /// that setting only if it is set, and hides its value.
    /// </summary>
    private static async Task<List<string>> FindClosedResourcesAsync(
        Invocation run,
        AdminClient admin,
        List<AclRule> acls
    )
    {
        var broad = acls.FindAll(static acl =>
            acl.Resource == AclResource.Cluster || acl is { Name: "*", Pattern: AclPattern.Literal }
        );
        return broad.Count == 0 ? [] : await BestEffortQuery.RunAsync(run, AllowEveryone, FindAsync) ?? [];

        async Task<List<string>> FindAsync(CancellationToken ct)
        {
            var broker = (await admin.DescribeClusterAsync(ct)).Brokers.First(static each => !each.IsFenced);
            var configs = await admin.DescribeBrokerConfigAsync(broker.Id, ct);
            if (!configs.TryGetValue(AllowEveryone, out var setting) || setting.Value == "false")
                return [];
            var existing = await admin.ListAclsAsync(ct: ct).Select(ResourceOf).ToListAsync(ct);
            return
            [
                .. broad
                    .Select(ResourceOf)
                    .Except(existing)
                    .Select(static each =>
                        each.Type == AclResource.Cluster
                            ? "the cluster"
                            : $"every {each.Type.ToString().ToLowerInvariant()}"
                    ),
            ];
        }

        static (AclResource Type, string, AclPattern) ResourceOf(AclRule acl) => (acl.Resource, acl.Name, acl.Pattern);
    }
}
