using System.Collections.Immutable;
using Microsoft.Extensions.Logging;
using RaftLog.Coordination.Metadata;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Server.Cluster;
using RaftLog.Server.KafkaApi.Quotas;
using RaftLog.Server.KafkaApi.Requests;
using RaftLog.Server.Security.Authorization;
using DeletableTopicResult = RaftLog.Protocol.Messages.DeleteTopicsResponse.DeletableTopicResult;

namespace RaftLog.Server.KafkaApi.Handlers.Admin;

/// <summary>DeleteTopics (key 20), versions 1-6.</summary>
/// <remarks>
/// v4 is flexible; v5 adds error messages; v6 accepts topic names or ids. Internal topics cannot be deleted.
/// Divergences from Kafka: none known.
/// </remarks>
internal sealed class DeleteTopicsHandler(
    IAuthorizer authorizer,
    IClusterMetadata cluster,
    MetadataWriter writer,
    TopicChangeLogger topicLog,
    ClientQuotas quotas,
    ILogger logger
) : AsyncRequestHandler<DeleteTopicsRequest, DeleteTopicsResponse>(logger)
{
    private const short StrictQuotaFromVersion = 5;
    private const short IdsFromVersion = 6;

    protected override async Task<DeleteTopicsResponse> ProcessAsync(
        RequestContext context,
        DeleteTopicsRequest request
    )
    {
        var image = cluster.Image;
        var requested = RequestedTopics(request, context.Version);
        var rejections = new Dictionary<TopicToDelete, DeletableTopicResult>();
        var quota = new MutationQuota(quotas, context, StrictQuotaFromVersion);
        var mayDeleteAny = authorizer.AllowsCluster(context, AclOperation.Delete, OnDenial.TryAlternative);
        foreach (var topic in requested.Distinct())
        {
            if (!mayDeleteAny && RejectionOf(context, image, topic) is { } rejection)
                rejections[topic] = rejection;
        }

        ImmutableArray<TopicToDelete> allowed = [.. requested.Where(topic => !rejections.ContainsKey(topic))];
        var results = allowed.IsEmpty
            ? []
            : await writer.DecideAsync(
                machine => machine.DecideDeleteTopics(allowed, CheckDeletion),
                request.TimeoutMs,
                (before, _, deleted) => LogDeletions(context, before, deleted)
            );
        var response = Build(context, requested, rejections, results);
        response.ThrottleTimeMs = quota.ThrottleTimeMs;
        return response;

        // Authorize again at decision time: a topic that did not exist during the first check may have been created
        // since.
        (ErrorCode Error, string? Message)? CheckDeletion(string name, int partitions) =>
            mayDeleteAny || authorizer.AllowsTopic(context, AclOperation.Delete, name, OnDenial.Omit)
                ? quota.Charge(name, partitions)
                : (ErrorCode.UnknownTopicOrPartition, KafkaErrorMessages.Of(ErrorCode.UnknownTopicOrPartition));
    }

    protected override DeleteTopicsResponse BuildErrorResponse(
        RequestContext context,
        DeleteTopicsRequest request,
        ErrorCode error
    )
    {
        context.RecordError(error);
        var response = new DeleteTopicsResponse();
        foreach (var topic in RequestedTopics(request, context.Version).Distinct())
            response.Responses.Add(Row(topic.Name, topic.Id, error, KafkaErrorMessages.Of(error)));
        return response;
    }

    private void LogDeletions(RequestContext context, MetadataImage before, ImmutableArray<DeleteTopicResult> deleted)
    {
        foreach (var topic in deleted.Where(static topic => topic.Error == ErrorCode.None))
            topicLog.Deleted(before, topic.Id, TopicChangeLogger.NameOf(context));
    }

    private static List<TopicToDelete> RequestedTopics(DeleteTopicsRequest request, short version) =>
        version >= IdsFromVersion
            ? [.. request.Topics.Select(static topic => new TopicToDelete(topic.Name, topic.TopicId))]
            : [.. request.TopicNames.Select(static name => new TopicToDelete(name, Guid.Empty))];

    private static DeletableTopicResult Row(string? name, Guid id, ErrorCode error, string? message) =>
        new()
        {
            Name = name,
            TopicId = id,
            ErrorCode = error,
            ErrorMessage = message,
        };

    /// <summary>A client that may not describe a topic must not learn its name from its id.</summary>
    private DeletableTopicResult? RejectionOf(RequestContext context, MetadataImage image, TopicToDelete requested)
    {
        var exists = requested.Name is null
            ? image.TryGetTopic(requested.Id, out var topic)
            : image.TryGetTopic(requested.Name, out topic);
        if ((requested.Name ?? topic?.Name) is not { } name)
            return null;
        var mayDescribe = authorizer.AllowsTopic(context, AclOperation.Describe, name, OnDenial.Omit);
        if (!exists && mayDescribe)
            return null; // the client may learn that the topic does not exist
        if (authorizer.AllowsTopic(context, AclOperation.Delete, name) && (mayDescribe || requested.Name is null))
            return null;
        var shown = requested.Name is not null || mayDescribe ? name : null;
        return Row(
            shown,
            requested.Id,
            ErrorCode.TopicAuthorizationFailed,
            KafkaErrorMessages.Of(ErrorCode.TopicAuthorizationFailed)
        );
    }

    private static DeleteTopicsResponse Build(
        RequestContext context,
        List<TopicToDelete> requested,
        Dictionary<TopicToDelete, DeletableTopicResult> rejections,
        ImmutableArray<DeleteTopicResult> results
    )
    {
        // The controller returns one result per distinct topic, in order. Merge them with the local rejections in
        // request order.
        var response = new DeleteTopicsResponse();
        var next = 0;
        foreach (var topic in requested.Distinct())
        {
            if (!rejections.TryGetValue(topic, out var row))
            {
                Invariant.Check(next < results.Length);
                var result = results[next++];
                row = Row(result.Name, result.Id, result.Error, result.Message);
            }

            context.RecordError(row.ErrorCode);
            response.Responses.Add(row);
        }

        return response;
    }
}
