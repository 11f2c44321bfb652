using RaftLog.Coordination.Metadata;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Server.Cluster;
using RaftLog.Server.KafkaApi.Requests;
using RaftLog.Server.Security.Authorization;

namespace RaftLog.Server.KafkaApi.Handlers.Admin;

/// <summary>DescribeClientQuotas (key 48), versions 0-1.</summary>
/// <remarks>
/// Returns the configured quotas, not a client's effective quota. A strict filter without components matches nothing.
/// Divergences from Kafka: none.
/// </remarks>
internal sealed class DescribeClientQuotasHandler(IAuthorizer authorizer, IClusterMetadata cluster)
    : SyncRequestHandler<DescribeClientQuotasRequest, DescribeClientQuotasResponse>
{
    protected override DescribeClientQuotasResponse Process(RequestContext context, DescribeClientQuotasRequest request)
    {
        if (!authorizer.AllowsCluster(context, AclOperation.DescribeConfigs))
            return BuildErrorResponse(context, request, ErrorCode.ClusterAuthorizationFailed);
        if (QuotaFilter.Read(request, out var rejection) is not { } filter)
            return BuildErrorResponse(context, rejection.Error, rejection.Text);
        var quotas = cluster.Image.Quotas.Where(row => filter.Matches(row.Key));
        return new DescribeClientQuotasResponse
        {
            Entries = [.. quotas.Select(static row => RowOf(row.Key, row.Value))],
        };
    }

    protected override DescribeClientQuotasResponse BuildErrorResponse(
        RequestContext context,
        DescribeClientQuotasRequest request,
        ErrorCode error
    ) => BuildErrorResponse(context, error, KafkaErrorMessages.Of(error));

    private static DescribeClientQuotasResponse BuildErrorResponse(
        RequestContext context,
        ErrorCode error,
        string? text
    )
    {
        context.RecordError(error);
        return new DescribeClientQuotasResponse
        {
            ErrorCode = error,
            ErrorMessage = text,
            Entries = null,
        };
    }

    private static DescribeClientQuotasResponse.EntryData RowOf(
        QuotaEntity entity,
        IEnumerable<KeyValuePair<string, double>> quotas
    ) =>
        new()
        {
            Entity =
            [
                .. QuotaEntities
                    .PartsOf(entity)
                    .Select(static part => new DescribeClientQuotasResponse.EntityData
                    {
                        EntityType = part.Type,
                        EntityName = part.Name,
                    }),
            ],
            Values =
            [
                .. quotas.Select(static quota => new DescribeClientQuotasResponse.ValueData
                {
                    Key = quota.Key,
                    Value = quota.Value,
                }),
            ],
        };
}
