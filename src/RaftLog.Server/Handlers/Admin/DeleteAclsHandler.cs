using System.Collections.Immutable;
using RaftLog.Coordination.Metadata;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Server.Forwarding;
using RaftLog.Server.Requests;

namespace RaftLog.Server.Handlers.Admin;

/// <summary>DeleteAcls (key 31), versions 1-3.</summary>
/// <remarks>v1 patterns; v2 flexible; v3 the User resource type. Divergences from Kafka: none.</remarks>
internal sealed class DeleteAclsHandler(HandlerServices services) : AclChangeHandler<DeleteAclsRequest, DeleteAclsResponse>(services)
{
    /// <inheritdoc/>
    protected override async Task<DeleteAclsResponse> ChangeAsync(RequestContext context, DeleteAclsRequest request)
    {
        ImmutableArray<StandardAclFilter> filters = [.. request.Filters.Select(AccessRuleMapping.FilterOf)];
        var response = new DeleteAclsResponse();
        foreach (var result in await DecideAsync(machine => machine.DecideDeleteRules(filters), ControllerTimeouts.DefaultMs))
        {
            context.Note(result.Error);
            response.FilterResults.Add(new DeleteAclsResponse.DeleteAclsFilterResult
            {
                ErrorCode = result.Error,
                ErrorMessage = result.Message,
                MatchingAcls = [.. result.Deleted.Select(AccessRuleMapping.DeletedRowOf)],
            });
        }

        return response;
    }

    /// <inheritdoc/>
    protected override DeleteAclsResponse ResponseOf(DeleteAclsRequest request, ErrorCode error, string? message) => new()
    {
        FilterResults =
            [.. request.Filters.Select(_ => new DeleteAclsResponse.DeleteAclsFilterResult { ErrorCode = error, ErrorMessage = message })],
    };
}
