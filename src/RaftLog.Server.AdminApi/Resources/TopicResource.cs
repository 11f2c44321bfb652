using RaftLog.Admin;
using RaftLog.Admin.Models;
using RaftLog.Configs;
using RaftLog.Coordination.Metadata;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Server.AdminApi.FanOut;
using RaftLog.Server.AdminApi.Requests;
using RaftLog.Server.AdminApi.Status;
using RaftLog.Server.Security.Authorization;

namespace RaftLog.Server.AdminApi.Resources;

/// <summary>Handles the <c>topics</c> routes.</summary>
internal static class TopicResource
{
    // Find does not return null: cleanup.policy is always registered.
    private static readonly ConfigDefinition CleanupPolicy = TopicConfigs.CleanupPolicy.Definition;
    private static readonly ApiParameter Sort = Paging.SortBy("partitions", "bytes", "records");
    private static readonly ApiParameter Internal = ApiParameter.Flag(
        "internal",
        "Whether to include internal topics."
    );

    internal static ApiRoute[] Routes(ApiJson json) =>
        [
            ApiRoute.Get(
                "topics",
                "listTopics",
                "Lists topics with their sizes",
                json.PageTopicSummary,
                ListAsync,
                Paging.Search,
                Internal,
                Sort,
                Paging.Size,
                Paging.Token
            ),
            ApiRoute.Post(
                "topics",
                "createTopic",
                "Creates a topic",
                json.TopicCreation,
                json.TopicReceipt,
                CreateAsync
            ) with
            {
                Creates = true,
            },
            ApiRoute.Get(
                "topics/{topic}",
                "getTopic",
                "Gets a topic's partitions, leaders, replicas and offsets",
                json.TopicDetail,
                GetAsync
            ),
            ApiRoute.Get(
                "topics/{topic}/configs",
                "listTopicConfigs",
                "Lists a topic's configs and their sources",
                json.ConfigList,
                ConfigsResource.OfTopicAsync
            ) with
            {
                HasETag = true,
            },
            ApiRoute.Get(
                "topics/{topic}/records",
                "listRecords",
                "Reads or searches records",
                json.RecordPage,
                RecordBrowser.ListAsync,
                RecordQuery.Parameters
            ) with
            {
                IsBulk = true,
            },
            ApiRoute.Post(
                "topics/{topic}/records",
                "produceRecord",
                "Produces a record, with acks=all",
                json.NewRecord,
                json.RecordReceipt,
                RecordWriter.ProduceAsync
            ),
        ];

    private static async Task<Page<TopicSummary>> ListAsync(ApiRequest request)
    {
        // request.Text(Sort) is not null: the Sort parameter has a default.
        var paging = request.PagingBy(request.Text(Sort)!);
        var (search, withInternal) = (request.Text(Paging.Search), request.Flag(Internal));
        var topics = request
            .Image.TopicsByName.Values.Where(topic =>
                (withInternal || !topic.IsInternal)
                && Paging.MatchesSearch(search, topic.Name)
                && request.Caller.CanDescribeTopic(topic.Name)
            )
            .ToList();
        var total = topics.Count;

        // If the sort key comes from the metadata, query the brokers only for this page's topics.
        if (paging.Key is Paging.ByName or "partitions")
            topics = paging.SelectPageItems(topics, topic =>
                SortPositionOf(paging, topic.Name, topic.Partitions.Length, null, null)
            );
        var (partitionsOf, missing) = await CollectDetailsAsync(request, topics);
        var summaries = topics.Select(topic => Summarize(topic, partitionsOf(topic)));
        var page = paging.PageOf(
            summaries,
            each => SortPositionOf(paging, each.Name, each.Partitions, each.Bytes, each.Records),
            total,
            missing
        );
        return page with { Items = [.. page.Items.Select(summary => WithCleanupPolicy(request, summary))] };
    }

    private static async Task<TopicDetail> GetAsync(ApiRequest request)
    {
        var topic = request.Topic(request.Name, ApiKey.Metadata, AclOperation.Describe);
        var (partitionsOf, missing) = await CollectDetailsAsync(request, [topic]);
        var partitions = partitionsOf(topic);
        return new TopicDetail(
            topic.Id.ToKafkaString(),
            WithCleanupPolicy(request, Summarize(topic, partitions)),
            partitions,
            missing
        );
    }

    private static async Task<TopicReceipt> CreateAsync(ApiRequest request, TopicCreation topic)
    {
        if (!request.Caller.IsAuthorized(AclOperation.Create, AclResource.Cluster, IAuthorizer.ClusterName))
            request.Caller.Require(ApiKey.CreateTopics, AclOperation.Create, AclResource.Topic, topic.Name);
        var row = new CreateTopicsRequest.CreatableTopic
        {
            Name = topic.Name,
            NumPartitions = topic.Partitions ?? -1,
            ReplicationFactor = topic.ReplicationFactor ?? -1,
        };
        row.Configs.AddRange(
            topic.Configs?.Select(static config => new CreateTopicsRequest.CreatableTopicConfig
            {
                Name = config.Key,
                Value = ConfigUnits.WithoutUnit(config.Key, config.Value),
            })
                ?? []
        );
        var createRequest = new CreateTopicsRequest
        {
            Topics = [row],
            TimeoutMs = ClientCalls.ChangeTimeoutMs,
            ValidateOnly = topic.DryRun,
        };

        // The local handler forwards the request to the controller.
        var (calls, self) = (request.Services.Calls, request.Services.Cluster.SelfId);
        var createResponse = topic.DryRun
            ? await request.QueryAsync<CreateTopicsResponse>(self, createRequest, version: 7)
            : await calls.ChangeAsync<CreateTopicsResponse>(
                request.Caller,
                self,
                createRequest,
                version: 7,
                ($"topic {topic.Name}", "created"),
                static response => response.Topics[0].ErrorCode
            );
        var result = createResponse.Topics[0];
        if (result.ErrorCode != ErrorCode.None)
            throw ApiException.Of(result.ErrorCode, "The topic cannot be created", result.ErrorMessage);
        if (!topic.DryRun)
            request.Created($"topics/{topic.Name}");
        return new TopicReceipt(
            topic.Name,
            result.NumPartitions < 0 ? null : result.NumPartitions,
            result.ReplicationFactor < 0 ? null : result.ReplicationFactor,
            !topic.DryRun
        );
    }

    private static Paging.SortPosition SortPositionOf(
        Paging paging,
        string name,
        int partitions,
        long? bytes,
        long? records
    ) =>
        new(
            paging.Key switch
            {
                "partitions" => partitions,
                "bytes" => bytes ?? -1,
                "records" => records ?? -1,
                _ => 0,
            },
            name
        );

    private static async Task<(
        Func<TopicImage, List<PartitionDetail>> PartitionsOf,
        List<Gap> Missing
    )> CollectDetailsAsync(ApiRequest request, List<TopicImage> topics)
    {
        var cluster = await LiveClusterState.CollectAsync(
            request,
            new BrokerReportRequest(Topics: topics.ConvertAll(static topic => topic.Id))
        );
        var details = new PartitionDetailBuilder(cluster, cluster.Reports);
        return (topic => cluster.PartitionsOf([topic]).ConvertAll(details.Describe), cluster.Missing);
    }

    private static TopicSummary Summarize(TopicImage topic, List<PartitionDetail> partitions) =>
        new(
            topic.Name,
            topic.IsInternal,
            partitions.Count,
            topic.ReplicationFactor,
            CleanupPolicy: null,
            NullableMath.Sum(partitions.Select(static each => each.Bytes)),
            NullableMath.Sum(partitions.Select(static each => each.EndOffset?.Value - each.StartOffset?.Value)),
            partitions.Count(static each => each.State == PartitionCondition.Leaderless),
            partitions.Count(static each => each.State == PartitionCondition.UnderReplicated),
            partitions.Exists(static each => each.IsStale)
        );

    private static TopicSummary WithCleanupPolicy(ApiRequest request, TopicSummary summary) =>
        request.Caller.IsAuthorized(AclOperation.DescribeConfigs, AclResource.Topic, summary.Name)
            ? summary with
            {
                CleanupPolicy = request
                    .Services.Cluster.Configs.TopicConfig(
                        request.Image,
                        request.Image.TopicsByName[summary.Name],
                        CleanupPolicy
                    )
                    .Value,
            }
            : summary;
}
