using RaftLog.Admin.Models;
using RaftLog.Server.AdminApi.Management;
using RaftLog.Server.AdminApi.Requests;
using RaftLog.Server.AdminApi.Resources;

namespace RaftLog.Server.AdminApi.Serving;

/// <summary>
/// The route table, used for dispatch, parameter validation and the OpenAPI document. It is built on the first request.
/// </summary>
internal static class ApiRoutes
{
    internal static IReadOnlyList<ApiRoute> All { get; } =
    [.. Build(ApiJson.Default), .. ManagementRoutes.Build(ApiJson.Default)];

    private static ApiRoute[] Build(ApiJson json) =>
        [
            ApiRoute.Get(
                "overview",
                "getOverview",
                "Gets cluster health, problems, counts and traffic counters",
                json.Overview,
                OverviewResource.GetAsync
            ),
            ApiRoute.Get("brokers", "listBrokers", "Lists the brokers", json.BrokerList, BrokerResource.ListAsync),
            ApiRoute.Get(
                "brokers/{broker}/configs",
                "listBrokerConfigs",
                "Lists a broker's configs and their sources",
                json.ConfigList,
                ConfigsResource.OfBrokerAsync
            ) with
            {
                HasETag = true,
            },
            ApiRoute.Get(
                "disks",
                "listDisks",
                "Lists each broker's disk usage and largest replicas",
                json.DiskList,
                BrokerResource.ListDisksAsync
            ),
            ApiRoute.Get(
                "balancer",
                "getBalancer",
                "Gets the balancer's state and settings",
                json.BalancerDetail,
                BalancerResource.GetAsync
            ),
            ApiRoute.Get(
                "topics",
                "listTopics",
                "Lists topics with their sizes",
                json.PageTopicSummary,
                TopicResource.ListAsync,
                TopicResource.Parameters
            ),
            ApiRoute.Post(
                "topics",
                "createTopic",
                "Creates a topic",
                json.TopicCreation,
                json.TopicReceipt,
                TopicResource.CreateAsync
            ) with
            {
                Creates = true,
            },
            ApiRoute.Get(
                "topics/{topic}",
                "getTopic",
                "Gets a topic's partitions, leaders, replicas and offsets",
                json.TopicDetail,
                TopicResource.GetAsync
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
            ApiRoute.Get(
                "topics/{topic}/partitions/{partition}/corrupt-ranges",
                "listCorruptRanges",
                "Lists the corrupt ranges that a partition's leader has found",
                json.CorruptRangeList,
                CorruptionResource.ListAsync
            ),
            ApiRoute.Post(
                "topics/{topic}/partitions/{partition}/corrupt-ranges/discard",
                "discardCorruptRanges",
                "Permanently discards corrupt ranges of which no replica has an intact copy",
                json.CorruptRangeDiscard,
                json.DiscardReceipt,
                CorruptionResource.DiscardAsync
            ),
            ApiRoute.Get(
                "groups",
                "listGroups",
                "Lists consumer groups with their lag",
                json.PageGroupSummary,
                GroupResource.ListAsync,
                GroupResource.Parameters
            ),
            ApiRoute.Get(
                "groups/{group}",
                "getGroup",
                "Gets a group's members, offsets and lag",
                json.GroupDetail,
                GroupResource.GetAsync
            ),
            ApiRoute.Post(
                "groups/{group}/offsets",
                "moveOffsets",
                "Resets a group's offsets, or previews the reset",
                json.OffsetMove,
                json.MoveEffect,
                OffsetResetter.ResetAsync
            ),
            .. BackupResource.Routes(json),
            ApiRoute.Get(
                "raft",
                "getRaft",
                "Gets Raft terms, leaders and follower lag",
                json.RaftOverview,
                RaftResource.GetAsync,
                RaftResource.Parameters
            ),
            ApiRoute.Get(
                "events",
                "listEvents",
                "Lists recent events, newest first",
                json.PageClusterEvent,
                EventResource.ListAsync,
                EventResource.Parameters
            ),
            .. SchemaResource.Routes(json),
            ApiRoute.Get(
                "explain/partitions/{topic}/{partition}",
                "explainPartition",
                "Explains why a partition has no leader, rejects produce requests, or has a stalled reassignment",
                json.ExplanationReplicaLook,
                ExplainResource.OfPartitionAsync,
                ExplainResource.SampleDuration
            ),
            ApiRoute.Get(
                "explain/groups/{group}",
                "explainGroup",
                "Explains why a consumer group lags",
                json.ExplanationPositionTrend,
                ExplainResource.OfGroupAsync,
                ExplainResource.GroupSampleDuration
            ),
            ApiRoute.Get(
                "explain/slow",
                "explainSlow",
                "Explains produce latency",
                json.ExplanationProduceTime,
                ExplainResource.OfProducesAsync,
                ExplainResource.SampleDuration,
                ExplainResource.Topic
            ),
        ];
}
