using System.Collections.Immutable;
using RaftLog.Coordination.ConsumerGroups.Classic;
using RaftLog.Coordination.ConsumerGroups.Records;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;

namespace RaftLog.Coordination.ConsumerGroups.Consumer;

/// <summary>
/// Handles classic members of a consumer group (KIP-848, "migration"). There is no group leader. JoinGroup returns
/// immediately with the member epoch as the generation, and SyncGroup returns the coordinator's assignment. When a
/// member needs another reconciliation step, it gets REBALANCE_IN_PROGRESS and rejoins, reporting its owned partitions
/// in its subscription.
/// </summary>
internal sealed class ClassicMemberRules(
    GroupContext context,
    GroupEpochRules progress,
    DepartureRules departures,
    MigrationRules migrations,
    ConsumerTimers timers,
    JoinRules joins
)
{
    private const short MemberIdRequiredFromVersion = 4;

    internal void DecideJoin(in GroupCaller caller, ConsumerGroup group, JoinGroupRequest request, in DecisionTime now)
    {
        if (Check(group, request, out var subscription) is var error and not ErrorCode.None)
        {
            context.Decision.Respond(caller.Handle, JoinGroupResponses.Failed(request.MemberId, error));
            return;
        }

        var isUnknown = request.MemberId.Length == 0;
        if (isUnknown && request.GroupInstanceId is null && caller.Version >= MemberIdRequiredFromVersion)
        {
            // KIP-394: the client must join again with this member id. In a consumer group, no rebalance waits for
            // pending members.
            var pendingId = context.NewMemberId(caller.ClientId);
            timers.AwaitPending(group.Id, pendingId, request.SessionTimeoutMs, now);
            context.Decision.Respond(caller.Handle, JoinGroupResponses.Failed(pendingId, ErrorCode.MemberIdRequired));
            return;
        }

        var memberId = isUnknown ? context.NewMemberId(request.GroupInstanceId ?? caller.ClientId) : request.MemberId;
        if (isUnknown && request.GroupInstanceId is { } instanceId && group.FindStatic(instanceId) is { } former)
            progress.Replace(group, former, memberId);
        // subscription is not null: the request has passed the validation above.
        var reason = Put(group, memberId, caller, request, subscription!);
        if (migrations.CanDowngrade(group))
        {
            // The last consumer-protocol member has just been replaced.
            migrations.Downgrade(group, now);
            joins.Decide(caller, request, memberId, now);
            return;
        }

        progress.Refresh(group, reason, now);
        if (!progress.TryReconcile(group, memberId, migrations.OwnedIn(subscription!), now))
        {
            context.Decision.Respond(caller.Handle, JoinGroupResponses.Failed(memberId, ErrorCode.UnknownMemberId));
            return;
        }

        // Find does not return null: Put has stored the member.
        var member = group.Find(memberId)!;
        timers.RestartSessionTimer(group, member, now);
        timers.AwaitSync(group, member, now);
        context.Decision.Respond(
            caller.Handle,
            new JoinGroupResponse
            {
                GenerationId = member.Current.Epoch,
                ProtocolType = EmbeddedConsumerProtocol.ProtocolType,
                ProtocolName = request.Protocols[0].Name,
                Leader = "",
                MemberId = memberId,
            }
        );
    }

    internal void DecideSync(in GroupCaller caller, ConsumerGroup group, SyncGroupRequest request, in DecisionTime now)
    {
        var error = CheckMember(group, request.MemberId, request.GroupInstanceId, request.GenerationId, out var member);
        // member is not null when the lookup returned no error.
        if (error == ErrorCode.None)
            error = CheckSync(group, member!, request, now);
        if (error != ErrorCode.None)
        {
            context.Decision.Respond(caller.Handle, new SyncGroupResponse { ErrorCode = error });
            return;
        }

        timers.SyncArrived(group, member!);
        timers.RestartSessionTimer(group, member!, now);
        context.Decision.Respond(
            caller.Handle,
            new SyncGroupResponse
            {
                ProtocolType = EmbeddedConsumerProtocol.ProtocolType,
                // member and Classic are not null: the lookup above has found a classic member.
                ProtocolName = member!.Metadata.Classic!.Protocols[0].Name,
                Assignment = migrations.EmbeddedAssignment(member),
            }
        );
    }

    internal void DecideHeartbeat(
        in GroupCaller caller,
        ConsumerGroup group,
        HeartbeatRequest request,
        in DecisionTime now
    )
    {
        var error = CheckMember(group, request.MemberId, request.GroupInstanceId, request.GenerationId, out var member);
        if (error == ErrorCode.None)
        {
            // member is not null when the lookup returned no error.
            timers.RestartSessionTimer(group, member!, now);
            if (HasToRejoin(group, member!))
            {
                timers.AwaitRejoin(group, member!, now);
                error = ErrorCode.RebalanceInProgress;
            }
        }

        context.Decision.SkipCommitWait();
        context.Decision.Respond(caller.Handle, new HeartbeatResponse { ErrorCode = error });
    }

    internal void DecideLeave(
        in GroupCaller caller,
        ConsumerGroup group,
        LeaveGroupRequest request,
        in DecisionTime now
    )
    {
        var isSingle = caller.Version < 3;
        var leaving = isSingle
            ? [new LeaveGroupRequest.MemberIdentity { MemberId = request.MemberId }]
            : request.Members;
        var response = new LeaveGroupResponse();
        var gone = new List<ConsumerMember>();
        foreach (var identity in leaving)
        {
            var error = CheckLeaving(group, identity, gone, out var member);
            // member is not null when the lookup returned no error.
            if (error == ErrorCode.None)
                gone.Add(member!);
            if (isSingle)
                response.ErrorCode = error;
            else
                response.Members.Add(
                    new LeaveGroupResponse.MemberResponse
                    {
                        MemberId = identity.MemberId,
                        GroupInstanceId = identity.GroupInstanceId,
                        ErrorCode = error,
                    }
                );
        }

        departures.Remove(group, gone, GroupRebalanceReason.MemberLeft, now);
        context.Decision.Respond(caller.Handle, response);
    }

    private static ErrorCode CheckLeaving(
        ConsumerGroup group,
        LeaveGroupRequest.MemberIdentity identity,
        List<ConsumerMember> gone,
        out ConsumerMember? member
    )
    {
        // An admin client removes members of either protocol, and identifies a static member by instance id alone.
        member = identity.GroupInstanceId is { } instanceId
            ? group.FindStatic(instanceId)
            : group.Find(identity.MemberId);
        if (member is null || gone.Contains(member))
            return ErrorCode.UnknownMemberId;
        return identity.MemberId.Length == 0 || identity.MemberId == member.Id
            ? ErrorCode.None
            : ErrorCode.FencedInstanceId;
    }

    private ErrorCode Check(
        ConsumerGroup group,
        JoinGroupRequest request,
        out ConsumerProtocolSubscription? subscription
    )
    {
        subscription = null;
        if (request.GroupId.Length == 0)
            return ErrorCode.InvalidGroupId;
        if (
            request.SessionTimeoutMs < context.Settings.SessionTimeoutMsMin
            || request.SessionTimeoutMs > context.Settings.SessionTimeoutMsMax
        )
            return ErrorCode.InvalidSessionTimeout;
        if (
            request.ProtocolType != EmbeddedConsumerProtocol.ProtocolType
            || request.Protocols.Count == 0
            || !HasProtocolInCommon(group, request)
        )
            return ErrorCode.InconsistentGroupProtocol;
        subscription = EmbeddedConsumerProtocol.ReadSubscription(request.Protocols[0].Metadata);
        if (subscription is null)
            return ErrorCode.InconsistentGroupProtocol;
        return CheckIdentity(group, request);
    }

    private ErrorCode CheckIdentity(ConsumerGroup group, JoinGroupRequest request)
    {
        var isUnknown = request.MemberId.Length == 0;
        var present = request.GroupInstanceId is { } instanceId ? group.FindStatic(instanceId) : null;
        if (!isUnknown && request.GroupInstanceId is not null)
        {
            if (present is null)
                return ErrorCode.UnknownMemberId;
            if (present.Id != request.MemberId)
                return ErrorCode.FencedInstanceId;
        }

        // A removed member must learn that it has lost its partitions. Otherwise a cooperative member would commit
        // their old positions with its new generation.
        if (!isUnknown && !timers.HasSession(group, request.MemberId))
            return ErrorCode.UnknownMemberId;
        var isNew = present is null && (isUnknown || group.Find(request.MemberId) is null);
        return isNew && group.MembersCount >= context.Settings.Consumer.MembersMax
            ? ErrorCode.GroupMaxSizeReached
            : ErrorCode.None;
    }

    /// <summary>
    /// Classic members need an assignor in common, because the group may be downgraded to the classic protocol.
    /// </summary>
    private static bool HasProtocolInCommon(ConsumerGroup group, JoinGroupRequest request)
    {
        var others = group.Members.Where(member => member.IsClassic && member.Id != request.MemberId).ToList();
        return request.Protocols.Exists(offered =>
            others.TrueForAll(other => other.Metadata.Classic!.Protocols.Any(has => has.Name == offered.Name))
        );
    }

    private GroupRebalanceReason? Put(
        ConsumerGroup group,
        string memberId,
        in GroupCaller caller,
        JoinGroupRequest request,
        ConsumerProtocolSubscription subscription
    )
    {
        var before = group.Find(memberId);
        ImmutableArray<MemberProtocol> protocols =
        [
            .. request.Protocols.Select(static protocol => new MemberProtocol(protocol.Name, protocol.Metadata)),
        ];
        var metadata = new ConsumerMemberMetadata
        {
            InstanceId = request.GroupInstanceId ?? before?.Metadata.InstanceId,
            RackId = subscription.RackId,
            ClientId = caller.ClientId,
            ClientHost = caller.ClientHost,
            Topics = [.. subscription.Topics.Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal)],
            RebalanceTimeoutMs = request.RebalanceTimeoutMs < 0 ? request.SessionTimeoutMs : request.RebalanceTimeoutMs,
            Classic = new ClassicMembership(request.SessionTimeoutMs, protocols),
        };
        if (before is not null && before.Metadata == metadata)
            return null;
        progress.Decide(group, new ConsumerMemberRecord(group.Id, memberId, metadata));
        if (before is null)
            return progress.Joined(group, memberId);
        return before.Metadata.HasSubscriptionOf(metadata) ? null : GroupRebalanceReason.SubscriptionChanged;
    }

    private static ErrorCode CheckMember(
        ConsumerGroup group,
        string memberId,
        string? instanceId,
        int generation,
        out ConsumerMember? member
    )
    {
        member = group.Find(memberId);
        if (instanceId is not null)
        {
            if (group.FindStatic(instanceId) is not { } present)
                return ErrorCode.UnknownMemberId;
            if (present.Id != memberId)
                return ErrorCode.FencedInstanceId;
        }

        if (member is not { IsClassic: true })
            return ErrorCode.UnknownMemberId;
        return generation == member.Current.Epoch ? ErrorCode.None : ErrorCode.IllegalGeneration;
    }

    private ErrorCode CheckSync(
        ConsumerGroup group,
        ConsumerMember member,
        SyncGroupRequest request,
        in DecisionTime now
    )
    {
        if (request.ProtocolType is not null && request.ProtocolType != EmbeddedConsumerProtocol.ProtocolType)
            return ErrorCode.InconsistentGroupProtocol;
        // Classic is not null: the caller has checked that the member uses the classic protocol.
        if (request.ProtocolName is not null && request.ProtocolName != member.Metadata.Classic!.Protocols[0].Name)
            return ErrorCode.InconsistentGroupProtocol;

        // A member with unrevoked partitions needs this assignment first, so that it revokes them before it rejoins.
        if (group.Epoch <= member.Current.Epoch || member.Current.State == MemberState.UnrevokedPartitions)
            return ErrorCode.None;
        timers.AwaitRejoin(group, member, now);
        return ErrorCode.RebalanceInProgress;
    }

    private static bool HasToRejoin(ConsumerGroup group, ConsumerMember member) =>
        member.Current.State switch
        {
            MemberState.UnrevokedPartitions => true,
            MemberState.UnreleasedPartitions when !Reconciliation.HasUnreleasedPartitions(group, member) => true,
            _ => member.Current.Epoch < group.Epoch,
        };
}
