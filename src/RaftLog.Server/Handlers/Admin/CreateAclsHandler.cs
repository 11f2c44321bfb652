using System.Collections.Immutable;
using RaftLog.Coordination.Metadata;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Server.Forwarding;
using RaftLog.Server.Requests;

namespace RaftLog.Server.Handlers.Admin;

/// <summary>CreateAcls (key 30), versions 1-3.</summary>
/// <remarks>
/// v1 prefixed patterns; v2 flexible; v3 the User resource type. Divergences from Kafka: filter-only values are rejected with an explanatory message.
/// </remarks>
internal sealed class CreateAclsHandler(HandlerServices services) : AclChangeHandler<CreateAclsRequest, CreateAclsResponse>(services)
{
    /// <inheritdoc/>
    protected override async Task<CreateAclsResponse> ChangeAsync(RequestContext context, CreateAclsRequest request)
    {
        ImmutableArray<StandardAcl> rules = [.. request.Creations.Select(AccessRuleMapping.RuleOf)];
        var response = new CreateAclsResponse();
        foreach (var result in await DecideAsync(machine => machine.DecideCreateRules(rules), ControllerTimeouts.DefaultMs))
        {
            context.Note(result.Error);
            response.Results.Add(new CreateAclsResponse.AclCreationResult { ErrorCode = result.Error, ErrorMessage = result.Message });
        }

        return response;
    }

    /// <inheritdoc/>
    protected override CreateAclsResponse ResponseOf(CreateAclsRequest request, ErrorCode error, string? message) => new()
    {
        Results = [.. request.Creations.Select(_ => new CreateAclsResponse.AclCreationResult { ErrorCode = error, ErrorMessage = message })],
    };
}
