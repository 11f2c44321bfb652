using RaftLog.Coordination.Configs;
using RaftLog.Protocol;
using RaftLog.Server.Forwarding;
using RaftLog.Server.Requests;
using RaftLog.Server.Security;
using static RaftLog.Protocol.AclOperation;

namespace RaftLog.Server.Handlers.Admin;

/// <summary>The API table entries for cluster administration.</summary>
/// <remarks>APIs that change something are exclusive, so a client that pipelines "create" and "describe" sees what it created.</remarks>
internal static class AdminApis
{
    /// <summary>One row per API of this folder.</summary>
    internal static IEnumerable<ServedApi> Rows(HandlerServices services)
    {
        return
        [
            Controlled(ApiKey.CreateTopics, new CreateTopicsHandler(services), OnCluster(Create), OnTopic(Create), OnTopic(DescribeConfigs)),
            Controlled(ApiKey.DeleteTopics, new DeleteTopicsHandler(services), OnCluster(Delete), OnTopic(Delete), OnTopic(Describe)),
            Exclusive(ApiKey.DeleteRecords, new DeleteRecordsHandler(services), OnTopic(Delete)),
            Concurrent(ApiKey.DescribeAcls, new DescribeAclsHandler(services), OnCluster(Describe)),
            Exclusive(ApiKey.CreateAcls, new ControllerHandler(services, new CreateAclsHandler(services), ClusterFeatures.AccessLevel), OnCluster(Alter)),
            Exclusive(ApiKey.DeleteAcls, new ControllerHandler(services, new DeleteAclsHandler(services), ClusterFeatures.AccessLevel), OnCluster(Alter)),
            Concurrent(ApiKey.DescribeConfigs, new DescribeConfigsHandler(services), OnConfigs(DescribeConfigs)),
            Controlled(ApiKey.AlterConfigs, new AlterConfigsHandler(services), OnConfigs(AlterConfigs)),
            Concurrent(ApiKey.AlterReplicaLogDirs, new AlterReplicaLogDirsHandler(services), OnCluster(Alter)),
            Concurrent(ApiKey.DescribeLogDirs, new DescribeLogDirsHandler(services), OnCluster(Describe)),
            Controlled(ApiKey.CreatePartitions, new CreatePartitionsHandler(services), OnTopic(Alter)),
            Controlled(ApiKey.ElectLeaders, new ElectLeadersHandler(services), OnCluster(Alter)),
            Controlled(ApiKey.IncrementalAlterConfigs, new IncrementalAlterConfigsHandler(services), OnConfigs(AlterConfigs)),
            Controlled(ApiKey.AlterPartitionReassignments, new AlterPartitionReassignmentsHandler(services), OnCluster(Alter)),
            Controlled(ApiKey.ListPartitionReassignments, new ListPartitionReassignmentsHandler(services), OnCluster(Describe)),
            Concurrent(ApiKey.DescribeClientQuotas, new DescribeClientQuotasHandler(services), OnCluster(DescribeConfigs)),
            Exclusive(
                ApiKey.AlterClientQuotas,
                new ControllerHandler(services, new AlterClientQuotasHandler(services), ClusterFeatures.AccessLevel),
                OnCluster(AlterConfigs)),
            Concurrent(ApiKey.DescribeUserScramCredentials, new DescribeUserScramCredentialsHandler(services), OnCluster(Describe)),
            Exclusive(
                ApiKey.AlterUserScramCredentials,
                new ControllerHandler(services, new AlterUserScramCredentialsHandler(services), ClusterFeatures.UsersLevel),
                OnCluster(Alter)),
            Controlled(ApiKey.DescribeQuorum, new DescribeQuorumHandler(services), OnCluster(Describe)),
            Controlled(ApiKey.UpdateFeatures, new UpdateFeaturesHandler(services), OnCluster(Alter)),
            Concurrent(ApiKey.DescribeCluster, new DescribeClusterHandler(services), OnCluster(Describe)),
            Concurrent(ApiKey.ListConfigResources, new ListConfigResourcesHandler(services), OnCluster(DescribeConfigs)),
            Controlled(ApiKey.UnregisterBroker, new UnregisterBrokerHandler(services), OnCluster(Alter)),
            Controlled(ApiKey.AddRaftVoter, new AddRaftVoterHandler(services), OnCluster(Alter)),
            Controlled(ApiKey.RemoveRaftVoter, new RemoveRaftVoterHandler(services), OnCluster(Alter)),
            Concurrent(ApiKey.DescribeTopicPartitions, new DescribeTopicPartitionsHandler(services), OnTopic(Describe)),
        ];

        // Controller-only requests are forwarded. They are also exclusive: later requests on the connection wait for the response.
        ServedApi Controlled(ApiKey key, IRequestHandler handler, params AccessCheck[] checks) =>
            Exclusive(key, new ControllerHandler(services, handler), checks);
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
