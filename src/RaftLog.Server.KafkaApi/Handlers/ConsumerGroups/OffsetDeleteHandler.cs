using RaftLog.Coordination;
using RaftLog.Coordination.ConsumerGroups;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Server.Cluster;
using RaftLog.Server.CoordinatorRuntime.Groups;
using RaftLog.Server.KafkaApi.Requests;
using RaftLog.Server.Security.Authorization;

namespace RaftLog.Server.KafkaApi.Handlers.ConsumerGroups;

/// <summary>OffsetDelete (key 47), version 0.</summary>
/// <remarks>
/// Offsets of topics that the group subscribes to cannot be deleted (KIP-496). Divergences from Kafka: none.
/// </remarks>
internal sealed class OffsetDeleteHandler(
    IAuthorizer authorizer,
    IClusterMetadata cluster,
    GroupCoordinator coordinator
) : GroupHandler<OffsetDeleteRequest, OffsetDeleteResponse>(coordinator)
{
    protected override void Handle(RequestContext context, OffsetDeleteRequest request)
    {
        if (!authorizer.AllowsGroup(context, AclOperation.Delete, request.GroupId))
        {
            Deny(context, request, ErrorCode.GroupAuthorizationFailed);
            return;
        }

        PostToCoordinator(
            context,
            request.GroupId,
            Accepted(context, request, out var outcomes),
            static (GroupMachine machine, in GroupCaller caller, OffsetDeleteRequest requested, in DecisionTime _) =>
                machine.DecideOffsetDelete(caller, requested),
            result => Merge(request, outcomes, result),
            isNeeded: true
        );
    }

    protected override OffsetDeleteResponse BuildErrorResponse(
        RequestContext context,
        OffsetDeleteRequest request,
        ErrorCode error
    ) => new() { ErrorCode = error };

    protected override ErrorCode ErrorOf(OffsetDeleteResponse response) =>
        response.ErrorCode != ErrorCode.None
            ? response.ErrorCode
            : response
                .Topics.SelectMany(static topic => topic.Partitions)
                .Select(static row => row.ErrorCode)
                .FirstOrDefault(static error => error != ErrorCode.None);

    private static OffsetDeleteResponse Merge(
        OffsetDeleteRequest request,
        ErrorCode[] outcomes,
        OffsetDeleteResponse? decided
    )
    {
        // A group-level error replaces the per-partition results.
        if (decided is null || decided.ErrorCode != ErrorCode.None)
            return decided ?? new OffsetDeleteResponse();
        var rest = decided.Topics.SelectMany(static topic => topic.Partitions).GetEnumerator();
        var response = new OffsetDeleteResponse();
        var index = 0;
        foreach (var topic in request.Topics)
        {
            var rows = new OffsetDeleteResponse.Topic { Name = topic.Name };
            foreach (var partition in topic.Partitions)
            {
                var outcome = outcomes[index++];
                if (outcome == ErrorCode.None && rest.MoveNext())
                    outcome = rest.Current.ErrorCode;
                rows.Partitions.Add(
                    new OffsetDeleteResponse.Partition
                    {
                        PartitionIndex = partition.PartitionIndex,
                        ErrorCode = outcome,
                    }
                );
            }

            response.Topics.Add(rows);
        }

        return response;
    }

    private OffsetDeleteRequest Accepted(RequestContext context, OffsetDeleteRequest request, out ErrorCode[] outcomes)
    {
        var image = cluster.Image;
        var errors = new List<ErrorCode>();
        var accepted = new OffsetDeleteRequest { GroupId = request.GroupId };
        foreach (var topic in request.Topics)
        {
            var isAllowed = authorizer.AllowsTopic(context, AclOperation.Read, topic.Name);
            var partitions = image.TryGetTopic(topic.Name, out var found) ? found.Partitions.Length : 0;
            var rows = new OffsetDeleteRequest.Topic { Name = topic.Name };
            foreach (var partition in topic.Partitions)
            {
                var outcome =
                    !isAllowed ? ErrorCode.TopicAuthorizationFailed
                    : (uint)partition.PartitionIndex >= (uint)partitions ? ErrorCode.UnknownTopicOrPartition
                    : ErrorCode.None;
                errors.Add(outcome);
                if (outcome == ErrorCode.None)
                    rows.Partitions.Add(partition);
            }

            if (rows.Partitions.Count > 0)
                accepted.Topics.Add(rows);
        }

        outcomes = [.. errors];
        return accepted;
    }
}
