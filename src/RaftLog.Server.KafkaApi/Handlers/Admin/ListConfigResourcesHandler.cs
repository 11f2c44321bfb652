using System.Globalization;
using RaftLog.Configs;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Server.Cluster;
using RaftLog.Server.KafkaApi.Requests;
using RaftLog.Server.Security.Authorization;

namespace RaftLog.Server.KafkaApi.Handlers.Admin;

/// <summary>ListConfigResources (key 74), versions 0-1.</summary>
/// <remarks>
/// v0 lists client metrics subscriptions, which is always empty. v1 lists the requested resource types (KIP-1142), or
/// all types if none is given. Divergences from Kafka: none.
/// </remarks>
internal sealed class ListConfigResourcesHandler(IAuthorizer authorizer, IClusterMetadata cluster)
    : SyncRequestHandler<ListConfigResourcesRequest, ListConfigResourcesResponse>
{
    private static readonly ConfigResourceType[] Supported =
    [
        ConfigResourceType.Topic,
        ConfigResourceType.Broker,
        ConfigResourceType.BrokerLogger,
        ConfigResourceType.ClientMetrics,
        ConfigResourceType.Group,
    ];

    protected override ListConfigResourcesResponse Process(RequestContext context, ListConfigResourcesRequest request)
    {
        if (!authorizer.AllowsCluster(context, AclOperation.DescribeConfigs))
            return BuildErrorResponse(context, request, ErrorCode.ClusterAuthorizationFailed);
        var types = TypesOf(context, request);
        if (!types.TrueForAll(static type => Supported.Contains(type)))
            return BuildErrorResponse(context, request, ErrorCode.UnsupportedVersion);
        var image = cluster.Image;
        var response = new ListConfigResourcesResponse();
        foreach (var type in types)
        {
            var names = type switch
            {
                ConfigResourceType.Topic => image.TopicsByName.Keys,
                ConfigResourceType.Group => image.GroupConfigs.Keys,
                ConfigResourceType.Broker or ConfigResourceType.BrokerLogger => image.Brokers.Keys.Select(static id =>
                    id.ToString(CultureInfo.InvariantCulture)
                ),
                _ => [],
            };
            foreach (var name in names)
                response.ConfigResources.Add(
                    new ListConfigResourcesResponse.ConfigResource { ResourceName = name, ResourceType = (sbyte)type }
                );
        }

        return response;
    }

    protected override ListConfigResourcesResponse BuildErrorResponse(
        RequestContext context,
        ListConfigResourcesRequest request,
        ErrorCode error
    )
    {
        context.RecordError(error);
        return new ListConfigResourcesResponse { ErrorCode = error };
    }

    private static List<ConfigResourceType> TypesOf(RequestContext context, ListConfigResourcesRequest request)
    {
        if (context.Version == 0)
            return [ConfigResourceType.ClientMetrics];
        return request.ResourceTypes.Count == 0
            ? [.. Supported]
            : [.. request.ResourceTypes.Distinct().Select(static type => (ConfigResourceType)type)];
    }
}
