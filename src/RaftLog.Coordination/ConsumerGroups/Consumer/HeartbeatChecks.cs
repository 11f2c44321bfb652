using RaftLog.Protocol;
using RaftLog.Protocol.Messages;

namespace RaftLog.Coordination.ConsumerGroups.Consumer;

/// <summary>Stateless validation of ConsumerGroupHeartbeat requests, with Kafka's error messages.</summary>
internal static class HeartbeatChecks
{
    private const short ClientGeneratedIdFromVersion = 1;

    /// <summary>Returns the validation error, or null if the request is valid.</summary>
    internal static GroupRequestError? Check(
        short version,
        ConsumerGroupHeartbeatRequest request,
        ConsumerGroupSettings settings
    )
    {
        if (request.GroupId.Length == 0)
            return Invalid("GroupId can't be empty.");
        if (request.MemberId.Length == 0 && (version >= ClientGeneratedIdFromVersion || request.MemberEpoch != 0))
            return Invalid("MemberId can't be empty.");
        if (request.InstanceId is { Length: 0 })
            return Invalid("InstanceId can't be empty.");
        if (request.RackId is { Length: 0 })
            return Invalid("RackId can't be empty.");
        if (request.ServerAssignor is { } assignor && !settings.Assignors.Contains(assignor))
        {
            var supported = string.Join(", ", settings.Assignors);
            return new GroupRequestError(
                ErrorCode.UnsupportedAssignor,
                $"ServerAssignor {assignor} is not supported. Supported assignors: {supported}."
            );
        }

        return request.MemberEpoch switch
        {
            0 => CheckJoin(request),
            ConsumerMember.StaticLeaveEpoch when request.InstanceId is null => Invalid("InstanceId can't be null."),
            < ConsumerMember.StaticLeaveEpoch => Invalid("MemberEpoch is invalid."),
            _ => null,
        };
    }

    internal static GroupRequestError IsFull(int membersMax) =>
        new(
            ErrorCode.GroupMaxSizeReached,
            $"The consumer group has reached its maximum capacity of {membersMax} members."
        );

    private static GroupRequestError? CheckJoin(ConsumerGroupHeartbeatRequest request)
    {
        if (request.RebalanceTimeoutMs == -1)
            return Invalid("RebalanceTimeoutMs must be provided in first request.");
        if (request.TopicPartitions is not { Count: 0 })
            return Invalid("TopicPartitions must be empty when (re-)joining.");
        return request.SubscribedTopicNames is null && request.SubscribedTopicRegex is null
            ? Invalid("Either SubscribedTopicNames or SubscribedTopicRegex must be non-null when (re-)joining.")
            : null;
    }

    private static GroupRequestError Invalid(string message) => new(ErrorCode.InvalidRequest, message);
}
