using RaftLog.Coordination.ConsumerGroups.Records;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;

namespace RaftLog.Coordination.ConsumerGroups.Classic;

/// <summary>Handles SyncGroup, Heartbeat and LeaveGroup for classic groups.</summary>
internal sealed class MemberRules(GroupContext context, RebalanceRules rebalances)
{
    private const short MandatoryProtocolFromVersion = 5;

    internal void DecideSync(in GroupCaller caller, SyncGroupRequest request, in DecisionTime now)
    {
        var group = context.Find<ClassicGroup>(request.GroupId);
        var error = Check(group, caller.Version, request);
        if (error != ErrorCode.None)
        {
            context.Decision.Respond(caller.Handle, new SyncGroupResponse { ErrorCode = error });
            return;
        }

        // The group and the member exist: the request has passed the validation above.
        var member = group!.Find(request.MemberId)!;
        rebalances.SyncArrived(group, member.Id);
        if (group.State == ClassicGroupState.Stable)
        {
            rebalances.RestartSessionTimer(group, member, now);
            context.Decision.Respond(caller.Handle, AssignmentOf(group, member));
            return;
        }

        // A retry supersedes the earlier SyncGroup.
        rebalances.RespondToSync(member, new SyncGroupResponse { ErrorCode = ErrorCode.RebalanceInProgress });
        member.AwaitingSync = caller.Handle;
        if (group.IsLeader(member.Id))
            Assign(group, request, now);
    }

    internal void DecideHeartbeat(in GroupCaller caller, HeartbeatRequest request, in DecisionTime now)
    {
        context.Decision.SkipCommitWait();
        context.Decision.Respond(caller.Handle, new HeartbeatResponse { ErrorCode = Heartbeat(request, now) });
    }

    internal void DecideLeave(in GroupCaller caller, LeaveGroupRequest request, in DecisionTime now)
    {
        var leaving =
            caller.Version < 3
                ? [new LeaveGroupRequest.MemberIdentity { MemberId = request.MemberId }]
                : request.Members;
        var response = new LeaveGroupResponse();
        var group = request.GroupId.Length == 0 ? null : context.Find<ClassicGroup>(request.GroupId);
        if (request.GroupId.Length == 0)
            response.ErrorCode = ErrorCode.InvalidGroupId;
        var hasLeft = false;
        var hasGivenUp = false;
        foreach (var identity in leaving)
        {
            var isPending = group is not null && group.PendingMembers.Contains(identity.MemberId);
            var error = group is null ? ErrorCode.UnknownMemberId : Leave(group, identity);
            hasLeft |= error == ErrorCode.None && !isPending;
            hasGivenUp |= isPending;
            response.Members.Add(
                new LeaveGroupResponse.MemberResponse
                {
                    MemberId = identity.MemberId,
                    GroupInstanceId = identity.GroupInstanceId,
                    ErrorCode = error,
                }
            );
        }

        // A pending member owned no partitions, but a rebalance may have been waiting for that member. In both
        // branches, group is not null, because a member or a pending member has just left the group.
        if (hasLeft)
            rebalances.OnMemberRemoved(group!, GroupRebalanceReason.MemberLeft, now);
        else if (hasGivenUp)
            rebalances.CompleteIfAllJoined(group!, now);
        if (caller.Version < 3)
        {
            // Before version 3 there is one member, and its error code is the top-level error code.
            if (response.ErrorCode == ErrorCode.None)
                response.ErrorCode = response.Members[0].ErrorCode;
            response.Members = [];
        }

        context.Decision.Respond(caller.Handle, response);
    }

    private static SyncGroupResponse AssignmentOf(ClassicGroup group, ClassicMember member) =>
        new()
        {
            ProtocolType = group.MemberType,
            ProtocolName = group.ProtocolName,
            Assignment = member.Assignment,
        };

    private static ErrorCode Check(ClassicGroup? group, short version, SyncGroupRequest request)
    {
        if (request.GroupId.Length == 0)
            return ErrorCode.InvalidGroupId;

        // KIP-559: starting at version 5, the protocol type and name are required.
        if (version >= MandatoryProtocolFromVersion && (request.ProtocolType is null || request.ProtocolName is null))
            return ErrorCode.InconsistentGroupProtocol;
        if (group is null)
            return ErrorCode.UnknownMemberId;
        var member = group.CheckMember(request.MemberId, request.GroupInstanceId);
        if (member != ErrorCode.None)
            return member;
        if (request.GenerationId != group.Generation)
            return ErrorCode.IllegalGeneration;
        if (request.ProtocolType is not null && request.ProtocolType != group.MemberType)
            return ErrorCode.InconsistentGroupProtocol;
        if (request.ProtocolName is not null && request.ProtocolName != group.ProtocolName)
            return ErrorCode.InconsistentGroupProtocol;
        return group.State == ClassicGroupState.PreparingRebalance ? ErrorCode.RebalanceInProgress : ErrorCode.None;
    }

    /// <summary>
    /// Persists the leader's assignment before any member receives it (KP-62). Members that the leader omitted get an
    /// empty assignment.
    /// </summary>
    private void Assign(ClassicGroup group, SyncGroupRequest request, in DecisionTime now)
    {
        var assignments = new Dictionary<string, ReadOnlyMemory<byte>>(StringComparer.Ordinal);
        foreach (var row in request.Assignments)
            assignments[row.MemberId] = row.Assignment;
        foreach (var member in group.Members)
            member.Assignment = assignments.GetValueOrDefault(member.Id);
        var (state, previous, since) = (group.State, group.PreviousState, group.SinceMs);
        group.TransitionTo(ClassicGroupState.Stable, now.UnixMs);
        var record = group.ToRecord();
        if (GroupRecordCodec.SizeOf(record) > context.Settings.RecordBytesMax)
        {
            group.RevertTransition(state, previous, since);
            rebalances.FailSyncs(group, ErrorCode.UnknownServerError, now);
            rebalances.Prepare(group, GroupRebalanceReason.AssignmentNotStored, now);
            return;
        }

        context.Decision.Append(record);
        foreach (var member in group.Members)
        {
            if (rebalances.RespondToSync(member, AssignmentOf(group, member)))
                rebalances.RestartSessionTimer(group, member, now);
        }

        context.Observer.RebalanceCompleted(group.Id, group.Generation, group.MembersCount);
    }

    private ErrorCode Heartbeat(HeartbeatRequest request, in DecisionTime now)
    {
        if (request.GroupId.Length == 0)
            return ErrorCode.InvalidGroupId;
        if (context.Find<ClassicGroup>(request.GroupId) is not { } group)
            return ErrorCode.UnknownMemberId;
        var error = group.CheckMember(request.MemberId, request.GroupInstanceId);
        if (error != ErrorCode.None)
            return error;
        if (request.GenerationId != group.Generation)
            return ErrorCode.IllegalGeneration;
        // Find does not return null: CheckMember has found the member.
        rebalances.RestartSessionTimer(group, group.Find(request.MemberId)!, now);
        return group.State == ClassicGroupState.PreparingRebalance ? ErrorCode.RebalanceInProgress : ErrorCode.None;
    }

    private ErrorCode Leave(ClassicGroup group, LeaveGroupRequest.MemberIdentity identity)
    {
        var memberId = identity.MemberId;
        if (memberId.Length == 0)
        {
            // An admin client identifies a static member by instance id alone.
            if (identity.GroupInstanceId is null || group.FindStatic(identity.GroupInstanceId) is not { } present)
                return ErrorCode.UnknownMemberId;
            memberId = present;
        }
        else if (!group.PendingMembers.Contains(memberId))
        {
            var error = group.CheckMember(memberId, identity.GroupInstanceId);
            if (error != ErrorCode.None)
                return error;
        }

        rebalances.RemoveMember(
            group,
            memberId,
            new MemberDeparture(GroupRebalanceReason.MemberLeft, ClientReason: identity.Reason)
        );
        return ErrorCode.None;
    }
}
