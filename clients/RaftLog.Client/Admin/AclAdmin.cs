namespace RaftLog.Client.Admin;

/// <summary>Implements the ACL operations of <see cref="AdminClient"/>.</summary>
internal sealed class AclAdmin(AdminCalls calls)
{
    internal async Task<IEnumerable<AclRule>> ListAsync(AclFilter filter, CancellationToken ct)
    {
        var request = new DescribeAclsRequest
        {
            PrincipalFilter = filter.Principal,
            Operation = (sbyte)filter.Operation,
            ResourceTypeFilter = (sbyte)filter.Resource,
            ResourceNameFilter = filter.Name,
            PatternTypeFilter = (sbyte)filter.Pattern,
            HostFilter = filter.Host,
            PermissionType = (sbyte)filter.Permission,
        };
        var response = await calls
            .ReadAnyAsync<DescribeAclsRequest, DescribeAclsResponse>(
                calls.NewDeadline("Listing ACLs"),
                request,
                static r => AdminCalls.ProblemOf(r.ErrorCode, r.ErrorMessage),
                ct
            )
            .ConfigureAwait(false);
        return response
            .Resources.SelectMany(
                static r => r.Acls,
                static (resource, acl) =>
                    new AclRule(
                        acl.Principal,
                        (AclOperation)acl.Operation,
                        (AclResource)resource.ResourceType,
                        resource.ResourceName
                    )
                    {
                        Pattern = (AclPattern)resource.PatternType,
                        Host = acl.Host,
                        Permission = (AclPermission)acl.PermissionType,
                    }
            )
            .OrderBy(static r => r.Principal, StringComparer.Ordinal)
            .ThenBy(static r => r.Resource)
            .ThenBy(static r => r.Name, StringComparer.Ordinal)
            .ThenBy(static r => (r.Pattern, r.Operation, r.Permission))
            .ThenBy(static r => r.Host, StringComparer.Ordinal);
    }

    internal Task CreateAsync(IEnumerable<AclRule> rules, CancellationToken ct) =>
        calls.RequestAnyAsync<CreateAclsRequest, CreateAclsResponse>(
            calls.NewDeadline("Creating ACLs"),
            new CreateAclsRequest
            {
                Creations =
                [
                    .. rules.Select(static rule => new CreateAclsRequest.AclCreation
                    {
                        Principal = rule.Principal,
                        Operation = (sbyte)rule.Operation,
                        ResourceType = (sbyte)rule.Resource,
                        ResourceName = rule.Name,
                        ResourcePatternType = (sbyte)rule.Pattern,
                        Host = rule.Host,
                        PermissionType = (sbyte)rule.Permission,
                    }),
                ],
            },
            static (response, _) =>
                AdminCalls.FirstProblem(response.Results.Select(static r => (r.ErrorCode, r.ErrorMessage))),
            ct
        );

    internal Task DeleteAsync(IEnumerable<AclFilter> filters, CancellationToken ct) =>
        calls.RequestAnyAsync<DeleteAclsRequest, DeleteAclsResponse>(
            calls.NewDeadline("Deleting ACLs"),
            new DeleteAclsRequest
            {
                Filters =
                [
                    .. filters.Select(static filter => new DeleteAclsRequest.DeleteAclsFilter
                    {
                        PrincipalFilter = filter.Principal,
                        Operation = (sbyte)filter.Operation,
                        ResourceTypeFilter = (sbyte)filter.Resource,
                        ResourceNameFilter = filter.Name,
                        PatternTypeFilter = (sbyte)filter.Pattern,
                        HostFilter = filter.Host,
                        PermissionType = (sbyte)filter.Permission,
                    }),
                ],
            },
            static (response, _) =>
                AdminCalls.FirstProblem(
                    response.FilterResults.SelectMany(static filter =>
                        filter
                            .MatchingAcls.Select(static r => (r.ErrorCode, r.ErrorMessage))
                            .Prepend((filter.ErrorCode, filter.ErrorMessage))
                    )
                ),
            ct
        );
}
