using System.Collections.Immutable;
using System.Net;
using RaftLog.Admin;
using RaftLog.Admin.Planning;
using RaftLog.Cli.Status;
using RaftLog.Coordination.Metadata;

namespace RaftLog.Cli.Acls;

/// <summary><c>raftlog acl check</c></summary>
internal sealed class AclCheck : Verb
{
    private readonly AclCommandOptions _aclOptions = new();

    public AclCheck()
        : base(
            "check",
            "Show which ACL allows or denies a user's operations, and fail if any is denied.\nName each of the user's groups with --user-group. Super users and security.allowEveryoneIfNoAcl are not considered.",
            "raftlog acl check --user alice --producer --topic orders",
            "raftlog acl check --user alice --user-group finance --operation read --topic orders"
        )
    {
        foreach (var option in _aclOptions.RequestOptions)
            Add(option);
    }

    internal override async Task RunAsync(Invocation run)
    {
        var wanted = _aclOptions.BuildAcls(run).ConvertAll(AclCommandOptions.ToStandard);
        if (wanted.Select(AccessRules.ProblemWithAcl).OfType<string>().FirstOrDefault() is { } problem)
            throw run.UsageError(problem);
        var principals = wanted
            .DistinctBy(static each => each.Principal)
            .ToLookup(static each => each.IsForGroup, static each => each.Principal);
        if (principals[false].Skip(1).Any())
            throw run.UsageError("Check one --user at a time.");
        var user = principals[false].FirstOrDefault() ?? StandardAcl.WildcardPrincipal;
        var listed = await (await CurrentMetadata.ConnectAsync(run))
            .ListAclsAsync(ct: run.Token)
            .ToListAsync(run.Token);
        var acls = listed.Select(AclCommandOptions.ToStandard).ToImmutableSortedSet(StandardAcl.Order);
        var decisions = (
            from request in wanted.DistinctBy(static each => each with { Principal = "" })
            let address = request.Host == StandardAcl.AnyHost ? IPAddress.None : IPAddress.Parse(request.Host)
            let evaluator = new AclEvaluator(
                acls,
                user,
                address,
                request.Operation,
                request.Resource,
                [.. principals[true]]
            )
            select (Request: request, Acl: evaluator.Decide(request.Name))
        ).ToList();
        run.Output.List("AclCheck", decisions.Select(static each => RowOf(each.Request, each.Acl)), "");
        if (decisions.Count(static each => each.Acl?.Permission != AclPermission.Allow) is > 0 and var denied)
            throw new CliException(
                ExitCode.Failed,
                $"The ACLs deny {DisplayFormat.Count(denied, "operation")}.",
                "A deny ACL wins over every allow ACL, and an operation without an ACL is denied.",
                "To add ACLs: raftlog acl add --help"
            );
    }

    private static Row RowOf(StandardAcl request, StandardAcl? acl) =>
        new()
        {
            { "operation", AclCommandOptions.ToKebabCase(request.Operation) },
            { "resource", AclCommandOptions.ToKebabCase(request.Resource) },
            { "name", request.Name },
            { "host", request.Host },
            { "result", acl?.Permission == AclPermission.Allow ? "allowed" : "denied" },
            { "aclPrincipal", acl?.Principal },
            { "aclName", acl?.Name },
            { "aclPattern", acl is null ? null : AclCommandOptions.ToKebabCase(acl.Pattern) },
        };
}
