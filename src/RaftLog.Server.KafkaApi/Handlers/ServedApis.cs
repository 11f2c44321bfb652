using RaftLog.Protocol;
using RaftLog.Server.KafkaApi.Fetch;
using RaftLog.Server.KafkaApi.Handlers.Admin;
using RaftLog.Server.KafkaApi.Handlers.ConsumerGroups;
using RaftLog.Server.KafkaApi.Handlers.ShareGroups;
using RaftLog.Server.KafkaApi.Handlers.Transactions;
using RaftLog.Server.KafkaApi.Produce;
using RaftLog.Server.KafkaApi.Requests;
using RaftLog.Server.Security.Authorization;
using static RaftLog.Protocol.AclOperation;

namespace RaftLog.Server.KafkaApi.Handlers;

/// <summary>
/// The list of all APIs that the broker serves. To add an API, start with a row here; see CONTRIBUTING.md.
/// </summary>
internal static class ServedApis
{
    /// <summary>The table for a broker built from <paramref name="services"/>.</summary>
    internal static ApiTable Build(HandlerServices services)
    {
        var authorizer = services.Authorizer;
        var cluster = services.Cluster;
        var logger = services.Logger;
        var time = services.Time;
        var partitions = services.Partitions;
        var leadership = services.Leadership;
        var produce = new ProduceDependencies(
            services.Deadlines,
            services.Metrics,
            services.Taps,
            services.DecompressedBytesMax
        )
        {
            SchemaIds = services.SubjectIds is { } ids ? new(ids, services.DecompressedBytesMax) : null,
        };
        var fetch = new FetchDependencies(
            authorizer,
            cluster,
            leadership,
            services.Quotas,
            services.Deadlines,
            services.Blocking,
            services.Metrics,
            services.Taps,
            services.Fetch,
            time,
            logger
        );
        ApiTable? table = null;
        table = new ApiTable([
            Concurrent(
                ApiKey.Produce,
                new ProduceHandler(
                    authorizer,
                    cluster,
                    partitions,
                    leadership,
                    services.Transactions,
                    services.Payloads,
                    services.Calendar,
                    produce
                ),
                OnTopic(Write),
                TransactionApis.OnId(Write)
            ),
            Concurrent(
                ApiKey.Fetch,
                new FetchHandler(authorizer, cluster, partitions, services.Fetch, time, fetch),
                OnTopic(Read)
            ),
            Concurrent(
                ApiKey.ListOffsets,
                new ListOffsetsHandler(authorizer, cluster, partitions, services.Blocking, time, logger),
                OnTopic(Describe)
            ),
            Concurrent(
                ApiKey.Metadata,
                new MetadataHandler(authorizer, cluster, leadership, services.Quotas, services.Audit, time, logger),
                OnTopic(Describe),
                OnTopic(Create),
                OnCluster(Create)
            ),
            // table is not null when the handler reads it: it is assigned before any request can arrive.
            Concurrent(ApiKey.ApiVersions, new ApiVersionsHandler(cluster, services.Metrics, () => table!)),
            Concurrent(ApiKey.SaslHandshake, new SaslHandshakeHandler(logger)),
            new(
                ApiKey.SaslAuthenticate,
                Apis.AdvertisedVersions(ApiKey.SaslAuthenticate),
                RequestOrder.Exclusive,
                [],
                new SaslAuthenticateHandler(logger)
            ),
            Concurrent(
                ApiKey.InitProducerId,
                new InitProducerIdHandler(authorizer, cluster, services.Transactions, logger),
                OnCluster(IdempotentWrite),
                OnTopic(Write),
                TransactionApis.OnId(Write)
            ),
            Concurrent(
                ApiKey.OffsetForLeaderEpoch,
                new OffsetForLeaderEpochHandler(authorizer, cluster, partitions),
                OnCluster(ClusterAction),
                OnTopic(Describe)
            ),
            Concurrent(
                ApiKey.DescribeProducers,
                new DescribeProducersHandler(authorizer, cluster, partitions, logger),
                OnTopic(Read)
            ),
            .. AdminApis.Rows(services),
            .. GroupApis.Rows(services),
            .. ShareApis.Rows(services, fetch),
            .. TransactionApis.Rows(services),
        ]);
        return table;
    }

    private static AccessCheck OnTopic(AclOperation operation) => new(operation, AclResource.Topic);

    private static AccessCheck OnCluster(AclOperation operation) => new(operation, AclResource.Cluster);

    private static ServedApi Concurrent(ApiKey key, IRequestHandler handler, params AccessCheck[] checks) =>
        new(key, Apis.AdvertisedVersions(key), RequestOrder.Concurrent, checks, handler);
}
