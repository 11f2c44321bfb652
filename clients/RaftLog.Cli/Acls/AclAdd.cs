namespace RaftLog.Cli.Acls;

/// <summary><c>raftlog acl add</c></summary>
internal sealed class AclAdd : Verb
{
    private readonly AclCommandOptions _words = new();

    public AclAdd()
        : base(
            "add",
            "Add ACLs that allow or deny operations on resources.\nOptions that take a value can be repeated.",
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
            throw run.WrongUse("With --prefixed, * matches only names that start with an asterisk. Add the ACLs for * in a separate command.");
        if (rules.Find(static rule => rule.Name is [_, _, ..] && rule.Name.Contains('*', StringComparison.Ordinal)) is { } starred)
        {
            var hint = $"The * in {starred.Name} is not a wildcard. To match a prefix, remove the * and add --prefixed.";
            if (starred.Resource == AclResource.Topic) throw run.WrongUse(hint); // topic names cannot contain *, so the ACL would never match
            run.Terminal.Note(hint);
        }

        var admin = (await run.ConnectAsync()).Admin;
        var what = DisplayFormat.Count(rules.Count, "ACL");
        var change = new Change($"add {what}", $"Added {what}.", new Row { { "rules", Cell.Table(rules.Select(AclCommandOptions.RowOf)) } }, () => admin.CreateAclsAsync(rules, run.Token));

        // Ask for confirmation: a deny ACL blocks running clients immediately.
        await (rules[0].Permission == AclPermission.Deny ? run.ConfirmAndApplyAsync("AclAdd", change) : run.ApplyAsync("AclAdd", change));
    }
}
