using Microsoft.Extensions.Logging;
using RaftLog.Coordination.Metadata;
using RaftLog.Coordination.Metadata.Records;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Server.Cluster;
using RaftLog.Server.KafkaApi.Requests;
using RaftLog.Server.Security.Authorization;

namespace RaftLog.Server.KafkaApi.Handlers.Admin;

/// <summary>AlterClientQuotas (key 49), versions 0-1.</summary>
/// <remarks>
/// Divergences from Kafka: IP entities cannot be host names, because brokers may resolve them differently. A duplicated
/// entity keeps all its quotas, whereas Kafka returns the same error but applies some of the changes.
/// </remarks>
internal sealed class AlterClientQuotasHandler(IAuthorizer authorizer, MetadataWriter writer, ILogger logger)
    : AsyncRequestHandler<AlterClientQuotasRequest, AlterClientQuotasResponse>(logger)
{
    protected override async Task<AlterClientQuotasResponse> ProcessAsync(
        RequestContext context,
        AlterClientQuotasRequest request
    )
    {
        if (!authorizer.AllowsCluster(context, AclOperation.AlterConfigs))
            return BuildErrorResponse(context, request, ErrorCode.ClusterAuthorizationFailed);
        var response = new AlterClientQuotasResponse();
        var alterations = new List<QuotaAlteration>();
        foreach (var entry in request.Entries)
        {
            var entity = QuotaEntities.Read(
                [.. entry.Entity.Select(static part => (part.EntityType, part.EntityName))],
                out var problem
            );
            if (entity is null)
                response.Entries.Add(RowOf(PartsOf(entry), ErrorCode.InvalidRequest, problem));
            else
                alterations.Add(
                    new(
                        entity,
                        [.. entry.Ops.Select(static op => new QuotaChange(op.Key, op.Remove ? null : op.Value))]
                    )
                );
        }

        var results = await writer.DecideAsync(
            machine => machine.DecideAlterQuotas([.. alterations], request.ValidateOnly),
            ControllerTimeouts.DefaultMs
        );
        response.Entries.AddRange(
            results.Select(static result => RowOf(QuotaEntities.PartsOf(result.Entity), result.Error, result.Message))
        );
        foreach (var row in response.Entries)
            context.RecordError(row.ErrorCode);
        return response;
    }

    protected override AlterClientQuotasResponse BuildErrorResponse(
        RequestContext context,
        AlterClientQuotasRequest request,
        ErrorCode error
    )
    {
        context.RecordError(error);
        return new AlterClientQuotasResponse
        {
            Entries = [.. request.Entries.Select(entry => RowOf(PartsOf(entry), error, KafkaErrorMessages.Of(error)))],
        };
    }

    private static IEnumerable<(string Type, string? Name)> PartsOf(AlterClientQuotasRequest.EntryData entry) =>
        entry.Entity.Select(static part => (part.EntityType, part.EntityName));

    private static AlterClientQuotasResponse.EntryData RowOf(
        IEnumerable<(string Type, string? Name)> entity,
        ErrorCode error,
        string? message
    ) =>
        new()
        {
            ErrorCode = error,
            ErrorMessage = message,
            Entity =
            [
                .. entity.Select(static part => new AlterClientQuotasResponse.EntityData
                {
                    EntityType = part.Type,
                    EntityName = part.Name,
                }),
            ],
        };
}
