using Microsoft.Extensions.Logging;
using RaftLog.Protocol;
using RaftLog.Server.Cluster;
using RaftLog.Server.KafkaApi.Forwarding;
using RaftLog.Server.KafkaApi.Requests;
using RaftLog.Server.Security.Authorization;
using static RaftLog.Protocol.AclOperation;
using static RaftLog.Server.KafkaApi.Requests.ServedApi;
using static RaftLog.Server.Security.Authorization.AccessCheck;

namespace RaftLog.Server.KafkaApi.Handlers.Admin;

/// <summary>The API table entries for cluster administration.</summary>
/// <remarks>
/// APIs that change something use <c>RequestOrder.Exclusive</c>, so a client that pipelines "create" and "describe"
/// sees what it created.
/// </remarks>
internal sealed class AdminApis(HandlerServices services)
{
    private readonly IAuthorizer _authorizer = services.Authorizer;
    private readonly IClusterMetadata _cluster = services.Cluster;
    private readonly ILogger _logger = services.Logger;
    private readonly MetadataWriter _writer = new(services.Cluster, services.Time);
    private readonly MetadataVoters _voters = new(services.Cluster, services.Quorum, services.Time);
    private readonly TopicChangeLogger _topicLog = new(services.Logger);

    /// <summary>Returns the API table entries for the handlers in this folder.</summary>
    internal IEnumerable<ServedApi> Rows() =>
        [.. TopicsRows(), .. ReplicasRows(), .. ConfigsRows(), .. SecurityRows(), .. ClusterRows()];

    private ServedApi[] TopicsRows() =>
        [
            Controlled(
                ApiKey.CreateTopics,
                new CreateTopicsHandler(_authorizer, _cluster, _writer, _topicLog, services.Quotas, _logger),
                OnCluster(Create),
                OnTopic(Create),
                OnTopic(DescribeConfigs)
            ),
            Controlled(
                ApiKey.DeleteTopics,
                new DeleteTopicsHandler(_authorizer, _cluster, _writer, _topicLog, services.Quotas, _logger),
                OnCluster(Delete),
                OnTopic(Delete),
                OnTopic(Describe)
            ),
            Controlled(
                ApiKey.CreatePartitions,
                new CreatePartitionsHandler(_authorizer, _writer, _topicLog, services.Quotas, _logger),
                OnTopic(Alter)
            ),
            Exclusive(
                ApiKey.DeleteRecords,
                new DeleteRecordsHandler(
                    _authorizer,
                    _cluster,
                    services.Partitions,
                    services.Blocking,
                    services.Time,
                    _logger
                ),
                OnTopic(Delete)
            ),
            Concurrent(
                ApiKey.DescribeTopicPartitions,
                new DescribeTopicPartitionsHandler(_authorizer, _cluster, services.Leadership, _logger),
                OnTopic(Describe)
            ),
        ];

    private ServedApi[] ReplicasRows() =>
        [
            Controlled(
                ApiKey.ElectLeaders,
                new ElectLeadersHandler(
                    _authorizer,
                    services.Leadership,
                    _writer,
                    services.Transfers,
                    services.UncleanElections,
                    services.Time,
                    _logger
                ),
                OnCluster(Alter)
            ),
            Controlled(
                ApiKey.AlterPartitionReassignments,
                new AlterPartitionReassignmentsHandler(_authorizer, _writer, _logger),
                OnCluster(Alter)
            ),
            Controlled(
                ApiKey.ListPartitionReassignments,
                new ListPartitionReassignmentsHandler(_authorizer, _writer, _logger),
                OnCluster(Describe)
            ),
            Concurrent(
                ApiKey.AlterReplicaLogDirs,
                new AlterReplicaLogDirsHandler(_authorizer, _cluster, services.Partitions, services.LogDirectories),
                OnCluster(Alter)
            ),
            Concurrent(
                ApiKey.DescribeLogDirs,
                new DescribeLogDirsHandler(_authorizer, services.LogDirectories),
                OnCluster(Describe)
            ),
        ];

    private ServedApi[] ConfigsRows() =>
        [
            Concurrent(
                ApiKey.DescribeConfigs,
                new DescribeConfigsHandler(_authorizer, _cluster, services.SchemaRegistryUrl, services.AdminUrl),
                OnConfigs(DescribeConfigs)
            ),
            Controlled(
                ApiKey.AlterConfigs,
                new AlterConfigsHandler(_authorizer, _writer, _logger),
                OnConfigs(AlterConfigs)
            ),
            Controlled(
                ApiKey.IncrementalAlterConfigs,
                new IncrementalAlterConfigsHandler(_authorizer, _writer, _logger),
                OnConfigs(AlterConfigs)
            ),
            Concurrent(
                ApiKey.ListConfigResources,
                new ListConfigResourcesHandler(_authorizer, _cluster),
                OnCluster(DescribeConfigs)
            ),
        ];

    private ServedApi[] SecurityRows() =>
        [
            Concurrent(ApiKey.DescribeAcls, new DescribeAclsHandler(_authorizer, _cluster), OnCluster(Describe)),
            Controlled(ApiKey.CreateAcls, new CreateAclsHandler(_authorizer, _writer, _logger), OnCluster(Alter)),
            Controlled(ApiKey.DeleteAcls, new DeleteAclsHandler(_authorizer, _writer, _logger), OnCluster(Alter)),
            Concurrent(
                ApiKey.DescribeClientQuotas,
                new DescribeClientQuotasHandler(_authorizer, _cluster),
                OnCluster(DescribeConfigs)
            ),
            Controlled(
                ApiKey.AlterClientQuotas,
                new AlterClientQuotasHandler(_authorizer, _writer, _logger),
                OnCluster(AlterConfigs)
            ),
            Concurrent(
                ApiKey.DescribeUserScramCredentials,
                new DescribeUserScramCredentialsHandler(_authorizer, _cluster),
                OnCluster(Describe)
            ),
            Controlled(
                ApiKey.AlterUserScramCredentials,
                new AlterUserScramCredentialsHandler(_authorizer, _writer, _logger),
                OnCluster(Alter)
            ),
        ];

    private ServedApi[] ClusterRows() =>
        [
            Exclusive(
                ApiKey.DescribeCluster,
                new DescribeClusterHandler(_authorizer, _cluster, services.ClusterStatus, _logger),
                OnCluster(Describe)
            ),
            Controlled(
                ApiKey.DescribeQuorum,
                new DescribeQuorumHandler(_authorizer, _cluster, services.Quorum, services.Calendar, _logger),
                OnCluster(Describe)
            ),
            Controlled(
                ApiKey.AddRaftVoter,
                new AddRaftVoterHandler(_authorizer, _writer, _voters, _logger),
                OnCluster(Alter)
            ),
            Controlled(
                ApiKey.RemoveRaftVoter,
                new RemoveRaftVoterHandler(_authorizer, services.Quorum, _writer, _voters, _logger),
                OnCluster(Alter)
            ),
            Controlled(
                ApiKey.UnregisterBroker,
                new UnregisterBrokerHandler(_authorizer, _writer, _logger),
                OnCluster(Alter)
            ),
            Controlled(
                ApiKey.UpdateFeatures,
                new UpdateFeaturesHandler(_authorizer, _writer, _logger),
                OnCluster(Alter)
            ),
        ];

    /// <summary>
    /// Controller-only requests are forwarded. They are also exclusive: later requests on the connection wait for the
    /// response.
    /// </summary>
    private ServedApi Controlled(ApiKey key, IRequestHandler handler, params AccessCheck[] checks) =>
        Exclusive(
            key,
            new ControllerHandler(_cluster, services.Quorum, services.Quotas, services.Time, _logger, handler),
            checks
        );

    private static AccessCheck[] OnConfigs(AclOperation operation) =>
        [OnTopic(operation), OnCluster(operation), OnGroup(operation)];
}
