using System.Collections.Immutable;
using RaftLog.Coordination.ConsumerGroups.Records;
using RaftLog.Coordination.Patterns;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;

namespace RaftLog.Coordination.ConsumerGroups.Consumer;

/// <summary>ConsumerGroupHeartbeat: joining, staying in and leaving a consumer group (KIP-848).</summary>
internal sealed class HeartbeatRules(
    GroupContext context,
    GroupEpochRules progress,
    DepartureRules departures,
    MigrationRules migrations,
    ConsumerTimers timers
)
{
    private const int JoinEpoch = 0;

    /// <summary>
    /// The heartbeat interval of a member that has no partitions because a subscribed topic does not exist yet.
    /// </summary>
    private const int AwaitingTopicIntervalMs = 500;

    internal void Decide(
        in GroupCaller caller,
        ConsumerGroupHeartbeatRequest request,
        PatternLookup? lookup,
        in DecisionTime now
    )
    {
        var rejection = HeartbeatChecks.Check(caller.Version, request, context.Settings.Consumer);
        if (rejection is null)
            rejection =
                request.MemberEpoch < JoinEpoch
                    ? Leave(caller, request, now)
                    : JoinOrHeartbeat(caller, request, lookup, now);
        if (rejection is null)
            return;
        if (request.MemberEpoch > JoinEpoch)
            context.Fence.RecordRejection(request.GroupId, request.MemberId);
        context.Decision.Respond(caller.Handle, Respond(rejection));
    }

    internal static ConsumerGroupHeartbeatResponse Respond(GroupRequestError rejection) =>
        new() { ErrorCode = rejection.Error, ErrorMessage = rejection.Message };

    private static GroupRequestError Unknown(string groupId, string memberId) =>
        new(ErrorCode.UnknownMemberId, $"Member {memberId} is not a member of group {groupId}.");

    private GroupRequestError? Leave(in GroupCaller caller, ConsumerGroupHeartbeatRequest request, in DecisionTime now)
    {
        if (context.Find<ConsumerGroup>(request.GroupId) is not { } group)
            return Unknown(request.GroupId, request.MemberId);
        var member = request.InstanceId is { } instanceId ? group.FindStatic(instanceId) : group.Find(request.MemberId);
        if (member is null)
            return Unknown(request.GroupId, request.InstanceId ?? request.MemberId);
        if (member.Id != request.MemberId)
            return Fenced(request);
        if (request.MemberEpoch == ConsumerMember.StaticLeaveEpoch)
            departures.LeaveTemporarily(group, member);
        else
            departures.Remove(group, [member], GroupRebalanceReason.MemberLeft, now);
        context.Decision.Respond(
            caller.Handle,
            new ConsumerGroupHeartbeatResponse { MemberId = request.MemberId, MemberEpoch = request.MemberEpoch }
        );
        return null;
    }

    private static GroupRequestError Fenced(ConsumerGroupHeartbeatRequest request) =>
        new(
            ErrorCode.FencedInstanceId,
            $"Static member {request.MemberId} with instance id {request.InstanceId} was fenced by a different member."
        );

    private GroupRequestError? JoinOrHeartbeat(
        in GroupCaller caller,
        ConsumerGroupHeartbeatRequest request,
        PatternLookup? lookup,
        in DecisionTime now
    )
    {
        var isJoining = request.MemberEpoch == JoinEpoch;
        var owned = request.TopicPartitions is { } rows ? SetOf(rows) : null;
        var group = context.Find<ConsumerGroup>(request.GroupId);
        if (group is null && !isJoining)
            return Unknown(request.GroupId, request.MemberId);
        if (
            group is not null
            && (isJoining ? CheckJoining(group, request) : CheckMember(group, request, owned)) is { } rejected
        )
            return rejected;
        var known = group?.Find(request.MemberId);

        // A join is complete: its null fields mean "none", and only in later heartbeats "unchanged".
        var metadata = MetadataOf(isJoining ? null : known?.Metadata, caller, request);
        if (isJoining && context.Fence.IsRejoining(request.GroupId, request.MemberId))
            metadata = metadata with { RejoinedAtMs = now.UnixMs };
        if (lookup is null && metadata.Pattern is { } pattern && !progress.IsMatched(group, pattern))
        {
            context.Decision.SkipCommitWait();
            context.Decision.Respond(caller.Handle, new PatternLookup(pattern, context.Topics));
            return null;
        }

        if (CheckNewPattern(group, request, lookup) is { } invalid)
            return invalid;
        var memberId = request.MemberId.Length > 0 ? request.MemberId : context.NewMemberId(caller.ClientId);
        var record = new ConsumerMemberRecord(request.GroupId, memberId, metadata);
        if (known?.Metadata != metadata && GroupRecordCodec.SizeOf(record) > context.Settings.RecordBytesMax)
            return new GroupRequestError(ErrorCode.InvalidRequest, "The subscription is too large to be stored.");
        if (group is null && migrations.TryBegin(request.GroupId, now, out group) is { } inconvertible)
            return inconvertible;

        // group is not null: a missing group was created above.
        if (isJoining)
            ResetOrReplaceMember(group!, request, memberId);
        var reason = Put(group!, record);
        if (lookup is not null && lookup.Pattern == metadata.Pattern && progress.StoreMatches(group!, lookup, now))
            reason ??= GroupRebalanceReason.TopicsChanged;
        progress.Refresh(group!, reason, now);
        if (!progress.TryReconcile(group!, memberId, owned, now))
            return new GroupRequestError(
                ErrorCode.FencedMemberEpoch,
                $"Member {memberId} is in an unknown state and must rejoin."
            );
        if (!isJoining && owned is { IsEmpty: false })
            group!.RecordPoll(caller, memberId, PollRequests.AcknowledgedAssignment, context.Decision);
        RespondToMember(caller, request, group!, known, memberId, now);
        return null;
    }

    private static PartitionSet SetOf(List<ConsumerGroupHeartbeatRequest.TopicPartitionsRow> rows) =>
        PartitionSet.Of(
            rows.SelectMany(static row =>
                row.Partitions.Select(partition => new TopicIdPartition(row.TopicId, partition))
            )
        );

    private static GroupRequestError? CheckNewPattern(
        ConsumerGroup? group,
        ConsumerGroupHeartbeatRequest request,
        PatternLookup? lookup
    )
    {
        if (lookup is null || request.SubscribedTopicRegex is null || group?.FindPattern(lookup.Pattern) is not null)
            return null;
        if (lookup.Result is null)
            return new GroupRequestError(
                ErrorCode.CoordinatorLoadInProgress,
                "Too many regular expressions are waiting to be matched. Retry later."
            );
        if (lookup.Result.Problem is not { } problem)
            return null;

        // Omit an overlong pattern, because the error message must fit into a Kafka protocol string.
        var shown = lookup.Pattern.Length > PatternCompiler.LengthMax ? "..." : lookup.Pattern;
        return new GroupRequestError(
            ErrorCode.InvalidRegularExpression,
            $"SubscribedTopicRegex `{shown}` is not a valid regular expression: {problem}."
        );
    }

    /// <summary>Returns the other member that currently holds the request's instance id, or null.</summary>
    private static ConsumerMember? FindInstanceIdOwner(ConsumerGroup? group, ConsumerGroupHeartbeatRequest request) =>
        request.InstanceId is { } instanceId
        && group?.FindStatic(instanceId) is { } present
        && present.Id != request.MemberId
            ? present
            : null;

    private GroupRequestError? CheckJoining(ConsumerGroup group, ConsumerGroupHeartbeatRequest request)
    {
        if (FindInstanceIdOwner(group, request) is { } former)
        {
            // A classic static member shuts down without notifying the coordinator, so the new member replaces it, as
            // in the classic protocol.
            return former.IsClassic || former.Current.Epoch == ConsumerMember.StaticLeaveEpoch
                ? null
                : new GroupRequestError(
                    ErrorCode.UnreleasedInstanceId,
                    $"Static member {request.MemberId} with instance id {request.InstanceId} cannot join the group because the instance id is owned by "
                        + $"member {former.Id}."
                );
        }

        return group.Find(request.MemberId) is null && group.MembersCount >= context.Settings.Consumer.MembersMax
            ? HeartbeatChecks.IsFull(context.Settings.Consumer.MembersMax)
            : null;
    }

    private static GroupRequestError? CheckMember(
        ConsumerGroup group,
        ConsumerGroupHeartbeatRequest request,
        PartitionSet? owned
    )
    {
        if (request.InstanceId is { } instanceId)
        {
            if (group.FindStatic(instanceId) is not { } present)
                return Unknown(request.GroupId, instanceId);
            if (present.Id != request.MemberId)
                return Fenced(request);
        }

        if (group.Find(request.MemberId) is not { IsClassic: false } member)
            return Unknown(request.GroupId, request.MemberId);
        var epoch = request.MemberEpoch;
        if (epoch == member.Current.Epoch)
            return null;
        if (epoch > member.Current.Epoch)
        {
            return new GroupRequestError(
                ErrorCode.FencedMemberEpoch,
                $"The consumer group member has a greater member epoch ({epoch}) than the one known by the group coordinator ({member.Current.Epoch})."
            );
        }

        // The response with the newer epoch may have been lost. Accept the previous epoch if the member owns only
        // partitions that are still assigned to it.
        if (epoch == member.Current.PreviousEpoch && owned is not null && owned.IsSubsetOf(member.Current.Assigned))
            return null;
        return new GroupRequestError(
            ErrorCode.FencedMemberEpoch,
            $"The consumer group member has a smaller member epoch ({epoch}) than the one known by the group coordinator ({member.Current.Epoch})."
        );
    }

    private static ConsumerMemberMetadata MetadataOf(
        ConsumerMemberMetadata? known,
        in GroupCaller caller,
        ConsumerGroupHeartbeatRequest request
    )
    {
        known ??= ConsumerMember.EmptyMetadata;
        return known with
        {
            InstanceId = request.InstanceId ?? known.InstanceId,
            RackId = request.RackId ?? known.RackId,
            ClientId = caller.ClientId,
            ClientHost = caller.ClientHost,
            Topics = request.SubscribedTopicNames is { } names ? Ordered(names) : known.Topics,
            Pattern = request.SubscribedTopicRegex is { } pattern
                ? (pattern.Length == 0 ? null : pattern)
                : known.Pattern,
            RebalanceTimeoutMs =
                request.RebalanceTimeoutMs == -1 ? known.RebalanceTimeoutMs : request.RebalanceTimeoutMs,
            ServerAssignor = request.ServerAssignor ?? known.ServerAssignor,
            Classic = null,
        };
    }

    private static ImmutableArray<string> Ordered(List<string> names) =>
        [.. names.Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal)];

    /// <summary>
    /// Resets a rejoining or replaced member: a joining client owns no partitions, regardless of what it owned before.
    /// </summary>
    private void ResetOrReplaceMember(ConsumerGroup group, ConsumerGroupHeartbeatRequest request, string memberId)
    {
        if (FindInstanceIdOwner(group, request) is { } former)
        {
            progress.Replace(group, former, memberId);
        }
        else if (group.Find(memberId) is { } again && again.Current.Epoch != JoinEpoch)
        {
            timers.StopAllButSession(group, memberId);
            progress.ResetMemberEpoch(group, again);
        }
    }

    /// <summary>Stores the member's metadata if it has changed. Returns the reason to rebalance, or null.</summary>
    private GroupRebalanceReason? Put(ConsumerGroup group, ConsumerMemberRecord record)
    {
        var before = group.Find(record.MemberId);
        if (before is not null && before.Metadata == record.Stored)
            return null;
        progress.Decide(group, record);
        if (before is null)
            return progress.Joined(group, record.MemberId);
        var isChanged =
            !before.Metadata.HasSubscriptionOf(record.Stored!)
            || before.Metadata.ServerAssignor != record.Stored!.ServerAssignor;
        return isChanged ? GroupRebalanceReason.SubscriptionChanged : null;
    }

    private void RespondToMember(
        in GroupCaller caller,
        ConsumerGroupHeartbeatRequest request,
        ConsumerGroup group,
        ConsumerMember? before,
        string memberId,
        in DecisionTime now
    )
    {
        // Find does not return null: Put has stored the member.
        var member = group.Find(memberId)!;
        timers.RestartSessionTimer(group, member, now);
        var response = new ConsumerGroupHeartbeatResponse
        {
            MemberId = memberId,
            MemberEpoch = member.Current.Epoch,
            HeartbeatIntervalMs = HeartbeatIntervalOf(group, member),
        };

        // A request with all fields set needs a full response: the client is joining, or does not know whether an
        // earlier request succeeded.
        var isFullRequest =
            request.MemberEpoch == JoinEpoch
            || (
                request.RebalanceTimeoutMs != -1
                && (request.SubscribedTopicNames is not null || request.SubscribedTopicRegex is not null)
                && request.TopicPartitions is not null
            );
        var isBehind = before is null || request.MemberEpoch != before.Current.Epoch;
        if (isFullRequest || isBehind || !before!.Current.Assigned.Equals(member.Current.Assigned))
            response.Assignment = RowsOf(member.Current.Assigned);

        // The member learned its current epoch from a committed response, so a response that only repeats the epoch
        // need not wait for a commit.
        if (response.Assignment is null && context.Decision.Records.Count == 0)
            context.Decision.SkipCommitWait();
        context.Decision.Respond(caller.Handle, response);
    }

    /// <summary>
    /// Shortens the heartbeat interval while a member waits for a topic to be created. Assignments arrive only in
    /// heartbeat responses, and many consumers create their topic just after joining. Those consumers would otherwise
    /// be idle for a whole interval.
    /// </summary>
    private int HeartbeatIntervalOf(ConsumerGroup group, ConsumerMember member)
    {
        var usual = context.SettingsOf(group.Id).ConsumerHeartbeatIntervalMs
            ?? context.Settings.Consumer.HeartbeatIntervalMs;
        return member.Current.Assigned.Count == 0 && IsAwaitingTopic(group, member)
            ? Math.Min(usual, AwaitingTopicIntervalMs)
            : usual;
    }

    private bool IsAwaitingTopic(ConsumerGroup group, ConsumerMember member) =>
        member.Metadata.Topics.Any(name => !context.Topics.TryGet(name, out _))
        || (member.Metadata.Pattern is { } pattern && group.FindPattern(pattern) is null or { Topics.IsEmpty: true });

    private static ConsumerGroupHeartbeatResponse.AssignmentRow RowsOf(PartitionSet assigned) =>
        new()
        {
            TopicPartitions =
            [
                .. assigned
                    .ByTopic()
                    .Select(static topic => new ConsumerGroupHeartbeatResponse.TopicPartitions
                    {
                        TopicId = topic.TopicId,
                        Partitions = topic.Partitions,
                    }),
            ],
        };
}
