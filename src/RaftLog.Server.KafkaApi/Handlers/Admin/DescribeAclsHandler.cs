using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Server.Cluster;
using RaftLog.Server.KafkaApi.Requests;
using RaftLog.Server.Security.Authorization;

namespace RaftLog.Server.KafkaApi.Handlers.Admin;

/// <summary>DescribeAcls (key 29), versions 1-3.</summary>
/// <remarks>
/// v1 adds patterns; v2 is flexible; v3 adds the User resource type. Without an authorizer it returns SECURITY_DISABLED
/// (KP-85), which makes UIs hide their ACL page. A filter with an unknown enum value matches nothing, whereas
/// DeleteAcls rejects it. Divergences from Kafka: none.
/// </remarks>
internal sealed class DescribeAclsHandler(IAuthorizer authorizer, IClusterMetadata cluster)
    : SyncRequestHandler<DescribeAclsRequest, DescribeAclsResponse>
{
    /// <summary>Kafka's exact message for this API. CreateAcls and DeleteAcls use a shorter one.</summary>
    private const string NoAuthorizer = "No Authorizer is configured on the broker";

    protected override DescribeAclsResponse Process(RequestContext context, DescribeAclsRequest request)
    {
        if (!authorizer.AllowsCluster(context, AclOperation.Describe))
            return BuildErrorResponse(context, request, ErrorCode.ClusterAuthorizationFailed);
        if (!authorizer.HasAcls)
            return Failed(context, ErrorCode.SecurityDisabled, NoAuthorizer);
        var filter = AccessRuleMapping.FilterOf(request);
        var resources = cluster
            .Image.Acls.Where(filter.Includes)
            .GroupBy(static rule => (rule.Resource, rule.Pattern, rule.Name));
        return new DescribeAclsResponse
        {
            Resources =
            [
                .. resources.Select(static rules => new DescribeAclsResponse.DescribeAclsResource
                {
                    ResourceType = (sbyte)rules.Key.Resource,
                    PatternType = (sbyte)rules.Key.Pattern,
                    ResourceName = rules.Key.Name,
                    Acls = [.. rules.Select(AccessRuleMapping.DescribedRowOf)],
                }),
            ],
        };
    }

    protected override DescribeAclsResponse BuildErrorResponse(
        RequestContext context,
        DescribeAclsRequest request,
        ErrorCode error
    ) => Failed(context, error, KafkaErrorMessages.Of(error));

    private static DescribeAclsResponse Failed(RequestContext context, ErrorCode error, string? message)
    {
        context.RecordError(error);
        return new() { ErrorCode = error, ErrorMessage = message };
    }
}
