using RaftLog.Protocol;
using RaftLog.Server.KafkaApi.Fetch;
using RaftLog.Server.KafkaApi.Handlers.Admin;
using RaftLog.Server.KafkaApi.Handlers.ConsumerGroups;
using RaftLog.Server.KafkaApi.Handlers.ShareGroups;
using RaftLog.Server.KafkaApi.Handlers.Transactions;
using RaftLog.Server.KafkaApi.Legacy;
using RaftLog.Server.KafkaApi.Produce;
using RaftLog.Server.KafkaApi.Requests;
using static RaftLog.Protocol.AclOperation;
using static RaftLog.Server.KafkaApi.Requests.ServedApi;
using static RaftLog.Server.Security.Authorization.AccessCheck;

namespace RaftLog.Server.KafkaApi.Handlers;

/// <summary>
/// The list of all APIs that the broker serves. To add an API, start with a row here; see CONTRIBUTING.md.
/// </summary>
internal static class ServedApis
{
    internal static ApiTable Build(HandlerServices services)
    {
        var authorizer = services.Authorizer;
        var cluster = services.Cluster;
        var logger = services.Logger;
        var time = services.Time;
        var leadership = services.Leadership;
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
            services.Random,
            logger
        );
        ApiTable? table = null;
        ServedApi[] rows =
        [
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
            Exclusive(ApiKey.SaslAuthenticate, new SaslAuthenticateHandler(logger)),
            Concurrent(
                ApiKey.InitProducerId,
                new InitProducerIdHandler(authorizer, cluster, services.Transactions, logger),
                OnCluster(IdempotentWrite),
                OnTopic(Write),
                OnTransactionalId(Write)
            ),
            .. PartitionApis(services, fetch),
            .. new AdminApis(services).Rows(),
            .. GroupApis.Rows(services),
            .. ShareApis.Rows(services, fetch),
            .. TransactionApis.Rows(services),
        ];
        return table = new ApiTable(services.ServesLegacyVersions ? rows.Select(LegacyOf(services).AddTo) : rows);
    }

    private static LegacyApis LegacyOf(HandlerServices services) =>
        new(
            new LegacyProduce(services.Authorizer, OffloadOf(services), services.DecompressedBytesMax, services.Time),
            new LegacyFetch(
                services.Cluster,
                services.Blocking,
                services.Quotas,
                services.Taps,
                services.Fetch,
                services.Time,
                services.Logger
            ),
            services.Metrics,
            services.Time,
            services.Logger
        );

    private static RecompressionOffload OffloadOf(HandlerServices services) =>
        new(services.Cluster, services.Blocking, services.Quotas, services.Time, services.Logger);

    /// <summary>The APIs that a partition's replica serves.</summary>
    private static ServedApi[] PartitionApis(HandlerServices services, FetchDependencies fetch)
    {
        var (authorizer, cluster, partitions) = (services.Authorizer, services.Cluster, services.Partitions);
        var produce = new ProduceDependencies(
            services.Deadlines,
            services.Metrics,
            services.Taps,
            services.DecompressedBytesMax
        )
        {
            SchemaIds = services.SubjectIds is { } ids ? new(ids, services.DecompressedBytesMax) : null,
        };
        return
        [
            Concurrent(
                ApiKey.Produce,
                new ProduceHandler(
                    authorizer,
                    cluster,
                    partitions,
                    services.Leadership,
                    services.Transactions,
                    services.Payloads,
                    services.Calendar,
                    OffloadOf(services),
                    produce
                ),
                OnTopic(Write),
                OnTransactionalId(Write)
            ),
            Concurrent(
                ApiKey.Fetch,
                new FetchHandler(authorizer, cluster, partitions, services.Fetch, services.Time, fetch),
                OnTopic(Read)
            ),
            Concurrent(
                ApiKey.ListOffsets,
                new ListOffsetsHandler(
                    authorizer,
                    cluster,
                    partitions,
                    services.Blocking,
                    services.Time,
                    services.Logger
                ),
                OnTopic(Describe)
            ),
            Concurrent(
                ApiKey.OffsetForLeaderEpoch,
                new OffsetForLeaderEpochHandler(authorizer, cluster, partitions),
                OnCluster(ClusterAction),
                OnTopic(Describe)
            ),
            Concurrent(
                ApiKey.DescribeProducers,
                new DescribeProducersHandler(authorizer, cluster, partitions, services.Logger),
                OnTopic(Read)
            ),
        ];
    }
}
