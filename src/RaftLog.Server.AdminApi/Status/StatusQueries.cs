using System.Text.Json;
using RaftLog.Admin.Health;
using RaftLog.Admin.Lag;
using RaftLog.Admin.Status;
using RaftLog.Configs;
using RaftLog.Coordination.Metadata;
using RaftLog.Protocol;
using RaftLog.Server.AdminApi.FanOut;
using RaftLog.Server.AdminApi.Requests;
using RaftLog.Server.Security;
using RaftLog.Server.Security.Authorization;

namespace RaftLog.Server.AdminApi.Status;

/// <summary>Serves the live status on the Kafka listeners, so that the CLI needs no admin endpoint for it.</summary>
internal static class StatusQueries
{
    /// <returns>A serialized <see cref="StatusReport"/>, or an error.</returns>
    internal static async Task<(MetadataResult Result, byte[]? Json)> ServeAsync(
        ApiServices services,
        ClientIdentity client,
        string json
    )
    {
        if (Parse(json) is not { } query)
            return (new(ErrorCode.InvalidRequest, "RaftLogStatusQuery is not a valid JSON status query."), null);
        var (image, caller) = (services.Image, services.Callers.Create(client));
        if (
            query.RestartLeaseFor is not null
            && !caller.IsAuthorizedAudited(
                ApiKey.DescribeCluster,
                AclOperation.Alter,
                AclResource.Cluster,
                IAuthorizer.ClusterName
            )
        )
            return (
                new(ErrorCode.ClusterAuthorizationFailed, "The restart lease requires Alter on the cluster."),
                null
            );

        var report = query.Lag is { } lag
            ? await ReportLagAsync(services, caller, lag)
            : await ReportAsync(services, caller, image, query);
        return (MetadataResult.Done, JsonSerializer.SerializeToUtf8Bytes(report, StatusJson.Default.StatusReport));
    }

    private static async Task<StatusReport> ReportLagAsync(ApiServices services, Caller caller, LagQuery query)
    {
        var (lags, controller) = (new LagQueries(services, caller), services.Cluster.Controller);
        List<UnreadPosition> positions = [.. query.Positions.Take(LagQuery.ItemsMax).OfType<UnreadPosition>()];
        var letters = lags.CountDeadLettersAsync(query.Queues.Take(LagQuery.ItemsMax).OfType<string>());
        var unread = await lags.FindUnreadAsync(positions);
        return new(
            controller.IsNone ? null : controller.Value,
            !controller.IsNone,
            [],
            null,
            [],
            new Dictionary<string, List<PartitionStatusReport>>()
        )
        {
            Lag = new(positions.ConvertAll(unread.GetValueOrDefault), await letters),
        };
    }

    private static async Task<StatusReport> ReportAsync(
        ApiServices services,
        Caller caller,
        MetadataImage image,
        StatusQuery query
    )
    {
        // A client without Describe on the cluster gets this broker's own view, and causes no inter-broker calls.
        var isOperator = caller.IsAuthorized(AclOperation.Describe, AclResource.Cluster, IAuthorizer.ClusterName);
        var withBrokers = isOperator && query.Brokers;
        var cluster = await LiveClusterState.CollectAsync(
            services,
            caller.Client,
            image,
            image.Brokers.Values.Where(broker => isOperator || broker.Id == services.Cluster.SelfId),
            new BrokerReportRequest(
                Vitals: withBrokers,
                RestartCheck: withBrokers && query.RestartCheck,
                RestartLeaseFor: query.RestartLeaseFor
            ),
            CancellationToken.None
        );
        var topics = image
            .TopicsByName.Values.Where(topic =>
                (query.Topic ?? topic.Name) == topic.Name && caller.CanDescribeTopic(topic.Name)
            )
            .ToDictionary(static topic => topic.Name, topic => PartitionsOf(cluster, topic));
        var all = withBrokers ? cluster.PartitionsOf(image.TopicsByName.Values) : [];
        return new StatusReport(
            cluster.Controller,
            cluster.HasMetadataQuorum,
            withBrokers ? image.MetadataVoters : [],
            cluster.StaleNotice,
            withBrokers ? Diagnosis.BrokersOf(cluster, all) : [],
            topics
        )
        {
            CompactedTopics = [.. topics.Keys.Where(name => IsCompacted(services, image, name))],
            MirroredTopics = [.. topics.Keys.Where(name => image.TopicsByName[name].IsMirrored)],
            OtherUnhealthyPartitions = [.. Diagnosis.UnhealthyOf(all).Where(each => !topics.ContainsKey(each.Topic))],
            Balancer = cluster.Balancer,
            BalancerSettings = withBrokers ? BalancerSettings.Of(services.Cluster.Configs, image) : null,
            RackRisks = withBrokers ? RackRisk.Find(image) : null,
            HeldFormatLevel = withBrokers ? HeldFormatLevel.Of(image) : null,
            Excluded = withBrokers ? cluster.ExcludedFromBalancing : null,
            InSyncMins = withBrokers && query.RestartCheck ? InSyncMinsOf(services, image) : null,
            RestartBlockers = cluster
                .Reports.Where(static each => each.RestartBlockers is not null)
                .ToDictionary(static each => each.Broker, static each => each.RestartBlockers ?? []),
        };
    }

    private static List<PartitionStatusReport> PartitionsOf(LiveClusterState cluster, TopicImage topic) =>
        cluster
            .PartitionsOf([topic])
            .ConvertAll(each => new PartitionStatusReport(each.Condition, each.Leader, each.View.InSync, each.IsStale)
            {
                Witness = each.Partition.Wanted.FindWitness()?.Node.Value,
                IsMoving = each.Partition.HasTarget,
            });

    private static bool IsCompacted(ApiServices services, MetadataImage image, string topic) =>
        services
            .Cluster.Configs.TopicSettings(image, image.TopicsByName[topic])
            .CleanupPolicy.HasFlag(CleanupPolicy.Compact);

    private static Dictionary<string, int> InSyncMinsOf(ApiServices services, MetadataImage image) =>
        (
            from topic in image.TopicsByName.Values
            let inSyncMin = services.Cluster.Configs.TopicSettings(image, topic).Get(TopicConfigs.MinInsyncReplicas)
            where inSyncMin > 1
            select (topic.Name, inSyncMin)
        ).ToDictionary();

    private static StatusQuery? Parse(string json)
    {
        try
        {
            return JsonSerializer.Deserialize(json, StatusJson.Default.StatusQuery);
        }
        catch (JsonException)
        {
            return null;
        }
    }
}
