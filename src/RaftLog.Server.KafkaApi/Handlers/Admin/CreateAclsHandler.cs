using System.Collections.Immutable;
using Microsoft.Extensions.Logging;
using RaftLog.Coordination.Metadata;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Server.Cluster;
using RaftLog.Server.KafkaApi.Requests;
using RaftLog.Server.Security.Authorization;

namespace RaftLog.Server.KafkaApi.Handlers.Admin;

/// <summary>CreateAcls (key 30), versions 1-3.</summary>
/// <remarks>
/// v1 adds prefixed patterns; v2 is flexible; v3 adds the User resource type. Divergences from Kafka: filter-only
/// values are rejected with an explanatory message.
/// </remarks>
internal sealed class CreateAclsHandler(IAuthorizer authorizer, MetadataWriter writer, ILogger logger)
    : AclChangeHandler<CreateAclsRequest, CreateAclsResponse>(authorizer, logger)
{
    protected override async Task<CreateAclsResponse> ChangeAsync(RequestContext context, CreateAclsRequest request)
    {
        ImmutableArray<StandardAcl> rules = [.. request.Creations.Select(AccessRuleMapping.RuleOf)];
        var response = new CreateAclsResponse();
        foreach (
            var result in await writer.DecideAsync(
                machine => machine.DecideCreateAcls(rules),
                ControllerTimeouts.DefaultMs
            )
        )
        {
            context.RecordError(result.Error);
            response.Results.Add(
                new CreateAclsResponse.AclCreationResult { ErrorCode = result.Error, ErrorMessage = result.Message }
            );
        }

        return response;
    }

    protected override CreateAclsResponse ResponseOf(CreateAclsRequest request, ErrorCode error, string? message) =>
        new()
        {
            Results =
            [
                .. request.Creations.Select(_ => new CreateAclsResponse.AclCreationResult
                {
                    ErrorCode = error,
                    ErrorMessage = message,
                }),
            ],
        };
}
