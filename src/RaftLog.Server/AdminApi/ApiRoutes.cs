using RaftLog.Server.AdminApi.Resources;

namespace RaftLog.Server.AdminApi;

/// <summary>The route table, used for dispatch, parameter validation and the OpenAPI document. It is built on the first request.</summary>
internal static class ApiRoutes
{
    internal const string Prefix = "/api/v1/";

    internal static IReadOnlyList<ApiRoute> All { get; } = Build(ApiJson.Default);

    private static ApiRoute[] Build(ApiJson json) =>
    [
        ApiRoute.Get("overview", "getOverview", "Health with its reasons, counts, and counters of traffic", json.Overview, OverviewResource.GetAsync),
        ApiRoute.Get("brokers", "listBrokers", "Every broker", json.BrokerList, BrokerResource.ListAsync),
        ApiRoute.Get("brokers/{broker}/configs", "listBrokerConfigs", "A broker's configs and where they are set", json.ConfigList, ConfigsResource.OfBrokerAsync) with { IsTagged = true },
        ApiRoute.Get("disks", "listDisks", "Room on each broker's disk, and what takes it", json.DiskList, BrokerResource.ListDisksAsync),
        ApiRoute.Get("topics", "listTopics", "Topics with their sizes", json.PageTopicSummary, TopicResource.ListAsync, TopicResource.Parameters),
        ApiRoute.Post("topics", "createTopic", "Creates a topic", json.TopicCreation, json.TopicReceipt, TopicResource.CreateAsync) with { Creates = true },
        ApiRoute.Get("topics/{topic}", "getTopic", "A topic's partitions, leaders, replicas and offsets", json.TopicDetail, TopicResource.GetAsync),
        ApiRoute.Get("topics/{topic}/configs", "listTopicConfigs", "A topic's configs and where they are set", json.ConfigList, ConfigsResource.OfTopicAsync) with { IsTagged = true },
        ApiRoute.Get("topics/{topic}/records", "listRecords", "Reads or searches records", json.RecordPage, RecordBrowser.ListAsync, RecordQuery.Parameters) with { IsBulk = true },
        ApiRoute.Post("topics/{topic}/records", "produceRecord", "Produces a record, with acks=all", json.NewRecord, json.RecordReceipt, RecordWriter.ProduceAsync),
        ApiRoute.Get(
            "topics/{topic}/partitions/{partition}/corrupt-ranges", "listCorruptRanges", "Lists the corrupt ranges that a partition's leader has found",
            json.CorruptRangeList, CorruptionResource.ListAsync),
        ApiRoute.Post(
            "topics/{topic}/partitions/{partition}/corrupt-ranges/discard", "discardCorruptRanges", "Permanently discards corrupt ranges that no replica has",
            json.CorruptRangeDiscard, json.DiscardReceipt, CorruptionResource.DiscardAsync),
        ApiRoute.Get("groups", "listGroups", "Consumer groups with their lag", json.PageGroupSummary, GroupResource.ListAsync, GroupResource.Parameters),
        ApiRoute.Get("groups/{group}", "getGroup", "A group's members, positions and lag", json.GroupDetail, GroupResource.GetAsync),
        ApiRoute.Post("groups/{group}/offsets", "moveOffsets", "Moves a group's offsets, or says what that would do", json.OffsetMove, json.MoveEffect, OffsetResetter.MoveAsync),
        ApiRoute.Get("raft", "getRaft", "Terms, leaders, and who follows how far behind", json.RaftOverview, RaftResource.GetAsync, RaftResource.Parameters),
        ApiRoute.Get("events", "listEvents", "What happened lately, newest first", json.PageClusterEvent, EventResource.ListAsync, EventResource.Parameters),
        ApiRoute.Get(
            "explain/partitions/{topic}/{partition}", "explainPartition", "Why a partition has no leader, refuses produces, or does not finish its move",
            json.ExplanationReplicaLook, ExplainResource.OfPartitionAsync, ExplainResource.Watch),
        ApiRoute.Get("explain/groups/{group}", "explainGroup", "Why a consumer group lags", json.ExplanationPositionTrend, ExplainResource.OfGroupAsync, ExplainResource.GroupWatch),
        ApiRoute.Get("explain/slow", "explainSlow", "Where produces spend their time", json.ExplanationProduceTime, ExplainResource.OfProducesAsync, ExplainResource.Watch, ExplainResource.Topic),
    ];
}
