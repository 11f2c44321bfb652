using RaftLog.Protocol;
using RaftLog.Server.KafkaApi.Fetch;
using RaftLog.Server.KafkaApi.Requests;
using RaftLog.Server.KafkaApi.Shares;
using static RaftLog.Protocol.AclOperation;

namespace RaftLog.Server.KafkaApi.Handlers.ShareGroups;

/// <summary>
/// The share group APIs (KIP-932). Keys 83 to 87 are used only between Kafka's brokers, and are not served.
/// </summary>
internal static class ShareApis
{
    internal static IEnumerable<ServedApi> Rows(HandlerServices services, FetchDependencies fetch)
    {
        var (authorizer, cluster, groups, shares, logger) = (
            services.Authorizer,
            services.Cluster,
            services.Groups,
            services.Shares,
            services.Logger
        );
        var delivery = new ShareDependencies(
            fetch,
            services.Partitions,
            shares,
            new ShareSessionCache(services.Fetch.SessionPartitionsMax)
        );
        return
        [
            Row(ApiKey.ShareGroupHeartbeat, new ShareGroupHeartbeatHandler(authorizer, groups, shares), Read, Describe),
            Row(
                ApiKey.ShareGroupDescribe,
                new ShareGroupDescribeHandler(authorizer, groups, shares),
                Describe,
                Describe
            ),
            Row(ApiKey.ShareFetch, new ShareFetchHandler(delivery), Read, Read),
            Row(ApiKey.ShareAcknowledge, new ShareAcknowledgeHandler(delivery), Read, Read),
            Row(
                ApiKey.DescribeShareGroupOffsets,
                new DescribeShareGroupOffsetsHandler(authorizer, cluster, groups, shares, logger),
                Describe,
                Describe,
                RequestOrder.Exclusive
            ),
            Row(
                ApiKey.AlterShareGroupOffsets,
                new AlterShareGroupOffsetsHandler(authorizer, cluster, groups, shares, logger),
                Read,
                Read,
                RequestOrder.Exclusive
            ),
            Row(
                ApiKey.DeleteShareGroupOffsets,
                new DeleteShareGroupOffsetsHandler(authorizer, cluster, groups, shares, logger),
                Delete,
                Read,
                RequestOrder.Exclusive
            ),
        ];
    }

    private static ServedApi Row(
        ApiKey key,
        IRequestHandler handler,
        AclOperation onGroup,
        AclOperation onTopic,
        RequestOrder order = RequestOrder.Concurrent
    ) => new(key, order, [new(onGroup, AclResource.Group), new(onTopic, AclResource.Topic)], handler);
}
