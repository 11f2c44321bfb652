using RaftLog.Admin.Models;
using RaftLog.Admin.Planning;
using RaftLog.Coordination.Metadata;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Server.AdminApi.Requests;
using RaftLog.Server.Configuration;

namespace RaftLog.Server.AdminApi.Management;

/// <summary>Handles the <c>acls</c> routes.</summary>
internal static class AclBindingResource
{
    private const int AclsPerRequestMax = 1000;

    private static readonly ApiParameter Search = new(
        "search",
        "Only ACLs whose principal or resource name contains this text (case-insensitive)."
    );
    private static readonly ApiParameter Principal = new(
        "principal",
        "Only ACLs that apply to this principal, including the ACLs for User:*."
    );
    private static readonly ApiParameter ResourceType = ApiParameter.OneOf<BindingResource>(
        "resourceType",
        "Only ACLs for this resource type."
    );

    internal static ApiRoute[] Routes(ApiJson json) =>
        [
            ApiRoute.Get(
                "acls",
                "listAcls",
                "Lists ACLs",
                json.AclPage,
                ListAsync,
                Search,
                Principal,
                ResourceType,
                Paging.Size,
                Paging.Token
            ),
            ApiRoute.Post("acls", "createAcls", "Creates ACLs", json.AclBatch, json.ChangeReceipt, CreateAsync),
            ApiRoute.Post(
                "acls/delete",
                "deleteAcls",
                "Deletes exactly the given ACLs",
                json.AclBatch,
                json.ChangeReceipt,
                DeleteAsync
            ),
        ];

    private static Task<AclPage> ListAsync(ApiRequest request)
    {
        request.Caller.RequireOnCluster(ApiKey.DescribeAcls, AclOperation.Describe);
        var (search, principal) = (request.Text(Search), request.Text(Principal));
        var resourceType = (AclResource?)request.EnumValue<BindingResource>(ResourceType);
        var acls = request.Image.Acls.Where(acl =>
            (Paging.MatchesSearch(search, acl.Principal) || Paging.MatchesSearch(search, acl.Name))
            && (principal is null || acl.Principal == principal || acl.Principal == StandardAcl.WildcardPrincipal)
            && (resourceType is null || acl.Resource == resourceType)
        );
        var page = MetadataLists.PageOf(request, acls, static acl =>
            $"{acl.Principal}\0{acl.Resource}\0{acl.Name}\0{acl.Pattern}\0{acl.Operation}\0{acl.Permission}\0{acl.Host}"
        );
        var security = request.Services.Security;
        return Task.FromResult(
            new AclPage(
                security.Authorizer.ToString().ToLowerInvariant(),
                security.AllowsEveryoneIfNoAcl,
                [.. page.Items.Select(BindingOf)],
                page.Total,
                page.NextPageToken,
                page.Missing
            )
        );
    }

    private static async Task<ChangeReceipt> CreateAsync(ApiRequest request, AclBatch batch)
    {
        AuthorizeAndValidate(request, ApiKey.CreateAcls, batch);

        // The controller would create the valid ACLs of a batch and skip the others, such as a mistyped denial.
        foreach (var (index, acl) in batch.Acls.Index())
        {
            if (ProblemOf(acl) is { } problem)
                throw ApiException.Invalid($"Nothing was created, because ACL {index + 1} is invalid. {problem}");
        }

        var change = new CreateAclsRequest { Creations = [.. batch.Acls.Select(CreationOf)] };
        var response = await ManagementSteps.SendToControllerAsync<CreateAclsResponse>(
            request,
            change,
            version: 3,
            AuditedResourceOf(batch)
        );
        var failed = response.Results.Find(static row => row.ErrorCode != ErrorCode.None);
        return ManagementSteps.ReceiptOf(
            failed?.ErrorCode ?? ErrorCode.None,
            "The ACLs cannot be created",
            failed?.ErrorMessage
        );
    }

    private static async Task<ChangeReceipt> DeleteAsync(ApiRequest request, AclBatch batch)
    {
        AuthorizeAndValidate(request, ApiKey.DeleteAcls, batch);
        var change = new DeleteAclsRequest { Filters = [.. batch.Acls.Select(FilterOf)] };
        var response = await ManagementSteps.SendToControllerAsync<DeleteAclsResponse>(
            request,
            change,
            version: 3,
            AuditedResourceOf(batch)
        );
        var failed = response.FilterResults.Find(static row => row.ErrorCode != ErrorCode.None);
        var receipt = ManagementSteps.ReceiptOf(
            failed?.ErrorCode ?? ErrorCode.None,
            "The ACLs cannot be deleted",
            failed?.ErrorMessage
        );

        // Success for a mistyped ACL would wrongly suggest that access is revoked.
        var unmatched = response.FilterResults.FindIndex(static row => row.MatchingAcls.Count == 0);
        return unmatched < 0
            ? receipt
            : throw ApiException.NotFound(
                ErrorCode.ResourceNotFound,
                $"ACL {unmatched + 1} of the request does not exist. Compare it with the list. Any ACLs that matched were deleted."
            );
    }

    private static void AuthorizeAndValidate(ApiRequest request, ApiKey api, AclBatch batch)
    {
        request.Caller.RequireOnCluster(api, AclOperation.Alter);
        if (batch.Acls.Count is 0 or > AclsPerRequestMax)
            throw ApiException.Invalid($"The request has {batch.Acls.Count} ACLs. Send from 1 to {AclsPerRequestMax}.");
        ManagementSteps.RejectNulls(batch.Acls, "acls");
        if (request.Services.Security.Authorizer == AuthorizerKind.None)
            throw ApiException.Conflict(
                ErrorCode.SecurityDisabled,
                "ACLs are disabled. Set security.authorizer to acl or observe on every broker."
            );
    }

    private static string? ProblemOf(AclBinding acl) =>
        AccessRules.ProblemWithAcl(
            new(
                acl.Principal,
                (AclResource)acl.ResourceType,
                (AclPattern)acl.PatternType,
                acl.ResourceName,
                acl.Host,
                (AclOperation)acl.Operation,
                (AclPermission)acl.Permission
            )
        );

    private static string AuditedResourceOf(AclBatch batch) =>
        $"ACLs of {string.Join(", ", batch.Acls.Select(static acl => acl.Principal).Distinct())}";

    private static AclBinding BindingOf(StandardAcl acl) =>
        new(
            acl.Principal,
            (BindingOperation)acl.Operation,
            (BindingResource)acl.Resource,
            acl.Name,
            (BindingPattern)acl.Pattern,
            (BindingPermission)acl.Permission,
            acl.Host
        );

    private static CreateAclsRequest.AclCreation CreationOf(AclBinding acl) =>
        new()
        {
            Principal = acl.Principal,
            Operation = (sbyte)acl.Operation,
            ResourceType = (sbyte)acl.ResourceType,
            ResourceName = acl.ResourceName,
            ResourcePatternType = (sbyte)acl.PatternType,
            PermissionType = (sbyte)acl.Permission,
            Host = acl.Host,
        };

    private static DeleteAclsRequest.DeleteAclsFilter FilterOf(AclBinding acl) =>
        new()
        {
            ResourceTypeFilter = (sbyte)acl.ResourceType,
            ResourceNameFilter = acl.ResourceName,
            PatternTypeFilter = (sbyte)acl.PatternType,
            PrincipalFilter = acl.Principal,
            HostFilter = acl.Host,
            Operation = (sbyte)acl.Operation,
            PermissionType = (sbyte)acl.Permission,
        };
}
