using System.Collections.Immutable;
using Microsoft.Extensions.Logging;
using RaftLog.Coordination.Metadata;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Server.Cluster;
using RaftLog.Server.KafkaApi.Requests;
using RaftLog.Server.Security.Authorization;

namespace RaftLog.Server.KafkaApi.Handlers.Admin;

/// <summary>DeleteAcls (key 31), versions 1-3.</summary>
/// <remarks>v1 adds patterns; v2 is flexible; v3 adds the User resource type. Divergences from Kafka: none.</remarks>
internal sealed class DeleteAclsHandler(IAuthorizer authorizer, MetadataWriter writer, ILogger logger)
    : AclChangeHandler<DeleteAclsRequest, DeleteAclsResponse>(authorizer, logger)
{
    protected override async Task<DeleteAclsResponse> ChangeAsync(RequestContext context, DeleteAclsRequest request)
    {
        ImmutableArray<StandardAclFilter> filters = [.. request.Filters.Select(AccessRuleMapping.FilterOf)];
        var response = new DeleteAclsResponse();
        foreach (
            var result in await writer.DecideAsync(
                machine => machine.DecideDeleteAcls(filters),
                ControllerTimeouts.DefaultMs
            )
        )
        {
            context.RecordError(result.Error);
            response.FilterResults.Add(
                new DeleteAclsResponse.DeleteAclsFilterResult
                {
                    ErrorCode = result.Error,
                    ErrorMessage = result.Message,
                    MatchingAcls = [.. result.Deleted.Select(AccessRuleMapping.DeletedRowOf)],
                }
            );
        }

        return response;
    }

    protected override DeleteAclsResponse ResponseOf(DeleteAclsRequest request, ErrorCode error, string? message) =>
        new()
        {
            FilterResults =
            [
                .. request.Filters.Select(_ => new DeleteAclsResponse.DeleteAclsFilterResult
                {
                    ErrorCode = error,
                    ErrorMessage = message,
                }),
            ],
        };
}
