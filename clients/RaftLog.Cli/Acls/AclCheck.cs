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
        var requests = wanted.DistinctBy(static each => each with { Principal = "" }).ToList();
        var decisions = requests.ConvertAll(request => (Request: request, Acl: Decide(request, request.Host)));
        run.Output.List("AclCheck", decisions.Select(static each => RowOf(each.Request, each.Acl)), "");
        var otherHosts = (
            from host in acls.Select(static each => each.Host).Distinct()
            where
                decisions.Exists(each =>
                    each.Request.Host == StandardAcl.AnyHost && Allows(Decide(each.Request, host)) != Allows(each.Acl)
                )
            select host
        ).ToList();
        if (otherHosts.Count > 0)
            run.Terminal.WriteLines(
                $"Warning: the result differs for {Phrases.List(otherHosts)}. Check that with --host."
            );
        if (decisions.Count(static each => !Allows(each.Acl)) is > 0 and var denied)
            throw new CliException(
                ExitCode.Failed,
                $"The ACLs deny {DisplayFormat.Count(denied, "operation")}.",
                "A deny ACL wins over every allow ACL, and an operation without an ACL is denied. Super users, such as security.administrator, are exempt.",
                "To add ACLs: raftlog acl add --help"
            );

        // The cluster's permission to create or delete applies to every topic, despite its deny ACLs.
        StandardAcl? Decide(StandardAcl request, string host) =>
            request is { Resource: AclResource.Topic, Operation: AclOperation.Create or AclOperation.Delete }
            && DecideOne(request with { Resource = AclResource.Cluster, Name = StandardAcl.ClusterName }, host)
                is { Permission: AclPermission.Allow } onCluster
                ? onCluster
                : DecideAll(request, host);

        // A request for all operations or names is denied if one of them is.
        StandardAcl? DecideAll(StandardAcl request, string host) =>
            acls.Where(each => each.Permission == AclPermission.Deny && each.Resource == request.Resource)
                .Select(denial =>
                    request with
                    {
                        Operation = request.Operation == AclOperation.All ? denial.Operation : request.Operation,
                        Name = request.Name == "*" ? denial.Name : request.Name,
                    }
                )
                .Select(part => DecideOne(part, host))
                .FirstOrDefault(static each => each?.Permission == AclPermission.Deny)
            ?? DecideOne(request, host);

        StandardAcl? DecideOne(StandardAcl request, string host) =>
            new AclEvaluator(
                acls,
                user,
                IPAddress.TryParse(host, out var address) ? address : IPAddress.None,
                request.Operation,
                request.Resource,
                [.. principals[true]]
            ).Decide(request.Name);
    }

    private static bool Allows(StandardAcl? acl) => acl?.Permission == AclPermission.Allow;

    private static Row RowOf(StandardAcl request, StandardAcl? acl) =>
        new()
        {
            { "operation", AclCommandOptions.ToKebabCase(request.Operation) },
            { "resource", AclCommandOptions.ToKebabCase(request.Resource) },
            { "name", request.Name },
            { "host", request.Host },
            { "result", Allows(acl) ? "allowed" : "denied" },
            { "aclPrincipal", acl?.Principal },
            { "aclName", acl?.Name },
            { "aclPattern", acl is null ? null : AclCommandOptions.ToKebabCase(acl.Pattern) },
        };
}
