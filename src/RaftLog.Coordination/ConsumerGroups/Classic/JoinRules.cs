using System.Collections.Immutable;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;

namespace RaftLog.Coordination.ConsumerGroups.Classic;

/// <summary>Handles JoinGroup for classic groups.</summary>
internal sealed class JoinRules(GroupContext context, RebalanceRules rebalances)
{
    private const short MemberIdRequiredFromVersion = 4;
    private const short SkipAssignmentFromVersion = 9;

    internal void Decide(in GroupCaller caller, JoinGroupRequest request, in DecisionTime now)
    {
        var error = Check(request);
        if (error != ErrorCode.None)
        {
            Reject(caller, request.MemberId, error);
            return;
        }

        var isUnknown = request.MemberId.Length == 0;
        if (context.Find<ClassicGroup>(request.GroupId) is not { } group)
        {
            if (!isUnknown)
            {
                Reject(caller, request.MemberId, ErrorCode.UnknownMemberId);
                return;
            }

            group = new ClassicGroup(request.GroupId);
            if (!group.Supports(request.ProtocolType, ProtocolsOf(request)))
            {
                Reject(caller, "", ErrorCode.InconsistentGroupProtocol);
                return;
            }

            // Persist the new group so that it survives a failover. It replaces any empty consumer group with the same
            // id.
            if (context.Find<Group>(group.Id) is { Type: GroupType.Consumer } replaced)
                replaced.AppendTombstones(context.Decision);
            group.TransitionTo(ClassicGroupState.Empty, now.UnixMs);
            context.Groups[group.Id] = group;
            context.Decision.Append(group.ToRecord());
        }

        var join = new Join(group, caller, request, ProtocolsOf(request));
        if (!HasCapacity(group, request))
        {
            rebalances.RemoveMember(group, request.MemberId, new MemberDeparture(GroupRebalanceReason.OverCapacity));
            rebalances.CompleteIfAllJoined(group, now);
            Reject(caller, "", ErrorCode.GroupMaxSizeReached);
        }
        else if (!group.Supports(request.ProtocolType, join.Protocols))
        {
            Reject(caller, request.MemberId, ErrorCode.InconsistentGroupProtocol);
        }
        else if (isUnknown)
        {
            JoinAsNew(join, now);
        }
        else if (group.PendingMembers.Contains(request.MemberId) && request.GroupInstanceId is null)
        {
            Add(join, request.MemberId, now);
        }
        else
        {
            Rejoin(join, now);
        }
    }

    /// <summary>Handles a JoinGroup for which a member id has already been generated.</summary>
    internal void Decide(in GroupCaller caller, JoinGroupRequest request, string memberId, in DecisionTime now)
    {
        request.MemberId = memberId;
        Decide(caller, request, now);
    }

    private static ImmutableArray<MemberProtocol> ProtocolsOf(JoinGroupRequest request) =>
        [.. request.Protocols.Select(static protocol => new MemberProtocol(protocol.Name, protocol.Metadata))];

    /// <summary>Version 0 uses the session timeout as the rebalance timeout (KP-58).</summary>
    private static int RebalanceTimeoutOf(JoinGroupRequest request) =>
        request.RebalanceTimeoutMs < 0 ? request.SessionTimeoutMs : request.RebalanceTimeoutMs;

    private ErrorCode Check(JoinGroupRequest request)
    {
        if (request.GroupId.Length == 0)
            return ErrorCode.InvalidGroupId;
        if (context.Find<Group>(request.GroupId) is { Type: GroupType.Share })
            return ErrorCode.InconsistentGroupProtocol;
        return
            request.SessionTimeoutMs < context.Settings.SessionTimeoutMsMin
            || request.SessionTimeoutMs > context.Settings.SessionTimeoutMsMax
            ? ErrorCode.InvalidSessionTimeout
            : ErrorCode.None;
    }

    /// <summary>
    /// Enforces <c>group.max.size</c>. Outside the join phase, existing members are always accepted. During the join
    /// phase, only members that have rejoined count, so an oversized group shrinks to the limit.
    /// </summary>
    private bool HasCapacity(ClassicGroup group, JoinGroupRequest request)
    {
        // A restarted static member has no id yet, and takes the place of its previous instance.
        var memberId =
            request.GroupInstanceId is { } instanceId && group.FindStatic(instanceId) is { } present
                ? present
                : request.MemberId;
        var membersMax = context.Settings.MembersMax;
        return group.State switch
        {
            ClassicGroupState.Empty => true,
            ClassicGroupState.PreparingRebalance => group.Find(memberId)?.AwaitingJoin is not null
                || group.MembersAwaitingJoin < membersMax,
            ClassicGroupState.CompletingRebalance or ClassicGroupState.Stable => group.Find(memberId) is not null
                || group.Members.Count < membersMax,
            _ => throw new InvariantBrokenException($"Unknown group state {group.State}."),
        };
    }

    private void JoinAsNew(in Join join, in DecisionTime now)
    {
        if (join.Request.GroupInstanceId is { } instanceId)
        {
            var newId = context.NewMemberId(instanceId);
            if (join.Group.FindStatic(instanceId) is { } oldId)
                Replace(join, oldId, newId, now);
            else
                Add(join, newId, now);
            return;
        }

        var memberId = context.NewMemberId(join.Caller.ClientId);
        if (join.Caller.Version < MemberIdRequiredFromVersion)
        {
            Add(join, memberId, now);
            return;
        }

        // KIP-394: the client must join again with the member id from this response. Otherwise every retry after a lost
        // response would leave an orphaned member.
        rebalances.AwaitPending(join.Group, memberId, join.Request.SessionTimeoutMs, now);
        Reject(join.Caller, memberId, ErrorCode.MemberIdRequired);
    }

    private void Add(in Join join, string memberId, in DecisionTime now)
    {
        var member = new ClassicMember
        {
            Id = memberId,
            InstanceId = join.Request.GroupInstanceId,
            ClientId = join.Caller.ClientId,
            ClientHost = join.Caller.ClientHost,
            RebalanceTimeoutMs = RebalanceTimeoutOf(join.Request),
            SessionTimeoutMs = join.Request.SessionTimeoutMs,
            Protocols = join.Protocols,
            IsNew = true,
            AwaitingJoin = join.Caller.Handle,
        };
        if (
            join.Group.State == ClassicGroupState.PreparingRebalance
            && join.Group.PreviousState == ClassicGroupState.Empty
        )
            join.Group.NewMemberAdded = true;
        join.Group.Add(member, join.Request.ProtocolType);
        context.Observer.MemberJoined(member.IdentityIn(join.Group), join.Group.MembersCount);
        rebalances.RestartSessionTimer(join.Group, member, context.Settings.NewMemberJoinTimeoutMs, now);
        rebalances.PrepareOrComplete(join.Group, GroupRebalanceReason.MemberJoined, now);
    }

    /// <summary>Replaces a restarted static member, without a rebalance if possible (KP-63).</summary>
    private void Replace(in Join join, string oldId, string newId, in DecisionTime now)
    {
        var group = join.Group;
        var leaderBefore = group.LeaderId ?? "";
        // Find does not return null: the caller found oldId in this group by its instance id.
        var old = group.Find(oldId)!;
        rebalances.RespondToJoin(old, JoinGroupResponses.Failed(oldId, ErrorCode.FencedInstanceId));
        rebalances.RespondToSync(old, new SyncGroupResponse { ErrorCode = ErrorCode.FencedInstanceId });
        var member = group.ReplaceStatic(old, newId, join.Caller.ClientId, join.Caller.ClientHost);
        context.Observer.MemberJoined(member.IdentityIn(group), group.MembersCount);
        rebalances.CancelSessionTimer(group, oldId);
        group.Update(member, join.Protocols, RebalanceTimeoutOf(join.Request), join.Request.SessionTimeoutMs);
        rebalances.RestartSessionTimer(group, member, now);
        if (
            group.State != ClassicGroupState.Stable
            || group.SelectProtocol() != group.ProtocolName
            || group.HaveDifferentTopics(old, member)
        )
        {
            // Rebalance: the leader may be computing an assignment for the old member id (KAFKA-9801), or the inherited
            // assignment was made for another protocol or other topics.
            member.AwaitingJoin = join.Caller.Handle;
            rebalances.PrepareOrComplete(group, GroupRebalanceReason.StaticMemberReplaced, now);
            return;
        }

        context.Decision.Append(group.ToRecord());
        var isLeader = group.IsLeader(newId);
        var supportsSkipAssignment = join.Caller.Version >= SkipAssignmentFromVersion;
        var response = JoinGroupResponses.Generation(group, newId, withMembers: isLeader && supportsSkipAssignment);
        response.SkipAssignment = isLeader && supportsSkipAssignment;

        // Do not tell an older client that it is the group leader. The client would compute a new assignment, which a
        // stable group ignores (KIP-814).
        if (!supportsSkipAssignment)
            response.Leader = leaderBefore;
        context.Decision.Respond(join.Caller.Handle, response);
    }

    private void Rejoin(in Join join, in DecisionTime now)
    {
        var (group, request) = (join.Group, join.Request);
        var error = group.CheckMember(request.MemberId, request.GroupInstanceId);
        if (error != ErrorCode.None)
        {
            Reject(join.Caller, request.MemberId, error);
            return;
        }

        // Find does not return null: CheckMember has found the member.
        var member = group.Find(request.MemberId)!;
        var isLeader = group.IsLeader(member.Id);
        var isUnchanged = member.SupportsProtocol(join.Protocols);
        switch (group.State)
        {
            case ClassicGroupState.PreparingRebalance:
                Update(join, member, GroupRebalanceReason.MemberJoined, now);
                break;

            // The response was lost. Resend it without starting a new generation (KP-61).
            case ClassicGroupState.CompletingRebalance when isUnchanged:
                RespondWithCurrentGeneration(join, member, withMembers: isLeader, now);
                break;
            case ClassicGroupState.Stable when isUnchanged && !isLeader:
                RespondWithCurrentGeneration(join, member, withMembers: false, now);
                break;
            case ClassicGroupState.Stable when isLeader:
                Update(join, member, GroupRebalanceReason.LeaderRejoined, now);
                break;
            case ClassicGroupState.CompletingRebalance or ClassicGroupState.Stable:
                Update(join, member, GroupRebalanceReason.SubscriptionChanged, now);
                break;
            default:
                throw new InvariantBrokenException($"Group {group.Id} is {group.State} and has a member.");
        }
    }

    private void Update(in Join join, ClassicMember member, GroupRebalanceReason reason, in DecisionTime now)
    {
        // The client has abandoned any earlier JoinGroup. Fail that request now, or it would never complete.
        rebalances.RespondToJoin(member, JoinGroupResponses.Failed(member.Id, ErrorCode.RebalanceInProgress));
        join.Group.Update(member, join.Protocols, RebalanceTimeoutOf(join.Request), join.Request.SessionTimeoutMs);

        member.AwaitingJoin = join.Caller.Handle;
        rebalances.PrepareOrComplete(join.Group, reason, now);
    }

    private void RespondWithCurrentGeneration(in Join join, ClassicMember member, bool withMembers, in DecisionTime now)
    {
        rebalances.RestartSessionTimer(join.Group, member, now);
        context.Decision.Respond(join.Caller.Handle, JoinGroupResponses.Generation(join.Group, member.Id, withMembers));
    }

    private void Reject(in GroupCaller caller, string memberId, ErrorCode error) =>
        context.Decision.Respond(caller.Handle, JoinGroupResponses.Failed(memberId, error));

    private readonly record struct Join(
        ClassicGroup Group,
        GroupCaller Caller,
        JoinGroupRequest Request,
        ImmutableArray<MemberProtocol> Protocols
    );
}
