using RaftLog.Admin.Models;
using RaftLog.Configs;
using RaftLog.Coordination.Metadata;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Server.AdminApi.FanOut;
using RaftLog.Server.AdminApi.Requests;
using RaftLog.Server.Security.Authorization;

namespace RaftLog.Server.AdminApi.Management;

/// <summary>Changes a topic's configs and partition count, and deletes topics.</summary>
internal static class TopicChanges
{
    private const sbyte SetOperation = 0;
    private const sbyte DeleteOperation = 1;

    private static readonly ApiParameter TopicId = new(
        "topicId",
        "The expected topic id. The request fails if the topic was recreated."
    );

    internal static ApiRoute[] Routes(ApiJson json) =>
        [
            ApiRoute.Post(
                "topics/{topic}/configs",
                "alterTopicConfigs",
                "Sets or resets a topic's configs",
                json.ConfigUpdate,
                json.ConfigReceipt,
                AlterConfigsAsync
            ),
            ApiRoute.Post(
                "topics/{topic}/partitions",
                "addPartitions",
                "Increases a topic's partition count",
                json.PartitionIncrease,
                json.ChangeReceipt,
                AddPartitionsAsync
            ),
            ApiRoute.Post(
                "topics/{topic}/trim",
                "trimTopic",
                "Permanently deletes a topic's oldest records, or previews the deletion",
                json.RecordDeletion,
                json.TrimEffect,
                TopicTrimmer.TrimAsync
            ),
            ApiRoute.Delete("topics/{topic}", "deleteTopic", "Permanently deletes a topic", DeleteAsync, TopicId),
        ];

    private static async Task<ConfigReceipt> AlterConfigsAsync(ApiRequest request, ConfigUpdate update)
    {
        var topic = request.Topic(request.Name, ApiKey.IncrementalAlterConfigs, AclOperation.AlterConfigs);
        ManagementSteps.Validate(update.Set, update.Delete);
        var resource = new IncrementalAlterConfigsRequest.AlterConfigsResource
        {
            ResourceType = (sbyte)ConfigResourceType.Topic,
            ResourceName = topic.Name,
        };
        foreach (var (name, value) in update.Set?.AsEnumerable() ?? [])
            resource.Configs.Add(
                new()
                {
                    Name = name,
                    ConfigOperation = SetOperation,
                    Value = ConfigUnits.WithoutUnit(name, value),
                }
            );
        foreach (var name in update.Delete ?? [])
            resource.Configs.Add(new() { Name = name, ConfigOperation = DeleteOperation });
        var change = new IncrementalAlterConfigsRequest { Resources = [resource], ValidateOnly = update.DryRun };
        var response = await ManagementSteps.SendToControllerAsync<IncrementalAlterConfigsResponse>(
            request,
            change,
            version: 1,
            $"topic {topic.Name}"
        );
        var result = response.Responses[0];
        var receipt = ManagementSteps.ReceiptOf(
            result.ErrorCode,
            "The configs cannot be changed",
            result.ErrorMessage,
            update.DryRun
        );
        return new(receipt.IsApplied, [.. new ConfigEffects(ValueAfter).WarnOf(update.Set?.Keys ?? [])]);

        string? ValueAfter(string name)
        {
            if (update.Set?.GetValueOrDefault(name) is { } value)
                return Units.WithoutUnit(name, value);
            var owner = update.Delete?.Contains(name) == true ? null : topic;
            return TopicConfigs.Registry.Find(name) is { } definition
                ? request.Services.Cluster.Configs.TopicConfig(request.Image, owner, definition).Value
                : null;
        }
    }

    private static async Task<ChangeReceipt> AddPartitionsAsync(ApiRequest request, PartitionIncrease increase)
    {
        var topic = request.Topic(request.Name, ApiKey.CreatePartitions, AclOperation.Alter);
        var change = new CreatePartitionsRequest
        {
            Topics =
            [
                new()
                {
                    Name = topic.Name,
                    Count = increase.Count,
                    Assignments = null,
                },
            ],
            TimeoutMs = ClientCalls.ChangeTimeoutMs,
            ValidateOnly = increase.DryRun,
        };
        var response = await ManagementSteps.SendToControllerAsync<CreatePartitionsResponse>(
            request,
            change,
            version: 3,
            $"topic {topic.Name}"
        );
        var result = response.Results[0];
        return ManagementSteps.ReceiptOf(
            result.ErrorCode,
            "Partitions cannot be added",
            result.ErrorMessage,
            increase.DryRun
        );
    }

    private static async Task<ChangeReceipt> DeleteAsync(ApiRequest request)
    {
        // As in Kafka, Delete on the cluster covers every topic.
        if (!request.Caller.IsAuthorized(AclOperation.Delete, AclResource.Cluster, IAuthorizer.ClusterName))
            request.Caller.Require(ApiKey.DeleteTopics, AclOperation.Delete, AclResource.Topic, request.Name);
        var topic = request.ExistingTopic(request.Name);
        RequireId(topic, request.Text(TopicId));
        var change = new DeleteTopicsRequest
        {
            Topics = [new() { Name = null, TopicId = topic.Id }],
            TimeoutMs = ClientCalls.ChangeTimeoutMs,
        };
        var response = await ManagementSteps.SendToControllerAsync<DeleteTopicsResponse>(
            request,
            change,
            version: 6,
            $"topic {topic.Name}"
        );
        var result = response.Responses[0];
        return ManagementSteps.ReceiptOf(result.ErrorCode, "The topic cannot be deleted", result.ErrorMessage);
    }

    /// <exception cref="ApiException">The caller expects another topic with the same name.</exception>
    internal static void RequireId(TopicImage topic, string? expectedId)
    {
        if (expectedId is not null && expectedId != topic.Id.ToKafkaString())
            throw ApiException.Conflict(
                ErrorCode.InconsistentTopicId,
                $"Nothing was deleted, because topic '{topic.Name}' has been recreated: its id is now {topic.Id.ToKafkaString()}. Review the new topic, then retry."
            );
    }
}
