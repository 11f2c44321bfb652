namespace RaftLog.Cli.Acls;

/// <summary><c>raftlog acl add</c></summary>
internal sealed class AclAdd : Verb
{
    private readonly AclCommandOptions _words = new();

    public AclAdd()
        : base(
            "add",
            "Allow users operations on resources, or deny them.\nOptions that take a value may be given several times.",
            "raftlog acl add --user alice --producer --topic orders",
            "raftlog acl add --user alice --consumer --topic orders --group billing",
            "raftlog acl add --user alice --operation read --topic eu. --prefixed")
    {
        foreach (var option in _words.All) Add(option);
    }

    internal override async Task RunAsync(Invocation run)
    {
        var rules = _words.RulesOf(run);
        if (rules.Exists(static rule => rule is { Name: "*", Pattern: AclPattern.Prefixed }))
            throw run.WrongUse("With --prefixed, * is only the names that begin with a star. Add the rules for * by a command of their own.");
        if (rules.Find(static rule => rule.Name is [_, _, ..] && rule.Name.Contains('*', StringComparison.Ordinal)) is { } starred)
        {
            var hint = $"The * in {starred.Name} is no wildcard. For all names that begin alike, leave it out and add --prefixed.";
            if (starred.Resource == AclResource.Topic) throw run.WrongUse(hint); // topic names cannot contain *, so the ACL would never match
            run.Terminal.Note(hint);
        }

        var admin = (await run.ConnectAsync()).Admin;
        var what = DisplayFormat.Count(rules.Count, "rule");
        var change = new Change($"add {what}", $"Added {what}.", new Row { { "rules", Cell.Table(rules.Select(AclCommandOptions.RowOf)) } }, () => admin.CreateAclsAsync(rules, run.Token));

        // Ask for confirmation: a deny ACL blocks running clients immediately.
        await (rules[0].Permission == AclPermission.Deny ? run.ConfirmAndApplyAsync("AclAdd", change) : run.ApplyAsync("AclAdd", change));
    }
}
