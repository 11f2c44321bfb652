using RaftLog.Protocol;
using RaftLog.Protocol.Messages;

namespace RaftLog.Coordination.ConsumerGroups.Classic;

/// <summary>
/// Runs classic group rebalances and their timers: waits for joins, removes members that do not rejoin, and starts the
/// next generation.
/// </summary>
internal sealed class RebalanceRules(GroupContext context)
{
    /// <summary>Starts a rebalance, or tries to complete the join phase if it is already in progress.</summary>
    internal void PrepareOrComplete(ClassicGroup group, GroupRebalanceReason reason, in DecisionTime now)
    {
        if (group.State == ClassicGroupState.PreparingRebalance)
            CompleteIfAllJoined(group, now);
        else
            Prepare(group, reason, now);
    }

    /// <summary>Enters PreparingRebalance, so that every member must rejoin.</summary>
    internal void Prepare(ClassicGroup group, GroupRebalanceReason reason, in DecisionTime now)
    {
        // Members that are waiting for an assignment of the old generation must rejoin.
        if (group.State == ClassicGroupState.CompletingRebalance)
            FailSyncs(group, ErrorCode.RebalanceInProgress, now);
        context.Timers.Cancel(SyncTimer(group));
        context.RebalanceStarted(group.Id, reason);
        var isFirst = group.State == ClassicGroupState.Empty;
        group.TransitionTo(ClassicGroupState.PreparingRebalance, now.UnixMs);
        if (isFirst)
        {
            // Delay the initial rebalance, so that members that start together need only one rebalance (KIP-134).
            var delayMs = context.Settings.InitialRebalanceDelayMs;
            if (delayMs == 0)
            {
                CompleteJoin(group, now);
                return;
            }

            group.InitialDelayLeftMs = Math.Max(group.RebalanceTimeoutMs - delayMs, 0);
            group.NewMemberAdded = false;
            context.Timers.Set(JoinTimer(group), now.UptimeMs + delayMs);
            return;
        }

        if (group.HasAllMembersJoined)
            CompleteJoin(group, now);
        else
            context.Timers.Set(JoinTimer(group), now.UptimeMs + group.RebalanceTimeoutMs);
    }

    /// <summary>
    /// Ends the join phase if all members have joined. An initial rebalance always waits out its delay.
    /// </summary>
    internal void CompleteIfAllJoined(ClassicGroup group, in DecisionTime now)
    {
        if (
            group.State == ClassicGroupState.PreparingRebalance
            && group.PreviousState != ClassicGroupState.Empty
            && group.HasAllMembersJoined
        )
            CompleteJoin(group, now);
    }

    /// <summary>Handles the join timeout: extends the initial delay or ends the join phase.</summary>
    internal void JoinTimedOut(ClassicGroup group, in DecisionTime now)
    {
        if (group.State != ClassicGroupState.PreparingRebalance)
            return;
        if (group.PreviousState == ClassicGroupState.Empty && group.NewMemberAdded && group.InitialDelayLeftMs > 0)
        {
            group.NewMemberAdded = false;
            var delayMs = Math.Min(context.Settings.InitialRebalanceDelayMs, group.InitialDelayLeftMs);
            group.InitialDelayLeftMs -= delayMs;
            context.Timers.Set(JoinTimer(group), now.UptimeMs + delayMs);
            return;
        }

        CompleteJoin(group, now);
    }

    /// <summary>Handles the sync timeout: removes members that have not sent SyncGroup.</summary>
    internal void SyncTimedOut(ClassicGroup group, in DecisionTime now)
    {
        if (
            group.State is not (ClassicGroupState.CompletingRebalance or ClassicGroupState.Stable)
            || group.PendingSync.Count == 0
        )
            return;
        var late = new MemberDeparture(GroupRebalanceReason.SyncTimedOut, group.RebalanceTimeoutMs);
        foreach (var memberId in group.PendingSync.ToArray())
            RemoveMember(group, memberId, late);
        Prepare(group, GroupRebalanceReason.SyncTimedOut, now);
    }

    internal void SessionTimedOut(ClassicGroup group, string memberId, in DecisionTime now)
    {
        if (group.PendingMembers.Contains(memberId))
        {
            group.Remove(memberId);
            CompleteIfAllJoined(group, now);
            return;
        }

        // A member with a pending JoinGroup or SyncGroup counts as alive, unless it is new: a new member's client may
        // have abandoned the join (KP-59).
        if (group.Find(memberId) is not { } member)
            return;
        if (!member.IsNew && (member.AwaitingJoin is not null || member.AwaitingSync is not null))
            return;
        var waitedMs = member.IsNew ? context.Settings.NewMemberJoinTimeoutMs : member.SessionTimeoutMs;
        RemoveMember(group, memberId, new MemberDeparture(GroupRebalanceReason.MemberExpired, waitedMs));
        OnMemberRemoved(group, GroupRebalanceReason.MemberExpired, now);
    }

    /// <summary>Stores an empty generation at once, so that no later coordinator accepts one of the members.</summary>
    internal void RemoveAllMembers(ClassicGroup group, GroupRebalanceReason reason, in DecisionTime now)
    {
        foreach (var memberId in group.Members.Select(static member => member.Id).Concat(group.PendingMembers).ToList())
            RemoveMember(group, memberId, new MemberDeparture(reason));
        OnMemberRemoved(group, reason, now);
    }

    /// <summary>Starts or advances a rebalance after a member was removed.</summary>
    internal void OnMemberRemoved(ClassicGroup group, GroupRebalanceReason reason, in DecisionTime now)
    {
        if (group.State is ClassicGroupState.Stable or ClassicGroupState.CompletingRebalance)
            Prepare(group, reason, now);
        else
            CompleteIfAllJoined(group, now);
    }

    /// <summary>
    /// Removes a member. Its pending requests fail with UNKNOWN_MEMBER_ID, so that it rejoins as a new member.
    /// </summary>
    internal void RemoveMember(ClassicGroup group, string memberId, in MemberDeparture departure)
    {
        context.Timers.Cancel(SessionTimer(group, memberId));
        if (group.Remove(memberId) is not { } member)
            return;
        RespondToJoin(member, JoinGroupResponses.Failed("", ErrorCode.UnknownMemberId));
        RespondToSync(member, new SyncGroupResponse { ErrorCode = ErrorCode.UnknownMemberId });
        context.Observer.MemberLeft(member.IdentityIn(group), departure, group.MembersCount);
    }

    internal void RestartSessionTimer(ClassicGroup group, ClassicMember member, in DecisionTime now) =>
        RestartSessionTimer(group, member, member.SessionTimeoutMs, now);

    internal void RestartSessionTimer(ClassicGroup group, ClassicMember member, int timeoutMs, in DecisionTime now) =>
        context.Timers.Set(SessionTimer(group, member.Id), now.UptimeMs + timeoutMs);

    /// <summary>Cancels the session timer of a member id that is no longer in use.</summary>
    internal void CancelSessionTimer(ClassicGroup group, string memberId) =>
        context.Timers.Cancel(SessionTimer(group, memberId));

    /// <summary>Registers a pending member, which must rejoin with its new id within the session timeout.</summary>
    internal void AwaitPending(ClassicGroup group, string memberId, int sessionTimeoutMs, in DecisionTime now)
    {
        group.PendingMembers.Add(memberId);
        context.Timers.Set(SessionTimer(group, memberId), now.UptimeMs + sessionTimeoutMs);
    }

    internal void SyncArrived(ClassicGroup group, string memberId)
    {
        group.PendingSync.Remove(memberId);
        if (group.PendingSync.Count == 0)
            context.Timers.Cancel(SyncTimer(group));
    }

    /// <summary>Completes the member's pending JoinGroup, if any.</summary>
    internal void RespondToJoin(ClassicMember member, JoinGroupResponse response)
    {
        if (member.AwaitingJoin is not { } handle)
            return;
        member.AwaitingJoin = null;
        context.Decision.Respond(handle, response);
    }

    /// <summary>Completes the member's pending SyncGroup. Returns false if there was none.</summary>
    internal bool RespondToSync(ClassicMember member, SyncGroupResponse response)
    {
        if (member.AwaitingSync is not { } handle)
            return false;
        member.AwaitingSync = null;
        context.Decision.Respond(handle, response);
        return true;
    }

    /// <summary>Clears all assignments and fails the pending SyncGroup requests.</summary>
    internal void FailSyncs(ClassicGroup group, ErrorCode error, in DecisionTime now)
    {
        foreach (var member in group.Members)
        {
            member.Assignment = default;
            if (RespondToSync(member, new SyncGroupResponse { ErrorCode = error }))
                RestartSessionTimer(group, member, now);
        }
    }

    internal void StopTimers(ClassicGroup group)
    {
        context.Timers.Cancel(JoinTimer(group));
        context.Timers.Cancel(SyncTimer(group));
        foreach (var memberId in group.PendingMembers)
            context.Timers.Cancel(SessionTimer(group, memberId));
        foreach (var member in group.Members)
            context.Timers.Cancel(SessionTimer(group, member.Id));
    }

    private static GroupTimer JoinTimer(ClassicGroup group) => new(group.Id, GroupTimerKind.ClassicJoin);

    private static GroupTimer SyncTimer(ClassicGroup group) => new(group.Id, GroupTimerKind.ClassicSync);

    private static GroupTimer SessionTimer(ClassicGroup group, string memberId) =>
        new(group.Id, GroupTimerKind.ClassicSession, memberId);

    private void CompleteJoin(ClassicGroup group, in DecisionTime now)
    {
        context.Timers.Cancel(JoinTimer(group));

        // Static members stay in the group until their session expires, because they may be restarting (KIP-345).
        var late = new MemberDeparture(GroupRebalanceReason.RejoinTimedOut, group.RebalanceTimeoutMs);
        foreach (
            var missing in group
                .Members.Where(static member => member.AwaitingJoin is null && member.InstanceId is null)
                .ToArray()
        )
            RemoveMember(group, missing.Id, late);
        if (group.Members.Count > 0 && !group.ElectLeader())
        {
            // No member has rejoined, so no member can be the group leader. Keep waiting until the absent members
            // rejoin or their sessions expire.
            context.Timers.Set(JoinTimer(group), now.UptimeMs + group.RebalanceTimeoutMs);
            return;
        }

        group.BeginGeneration(now.UnixMs);
        if (group.State == ClassicGroupState.Empty)
        {
            context.Decision.Append(group.ToRecord());
            context.Observer.RebalanceCompleted(group.Id, group.Generation, members: 0);
            return;
        }

        // The responses give restarted static members their new ids, so those ids must survive a failover.
        if (group.ToRecordWithStaticIds() is { } record)
            context.Decision.Append(record);
        foreach (var member in group.Members)
        {
            RespondToJoin(member, JoinGroupResponses.Generation(group, member.Id, group.IsLeader(member.Id)));
            RestartSessionTimer(group, member, now);
            member.IsNew = false;
            group.PendingSync.Add(member.Id);
        }

        context.Timers.Set(SyncTimer(group), now.UptimeMs + group.RebalanceTimeoutMs);
    }
}
