using RaftLog.Protocol;
using RaftLog.Protocol.Messages;

namespace RaftLog.Coordination.ConsumerGroups.Classic;

/// <summary>
/// How a classic group gets from one generation to the next: waiting for joins, dropping who does not come, handing out the generation,
/// and the timers of all that.
/// </summary>
internal sealed class RebalanceRules(GroupContext context)
{
    /// <summary>Begins a rebalance, or, when one is under way, looks whether it is complete now.</summary>
    internal void PrepareOrComplete(ClassicGroup group, GroupRebalanceReason reason, in Moment now)
    {
        if (group.State == ClassicGroupState.PreparingRebalance) CompleteIfAllJoined(group, now);
        else Prepare(group, reason, now);
    }

    /// <summary>Sends every member back to JoinGroup.</summary>
    internal void Prepare(ClassicGroup group, GroupRebalanceReason reason, in Moment now)
    {
        // Who waits for an assignment of the generation that now ends has to join again.
        if (group.State == ClassicGroupState.CompletingRebalance) FailSyncs(group, ErrorCode.RebalanceInProgress, now);
        context.Timers.Cancel(SyncTimer(group));
        context.RebalanceStarted(group.Id, reason);
        var isFirst = group.State == ClassicGroupState.Empty;
        group.Enter(ClassicGroupState.PreparingRebalance, now.UnixMs);
        if (isFirst)
        {
            // The others of a group that is just being started are about to join: better one rebalance for all of them (KIP-134).
            var delayMs = context.Settings.InitialRebalanceDelayMs;
            if (delayMs == 0)
            {
                CompleteJoin(group, now);
                return;
            }

            group.InitialDelayLeftMs = Math.Max(group.RebalanceTimeoutMs - delayMs, 0);
            group.SomebodyJoined = false;
            context.Timers.Set(JoinTimer(group), now.UptimeMs + delayMs);
            return;
        }

        if (group.HasEverybodyJoined) CompleteJoin(group, now);
        else context.Timers.Set(JoinTimer(group), now.UptimeMs + group.RebalanceTimeoutMs);
    }

    /// <summary>Ends the join phase when nobody is missing. The first rebalance of a group takes its time all the same.</summary>
    internal void CompleteIfAllJoined(ClassicGroup group, in Moment now)
    {
        if (group.State == ClassicGroupState.PreparingRebalance && group.PreviousState != ClassicGroupState.Empty && group.HasEverybodyJoined)
            CompleteJoin(group, now);
    }

    /// <summary>The time to join is over.</summary>
    internal void JoinTimedOut(ClassicGroup group, in Moment now)
    {
        if (group.State != ClassicGroupState.PreparingRebalance) return;
        if (group.PreviousState == ClassicGroupState.Empty && group.SomebodyJoined && group.InitialDelayLeftMs > 0)
        {
            group.SomebodyJoined = false;
            var delayMs = Math.Min(context.Settings.InitialRebalanceDelayMs, group.InitialDelayLeftMs);
            group.InitialDelayLeftMs -= delayMs;
            context.Timers.Set(JoinTimer(group), now.UptimeMs + delayMs);
            return;
        }

        CompleteJoin(group, now);
    }

    /// <summary>The time to fetch assignments is over: who did not, is dropped.</summary>
    internal void SyncTimedOut(ClassicGroup group, in Moment now)
    {
        if (group.State is not (ClassicGroupState.CompletingRebalance or ClassicGroupState.Stable) || group.PendingSync.Count == 0) return;
        var late = new MemberDeparture(GroupRebalanceReason.SyncTimedOut, group.RebalanceTimeoutMs);
        foreach (var memberId in group.PendingSync.ToArray()) Drop(group, memberId, late);
        Prepare(group, GroupRebalanceReason.SyncTimedOut, now);
    }

    /// <summary>A member was not heard from.</summary>
    internal void SessionTimedOut(ClassicGroup group, string memberId, in Moment now)
    {
        if (group.PendingMembers.Contains(memberId))
        {
            group.Remove(memberId);
            CompleteIfAllJoined(group, now);
            return;
        }

        // A member whose request waits here is not silent; only one that has never been answered may have gone without a word (KP-59).
        if (group.Find(memberId) is not { } member) return;
        if (!member.IsNew && (member.AwaitingJoin is not null || member.AwaitingSync is not null)) return;
        var waitedMs = member.IsNew ? context.Settings.NewMemberJoinTimeoutMs : member.SessionTimeoutMs;
        Drop(group, memberId, new MemberDeparture(GroupRebalanceReason.MemberExpired, waitedMs));
        MemberGone(group, GroupRebalanceReason.MemberExpired, now);
    }

    /// <summary>What follows when a member is no longer there.</summary>
    internal void MemberGone(ClassicGroup group, GroupRebalanceReason reason, in Moment now)
    {
        if (group.State is ClassicGroupState.Stable or ClassicGroupState.CompletingRebalance) Prepare(group, reason, now);
        else CompleteIfAllJoined(group, now);
    }

    /// <summary>Removes a member. If its join waits, it is told to join again as a new member.</summary>
    internal void Drop(ClassicGroup group, string memberId, in MemberDeparture departure)
    {
        context.Timers.Cancel(SessionTimer(group, memberId));
        if (group.Remove(memberId) is not { } member) return;
        AnswerJoin(member, JoinAnswers.Failed("", ErrorCode.UnknownMemberId));
        AnswerSync(member, new SyncGroupResponse { ErrorCode = ErrorCode.UnknownMemberId });
        context.Observer.MemberLeft(MemberIdentity.Of(group, member), departure, group.MembersCount);
    }

    /// <summary>Waits for the member's next sign of life.</summary>
    internal void Touch(ClassicGroup group, ClassicMember member, in Moment now) => Touch(group, member, member.SessionTimeoutMs, now);

    /// <summary>The same with another patience.</summary>
    internal void Touch(ClassicGroup group, ClassicMember member, int timeoutMs, in Moment now) =>
        context.Timers.Set(SessionTimer(group, member.Id), now.UptimeMs + timeoutMs);

    /// <summary>An id is no longer anybody's.</summary>
    internal void Forget(ClassicGroup group, string memberId) => context.Timers.Cancel(SessionTimer(group, memberId));

    /// <summary>Waits for somebody who was given an id to come back with it.</summary>
    internal void AwaitPending(ClassicGroup group, string memberId, int sessionTimeoutMs, in Moment now)
    {
        group.PendingMembers.Add(memberId);
        context.Timers.Set(SessionTimer(group, memberId), now.UptimeMs + sessionTimeoutMs);
    }

    /// <summary>A member has asked for its assignment.</summary>
    internal void SyncArrived(ClassicGroup group, string memberId)
    {
        group.PendingSync.Remove(memberId);
        if (group.PendingSync.Count == 0) context.Timers.Cancel(SyncTimer(group));
    }

    /// <summary>Answers the joins that wait, if any.</summary>
    internal void AnswerJoin(ClassicMember member, JoinGroupResponse response)
    {
        if (member.AwaitingJoin is not { } ticket) return;
        member.AwaitingJoin = null;
        context.Decision.Answer(ticket, response);
    }

    /// <summary>Answers the sync that waits, if any. True when one did.</summary>
    internal bool AnswerSync(ClassicMember member, SyncGroupResponse response)
    {
        if (member.AwaitingSync is not { } ticket) return false;
        member.AwaitingSync = null;
        context.Decision.Answer(ticket, response);
        return true;
    }

    /// <summary>Takes all assignments back and fails the syncs that wait.</summary>
    internal void FailSyncs(ClassicGroup group, ErrorCode error, in Moment now)
    {
        foreach (var member in group.Members)
        {
            member.Assignment = default;
            if (AnswerSync(member, new SyncGroupResponse { ErrorCode = error })) Touch(group, member, now);
        }
    }

    internal void StopTimers(ClassicGroup group)
    {
        context.Timers.Cancel(JoinTimer(group));
        context.Timers.Cancel(SyncTimer(group));
        foreach (var memberId in group.PendingMembers) context.Timers.Cancel(SessionTimer(group, memberId));
        foreach (var member in group.Members) context.Timers.Cancel(SessionTimer(group, member.Id));
    }

    private static GroupTimer JoinTimer(ClassicGroup group) => new(group.Id, GroupTimerKind.ClassicJoin);

    private static GroupTimer SyncTimer(ClassicGroup group) => new(group.Id, GroupTimerKind.ClassicSync);

    private static GroupTimer SessionTimer(ClassicGroup group, string memberId) => new(group.Id, GroupTimerKind.ClassicSession, memberId);

    private void CompleteJoin(ClassicGroup group, in Moment now)
    {
        context.Timers.Cancel(JoinTimer(group));

        // Static members keep their place until their session ends: they may be restarting (KIP-345).
        var late = new MemberDeparture(GroupRebalanceReason.RejoinTimedOut, group.RebalanceTimeoutMs);
        foreach (var missing in group.Members.Where(static member => member.AwaitingJoin is null && member.InstanceId is null).ToArray())
            Drop(group, missing.Id, late);
        if (group.Members.Count > 0 && !group.ElectLeader())
        {
            // No member that could lead has joined. The sessions of those that are away will end.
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

        foreach (var member in group.Members)
        {
            AnswerJoin(member, JoinAnswers.Generation(group, member.Id, group.IsLeader(member.Id)));
            Touch(group, member, now);
            member.IsNew = false;
            group.PendingSync.Add(member.Id);
        }

        context.Timers.Set(SyncTimer(group), now.UptimeMs + group.RebalanceTimeoutMs);
    }
}
