using RaftLog.Coordination.ConsumerGroups.Consumer;
using RaftLog.Coordination.ConsumerGroups.Records;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;

namespace RaftLog.Coordination.ConsumerGroups.Share;

/// <summary>Handles the heartbeats and session timeouts of share group members.</summary>
internal sealed class ShareMemberRules(GroupContext context)
{
    private const int JoinEpoch = 0;
    private const int LeaveEpoch = -1;
    private const int AwaitingTopicIntervalMs = 500;

    internal ShareGroupHeartbeatResponse Heartbeat(
        in GroupCaller caller,
        ShareGroupHeartbeatRequest request,
        in DecisionTime now
    )
    {
        var group = context.Find<ShareGroup>(request.GroupId) ?? new ShareGroup(request.GroupId);
        if ((CheckFields(request) ?? CheckMember(group, request)) is var (error, message))
            return new() { ErrorCode = error, ErrorMessage = message };
        if (request.MemberEpoch == LeaveEpoch)
        {
            Remove(group, request.MemberId, new MemberDeparture(GroupRebalanceReason.MemberLeft));
            return new() { MemberId = request.MemberId, MemberEpoch = LeaveEpoch };
        }

        var before = group.Members.GetValueOrDefault(request.MemberId);
        var member = new ShareGroupMemberMetadataValue
        {
            RackId = request.RackId ?? before?.RackId,
            ClientId = caller.ClientId,
            ClientHost = caller.ClientHost,
            SubscribedTopicNames = request.SubscribedTopicNames is { } names
                ? [.. names.Distinct().Order(StringComparer.Ordinal)]
                : before?.SubscribedTopicNames ?? [],
        };
        var record = new ShareMemberRecord(group.Id, request.MemberId, member);
        var isResubscribed = before is null || !before.SubscribedTopicNames.SequenceEqual(member.SubscribedTopicNames);
        if (isResubscribed && GroupRecordCodec.SizeOf(record) > context.Settings.RecordBytesMax)
            return new()
            {
                ErrorCode = ErrorCode.InvalidRequest,
                ErrorMessage = "The subscription is too large to be stored.",
            };

        context.Groups[group.Id] = group;
        var target = FollowTopics(group);
        if (
            isResubscribed
            || (before?.RackId, before?.ClientId, before?.ClientHost)
                != (member.RackId, member.ClientId, member.ClientHost)
        )
            group.Write(context.Decision, record);
        if (before is null)
            context.Observer.MemberJoined(new(group.Id, member.ClientId, member.ClientHost), group.MembersCount);
        if (isResubscribed)
            target = Reassign(group, hasNewSubscriptions: true);
        RestartSessionTimer(group, request.MemberId, now);
        return Reconcile(group, target, request, caller.Software);
    }

    internal void BeginLeading(in DecisionTime now)
    {
        foreach (var group in context.Groups.Values.OfType<ShareGroup>())
        {
            foreach (var memberId in group.Members.Keys)
                RestartSessionTimer(group, memberId, now);
        }
    }

    internal void SessionTimedOut(string groupId, string memberId)
    {
        if (context.Find<ShareGroup>(groupId) is { } group && group.Members.ContainsKey(memberId))
            Remove(
                group,
                memberId,
                new MemberDeparture(
                    GroupRebalanceReason.MemberExpired,
                    context.SettingsOf(groupId).ShareSessionTimeoutMs
                )
            );
    }

    private static GroupRequestError? CheckFields(ShareGroupHeartbeatRequest request)
    {
        var problem = request switch
        {
            _ when string.IsNullOrWhiteSpace(request.GroupId) => "GroupId can't be empty.",
            _ when !ShareGroups.IsValidMemberId(request.MemberId) => ShareGroups.InvalidMemberIdMessage,
            { RackId: "" } => "RackId can't be empty.",
            { MemberEpoch: < LeaveEpoch } => "MemberEpoch is invalid.",
            { MemberEpoch: JoinEpoch, SubscribedTopicNames: null or [] } =>
                "A joining member must subscribe to at least one topic.",
            _ => null,
        };
        return problem is null ? null : new(ErrorCode.InvalidRequest, problem);
    }

    private GroupRequestError? CheckMember(ShareGroup group, ShareGroupHeartbeatRequest request)
    {
        var epoch = request.MemberEpoch;
        if (
            context.TryFind(group.Id, out var existing)
                ? existing != group
                : epoch != JoinEpoch && !context.Settings.MayHaveLostGroups
        )
            return new(ErrorCode.GroupIdNotFound, ShareGroups.NotFoundMessage(context, group.Id));
        if (!group.Members.ContainsKey(request.MemberId))
        {
            var membersMax = context.SettingsOf(group.Id).ShareMembersMax;
            if (epoch != JoinEpoch)
                return new(
                    ErrorCode.UnknownMemberId,
                    $"Member {request.MemberId} is not a member of group {group.Id}."
                );
            if (group.MembersCount >= membersMax)
                return new(
                    ErrorCode.GroupMaxSizeReached,
                    $"The share group has reached its limit of {membersMax} members (group.share.max.size)."
                );
        }

        // The previous epoch is accepted, because the response with the current epoch may have been lost.
        var current = group.AssignmentOf(request.MemberId);
        return epoch <= JoinEpoch || epoch == current.MemberEpoch || epoch == current.PreviousMemberEpoch
            ? null
            : new(
                ErrorCode.FencedMemberEpoch,
                $"The member epoch is {epoch}, but the coordinator expects {current.MemberEpoch}. The member must rejoin."
            );
    }

    /// <summary>Returns the current assignment. Starts a new epoch if the subscribed topics have changed.</summary>
    private ShareAssignment FollowTopics(ShareGroup group)
    {
        if (group.Target?.View != context.Topics)
            group.Target = new ShareAssignment(group.Members, context.Topics);
        return group.Target.TopicsHash == group.Metadata.MetadataHash
            ? group.Target
            : Reassign(group, hasNewSubscriptions: false);
    }

    private ShareAssignment Reassign(ShareGroup group, bool hasNewSubscriptions)
    {
        var target = group.Target = new ShareAssignment(group.Members, context.Topics);
        group.Write(
            context.Decision,
            new ShareGroupRecord(group.Id, new() { Epoch = group.Metadata.Epoch + 1, MetadataHash = target.TopicsHash })
        );
        ShareGroups.AddTopics(context.Decision, group, target.Topics, predateSubscription: hasNewSubscriptions);
        return target;
    }

    private ShareGroupHeartbeatResponse Reconcile(
        ShareGroup group,
        ShareAssignment target,
        ShareGroupHeartbeatRequest request,
        string? software
    )
    {
        var current = group.AssignmentOf(request.MemberId);
        if (current.MemberEpoch != group.Metadata.Epoch)
        {
            current = new() { MemberEpoch = group.Metadata.Epoch, PreviousMemberEpoch = current.MemberEpoch };
            foreach (var (topicId, partitions) in target.Of(request.MemberId, software).ByTopic())
                current.AssignedPartitions.Add(new() { TopicId = topicId, Partitions = partitions });
            group.Write(context.Decision, new ShareAssignmentRecord(group.Id, request.MemberId, current));
        }

        var intervalMs = context.SettingsOf(group.Id).ShareHeartbeatIntervalMs;
        var response = new ShareGroupHeartbeatResponse
        {
            MemberId = request.MemberId,
            MemberEpoch = current.MemberEpoch,
            HeartbeatIntervalMs =
                current.AssignedPartitions.Count == 0 ? Math.Min(intervalMs, AwaitingTopicIntervalMs) : intervalMs,
        };
        if (request.MemberEpoch != current.MemberEpoch || request.SubscribedTopicNames is not null)
        {
            response.Assignment = new();
            foreach (var topic in current.AssignedPartitions)
                response.Assignment.TopicPartitions.Add(
                    new() { TopicId = topic.TopicId, Partitions = topic.Partitions }
                );
        }
        else if (context.Decision.Records.Count == 0)
        {
            context.Decision.SkipCommitWait();
        }

        return response;
    }

    private void Remove(ShareGroup group, string memberId, in MemberDeparture departure)
    {
        var member = group.Members[memberId];
        FollowTopics(group);
        group.Write(context.Decision, new ShareAssignmentRecord(group.Id, memberId, null));
        group.Write(context.Decision, new ShareMemberRecord(group.Id, memberId, null));
        context.Timers.Cancel(new GroupTimer(group.Id, GroupTimerKind.ShareSession, memberId));
        context.Observer.MemberLeft(new(group.Id, member.ClientId, member.ClientHost), departure, group.MembersCount);
        Reassign(group, hasNewSubscriptions: false);
    }

    private void RestartSessionTimer(ShareGroup group, string memberId, in DecisionTime now) =>
        context.Timers.Set(
            new GroupTimer(group.Id, GroupTimerKind.ShareSession, memberId),
            now.UptimeMs + context.SettingsOf(group.Id).ShareSessionTimeoutMs
        );
}
