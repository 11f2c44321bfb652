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

/// <summary>CreatePartitions (key 37), versions 0-3.</summary>
/// <remarks>The count is the new total. v2 is flexible. Divergences from Kafka: none known.</remarks>
internal sealed class CreatePartitionsHandler(
    IAuthorizer authorizer,
    MetadataWriter writer,
    TopicChangeLogger topicLog,
    ClientQuotas quotas,
    ILogger logger
) : AsyncRequestHandler<CreatePartitionsRequest, CreatePartitionsResponse>(logger)
{
    private const short StrictQuotaFromVersion = 3;

    protected override async Task<CreatePartitionsResponse> ProcessAsync(
        RequestContext context,
        CreatePartitionsRequest request
    )
    {
        var unauthorized = request
            .Topics.Where(topic => !authorizer.AllowsTopic(context, AclOperation.Alter, topic.Name))
            .Select(static topic => topic.Name)
            .ToHashSet(StringComparer.Ordinal);
        var quota = new MutationQuota(quotas, context, StrictQuotaFromVersion);
        ImmutableArray<NewPartitionsSpec> topics =
        [
            .. request.Topics.Where(topic => !unauthorized.Contains(topic.Name)).Select(SpecOf),
        ];
        var results = topics.IsEmpty
            ? []
            : await writer.DecideAndAwaitLeadersAsync(
                topics.Select(static topic => topic.Topic),
                machine =>
                    machine.DecideCreatePartitions(
                        topics,
                        request.ValidateOnly,
                        request.ValidateOnly ? null : quota.Charge
                    ),
                request.TimeoutMs,
                (before, after, grown) => LogChanges(context, before, after, request.ValidateOnly ? [] : grown)
            );
        var byName = results.ToDictionary(static result => result.Topic, StringComparer.Ordinal);

        var response = new CreatePartitionsResponse { ThrottleTimeMs = quota.ThrottleTimeMs };
        foreach (var name in request.Topics.Select(static topic => topic.Name).Distinct(StringComparer.Ordinal))
        {
            var row = byName.TryGetValue(name, out var result)
                ? Row(name, result.Error, result.Message)
                : Row(
                    name,
                    ErrorCode.TopicAuthorizationFailed,
                    KafkaErrorMessages.Of(ErrorCode.TopicAuthorizationFailed)
                );
            context.RecordError(row.ErrorCode);
            response.Results.Add(row);
        }

        return response;
    }

    protected override CreatePartitionsResponse BuildErrorResponse(
        RequestContext context,
        CreatePartitionsRequest request,
        ErrorCode error
    )
    {
        var response = new CreatePartitionsResponse();
        foreach (var name in request.Topics.Select(static topic => topic.Name).Distinct(StringComparer.Ordinal))
            response.Results.Add(Row(name, error, KafkaErrorMessages.Of(error)));
        return response;
    }

    private void LogChanges(
        RequestContext context,
        MetadataImage before,
        MetadataImage after,
        ImmutableArray<CreatePartitionsResult> grown
    )
    {
        foreach (var topic in grown.Where(static topic => topic.Error == ErrorCode.None))
            topicLog.PartitionsAdded(before, after, topic.Topic, TopicChangeLogger.NameOf(context));
    }

    private static CreatePartitionsResponse.CreatePartitionsTopicResult Row(
        string name,
        ErrorCode error,
        string? message
    ) =>
        new()
        {
            Name = name,
            ErrorCode = error,
            ErrorMessage = message,
        };

    private static NewPartitionsSpec SpecOf(CreatePartitionsRequest.CreatePartitionsTopic topic) =>
        new()
        {
            Topic = topic.Name,
            Count = topic.Count,
            Assignments = topic.Assignments is null
                ? null
                : [.. topic.Assignments.Select(static row => row.BrokerIds.ToImmutableArray())],
        };
}
