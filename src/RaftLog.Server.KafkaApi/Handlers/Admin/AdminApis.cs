using RaftLog.Coordination.Configs;
using RaftLog.Protocol;
using RaftLog.Server.Cluster;
using RaftLog.Server.KafkaApi.Forwarding;
using RaftLog.Server.KafkaApi.Requests;
using RaftLog.Server.Security.Authorization;
using static RaftLog.Protocol.AclOperation;

namespace RaftLog.Server.KafkaApi.Handlers.Admin;

/// <summary>The API table entries for cluster administration.</summary>
/// <remarks>
/// APIs that change something use <c>RequestOrder.Exclusive</c>, so a client that pipelines "create" and "describe"
/// sees what it created.
/// </remarks>
internal static class AdminApis
{
    /// <summary>Returns the API table entries for the handlers in this folder.</summary>
    internal static IEnumerable<ServedApi> Rows(HandlerServices services)
    {
        var authorizer = services.Authorizer;
        var cluster = services.Cluster;
        var logger = services.Logger;
        var time = services.Time;
        var writer = new MetadataWriter(cluster, time);
        var voters = new MetadataVoters(cluster, services.Quorum, time);
        var topicLog = new TopicChangeLogger(logger, cluster.Configs);
        return
        [
            Controlled(
                ApiKey.CreateTopics,
                new CreateTopicsHandler(authorizer, cluster, writer, topicLog, services.Quotas, logger),
                OnCluster(Create),
                OnTopic(Create),
                OnTopic(DescribeConfigs)
            ),
            Controlled(
                ApiKey.DeleteTopics,
                new DeleteTopicsHandler(authorizer, cluster, writer, topicLog, services.Quotas, logger),
                OnCluster(Delete),
                OnTopic(Delete),
                OnTopic(Describe)
            ),
            Exclusive(
                ApiKey.DeleteRecords,
                new DeleteRecordsHandler(authorizer, cluster, services.Partitions, services.Blocking, time, logger),
                OnTopic(Delete)
            ),
            Concurrent(ApiKey.DescribeAcls, new DescribeAclsHandler(authorizer, cluster), OnCluster(Describe)),
            Exclusive(
                ApiKey.CreateAcls,
                OnController(new CreateAclsHandler(authorizer, writer, logger), ClusterFeatures.AclsLevel),
                OnCluster(Alter)
            ),
            Exclusive(
                ApiKey.DeleteAcls,
                OnController(new DeleteAclsHandler(authorizer, writer, logger), ClusterFeatures.AclsLevel),
                OnCluster(Alter)
            ),
            Concurrent(
                ApiKey.DescribeConfigs,
                new DescribeConfigsHandler(authorizer, cluster, services.SchemaRegistryUrl),
                OnConfigs(DescribeConfigs)
            ),
            Controlled(
                ApiKey.AlterConfigs,
                new AlterConfigsHandler(authorizer, writer, topicLog, logger),
                OnConfigs(AlterConfigs)
            ),
            Concurrent(
                ApiKey.AlterReplicaLogDirs,
                new AlterReplicaLogDirsHandler(authorizer, cluster, services.Partitions, services.LogDirectories),
                OnCluster(Alter)
            ),
            Concurrent(
                ApiKey.DescribeLogDirs,
                new DescribeLogDirsHandler(authorizer, services.LogDirectories),
                OnCluster(Describe)
            ),
            Controlled(
                ApiKey.CreatePartitions,
                new CreatePartitionsHandler(authorizer, writer, topicLog, services.Quotas, logger),
                OnTopic(Alter)
            ),
            Controlled(
                ApiKey.ElectLeaders,
                new ElectLeadersHandler(
                    authorizer,
                    services.Leadership,
                    writer,
                    services.Transfers,
                    services.UncleanElections,
                    time,
                    logger
                ),
                OnCluster(Alter)
            ),
            Controlled(
                ApiKey.IncrementalAlterConfigs,
                new IncrementalAlterConfigsHandler(authorizer, writer, topicLog, logger),
                OnConfigs(AlterConfigs)
            ),
            Controlled(
                ApiKey.AlterPartitionReassignments,
                new AlterPartitionReassignmentsHandler(authorizer, writer, logger),
                OnCluster(Alter)
            ),
            Controlled(
                ApiKey.ListPartitionReassignments,
                new ListPartitionReassignmentsHandler(authorizer, writer, logger),
                OnCluster(Describe)
            ),
            Concurrent(
                ApiKey.DescribeClientQuotas,
                new DescribeClientQuotasHandler(authorizer, cluster),
                OnCluster(DescribeConfigs)
            ),
            Exclusive(
                ApiKey.AlterClientQuotas,
                OnController(new AlterClientQuotasHandler(authorizer, writer, logger), ClusterFeatures.AclsLevel),
                OnCluster(AlterConfigs)
            ),
            Concurrent(
                ApiKey.DescribeUserScramCredentials,
                new DescribeUserScramCredentialsHandler(authorizer, cluster),
                OnCluster(Describe)
            ),
            Exclusive(
                ApiKey.AlterUserScramCredentials,
                OnController(
                    new AlterUserScramCredentialsHandler(authorizer, writer, logger),
                    ClusterFeatures.UsersLevel
                ),
                OnCluster(Alter)
            ),
            Controlled(
                ApiKey.DescribeQuorum,
                new DescribeQuorumHandler(authorizer, cluster, services.Quorum, services.Calendar, logger),
                OnCluster(Describe)
            ),
            Controlled(ApiKey.UpdateFeatures, new UpdateFeaturesHandler(authorizer, writer, logger), OnCluster(Alter)),
            Exclusive(
                ApiKey.DescribeCluster,
                new DescribeClusterHandler(authorizer, cluster, services.ClusterStatus, logger),
                OnCluster(Describe)
            ),
            Concurrent(
                ApiKey.ListConfigResources,
                new ListConfigResourcesHandler(authorizer, cluster),
                OnCluster(DescribeConfigs)
            ),
            Controlled(
                ApiKey.UnregisterBroker,
                new UnregisterBrokerHandler(authorizer, writer, logger),
                OnCluster(Alter)
            ),
            Controlled(
                ApiKey.AddRaftVoter,
                new AddRaftVoterHandler(authorizer, writer, voters, logger),
                OnCluster(Alter)
            ),
            Controlled(
                ApiKey.RemoveRaftVoter,
                new RemoveRaftVoterHandler(authorizer, services.Quorum, writer, voters, logger),
                OnCluster(Alter)
            ),
            Concurrent(
                ApiKey.DescribeTopicPartitions,
                new DescribeTopicPartitionsHandler(authorizer, cluster, services.Leadership, logger),
                OnTopic(Describe)
            ),
        ];

        // Controller-only requests are forwarded. They are also exclusive: later requests on the connection wait for
        // the response.
        ServedApi Controlled(ApiKey key, IRequestHandler handler, params AccessCheck[] checks) =>
            Exclusive(key, OnController(handler), checks);

        ControllerHandler OnController(IRequestHandler handler, int formatLevel = 0) =>
            new(cluster, services.Quorum, services.Quotas, time, logger, handler, formatLevel);
    }

    private static AccessCheck OnTopic(AclOperation operation) => new(operation, AclResource.Topic);

    private static AccessCheck OnCluster(AclOperation operation) => new(operation, AclResource.Cluster);

    private static AccessCheck[] OnConfigs(AclOperation operation) =>
        [OnTopic(operation), OnCluster(operation), new(operation, AclResource.Group)];

    private static ServedApi Concurrent(ApiKey key, IRequestHandler handler, params AccessCheck[] checks) =>
        new(key, Apis.AdvertisedVersions(key), RequestOrder.Concurrent, checks, handler);

    private static ServedApi Exclusive(ApiKey key, IRequestHandler handler, params AccessCheck[] checks) =>
        new(key, Apis.AdvertisedVersions(key), RequestOrder.Exclusive, checks, handler);
}
