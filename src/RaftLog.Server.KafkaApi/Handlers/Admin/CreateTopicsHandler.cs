using System.Collections.Immutable;
using Microsoft.Extensions.Logging;
using RaftLog.Coordination.Metadata;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Server.Cluster;
using RaftLog.Server.KafkaApi.Quotas;
using RaftLog.Server.KafkaApi.Requests;
using RaftLog.Server.Security.Authorization;

namespace RaftLog.Server.KafkaApi.Handlers.Admin;

/// <summary>CreateTopics (key 19), versions 2-7.</summary>
/// <remarks>
/// v4 adds broker defaults for -1 partitions and replicas (KIP-464); v5 is flexible and adds effective configs and
/// counts in the response; v7 adds the topic id. Divergences from Kafka: the error for an unknown config includes a
/// suggestion, and a topic created without its witnesses gets a warning message.
/// </remarks>
internal sealed class CreateTopicsHandler(
    IAuthorizer authorizer,
    IClusterMetadata cluster,
    MetadataWriter writer,
    TopicChangeLogger topicLog,
    ClientQuotas quotas,
    ILogger logger
) : AsyncRequestHandler<CreateTopicsRequest, CreateTopicsResponse>(logger)
{
    private const short StrictQuotaFromVersion = 6;

    protected override async Task<CreateTopicsResponse> ProcessAsync(
        RequestContext context,
        CreateTopicsRequest request
    )
    {
        var mayCreateAny = authorizer.AllowsCluster(context, AclOperation.Create, OnDenial.TryAlternative);
        var unauthorized = request
            .Topics.Where(topic => !mayCreateAny && !authorizer.AllowsTopic(context, AclOperation.Create, topic.Name))
            .Select(static topic => topic.Name)
            .ToHashSet(StringComparer.Ordinal);
        var quota = new MutationQuota(quotas, context, StrictQuotaFromVersion);
        ImmutableArray<NewTopic> topics =
        [
            .. request.Topics.Where(topic => !unauthorized.Contains(topic.Name)).Select(NewTopicOf),
        ];
        var results = topics.IsEmpty
            ? []
            : await writer.DecideAndAwaitLeadersAsync(
                topics.Select(static topic => topic.Name),
                machine =>
                    machine.DecideCreateTopics(
                        topics,
                        request.ValidateOnly,
                        request.ValidateOnly ? null : quota.Charge
                    ),
                request.TimeoutMs,
                (_, image, created) => LogCreations(context, image, request.ValidateOnly ? [] : created)
            );
        var byName = results.ToDictionary(static result => result.Name, StringComparer.Ordinal);

        var response = new CreateTopicsResponse { ThrottleTimeMs = quota.ThrottleTimeMs };
        foreach (var name in request.Topics.Select(static topic => topic.Name).Distinct(StringComparer.Ordinal))
        {
            var row = byName.TryGetValue(name, out var result)
                ? RowOf(result, authorizer.AllowsTopic(context, AclOperation.DescribeConfigs, name, OnDenial.Omit))
                : Failed(name, ErrorCode.TopicAuthorizationFailed, KafkaErrorMessages.CreationNotAuthorized);
            context.RecordError(row.ErrorCode);
            response.Topics.Add(row);
        }

        return response;
    }

    protected override CreateTopicsResponse BuildErrorResponse(
        RequestContext context,
        CreateTopicsRequest request,
        ErrorCode error
    )
    {
        var response = new CreateTopicsResponse();
        foreach (var name in request.Topics.Select(static topic => topic.Name).Distinct(StringComparer.Ordinal))
            response.Topics.Add(Failed(name, error, KafkaErrorMessages.Of(error)));
        return response;
    }

    private void LogCreations(RequestContext context, MetadataImage image, ImmutableArray<CreateTopicResult> created)
    {
        foreach (var topic in created.Where(static topic => topic.Error == ErrorCode.None))
            topicLog.Created(image, topic.Name, TopicChangeLogger.NameOf(context));
    }

    private static CreateTopicsResponse.CreatableTopicResult Failed(string name, ErrorCode error, string? message) =>
        new()
        {
            Name = name,
            ErrorCode = error,
            ErrorMessage = message,
            Configs = [],
        };

    private static CreateTopicsResponse.CreatableTopicResult RowOf(CreateTopicResult result, bool mayDescribeConfigs)
    {
        if (result.Error != ErrorCode.None)
            return Failed(result.Name, result.Error, result.Message);
        var row = new CreateTopicsResponse.CreatableTopicResult
        {
            Name = result.Name,
            ErrorMessage = result.Message,
            TopicId = result.TopicId,
            Configs = [],
        };
        if (!mayDescribeConfigs)
        {
            row.TopicConfigErrorCode = ErrorCode.TopicAuthorizationFailed;
            return row;
        }

        row.NumPartitions = result.Partitions;
        row.ReplicationFactor = result.ReplicationFactor;
        foreach (var config in result.Configs)
            row.Configs.Add(RowOf(config));
        return row;
    }

    private static CreateTopicsResponse.CreatableTopicConfigs RowOf(DescribedConfig config) =>
        new()
        {
            Name = config.Name,
            Value = config.Value,
            ReadOnly = config.IsReadOnly,
            ConfigSource = (sbyte)config.Source,
            IsSensitive = config.IsSensitive,
        };

    private NewTopic NewTopicOf(CreateTopicsRequest.CreatableTopic topic) =>
        new()
        {
            Name = topic.Name,
            Id = cluster.NewTopicId(),
            Partitions = topic.NumPartitions,
            ReplicationFactor = topic.ReplicationFactor,
            Assignments =
            [
                .. topic.Assignments.Select(static row => new ReplicaAssignment(
                    row.PartitionIndex,
                    [.. row.BrokerIds]
                )),
            ],
            Configs = [.. topic.Configs.Select(static row => new KeyValuePair<string, string?>(row.Name, row.Value))],
        };
}
