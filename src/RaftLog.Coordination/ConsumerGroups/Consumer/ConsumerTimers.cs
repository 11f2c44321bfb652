using RaftLog.Coordination.ConsumerGroups.Records;

namespace RaftLog.Coordination.ConsumerGroups.Consumer;

internal sealed class ConsumerTimers(GroupContext context)
{
    internal void RestartSessionTimer(ConsumerGroup group, ConsumerMember member, in DecisionTime now) =>
        Set(group, member, GroupTimerKind.ConsumerSession, SessionTimeoutMs(group, member), now);

    /// <summary>Starts the session of a member id that a classic client has yet to join with (KIP-394).</summary>
    internal void AwaitPending(string groupId, string memberId, int timeoutMs, in DecisionTime now) =>
        context.Timers.Set(new GroupTimer(groupId, GroupTimerKind.ConsumerSession, memberId), now.UptimeMs + timeoutMs);

    /// <summary>True for the id of a member, and for a pending id.</summary>
    internal bool HasSession(ConsumerGroup group, string memberId) =>
        context.Timers.IsSet(new GroupTimer(group.Id, GroupTimerKind.ConsumerSession, memberId));

    /// <summary>
    /// The timeout that expired for a member removed for this reason; 0 if the reason is not a timeout.
    /// </summary>
    internal int WaitedMs(ConsumerGroup group, ConsumerMember member, GroupRebalanceReason reason) =>
        reason switch
        {
            GroupRebalanceReason.MemberExpired => SessionTimeoutMs(group, member),
            GroupRebalanceReason.RevocationTimedOut
            or GroupRebalanceReason.RejoinTimedOut
            or GroupRebalanceReason.SyncTimedOut => member.Metadata.RebalanceTimeoutMs,
            _ => 0,
        };

    /// <summary>Starts the revocation timer if the member has unrevoked partitions, and cancels it otherwise.</summary>
    internal void AwaitRevocation(ConsumerGroup group, ConsumerMember member, in DecisionTime now)
    {
        if (member.Current.State == MemberState.UnrevokedPartitions)
            Set(group, member, GroupTimerKind.ConsumerRevocation, member.Metadata.RebalanceTimeoutMs, now);
        else
            Cancel(group, member.Id, GroupTimerKind.ConsumerRevocation);
    }

    /// <summary>Starts a classic member's rejoin timer, unless it is already running.</summary>
    internal void AwaitRejoin(ConsumerGroup group, ConsumerMember member, in DecisionTime now)
    {
        if (context.Timers.IsSet(new GroupTimer(group.Id, GroupTimerKind.ConsumerRejoin, member.Id)))
            return;
        Set(group, member, GroupTimerKind.ConsumerRejoin, member.Metadata.RebalanceTimeoutMs, now);
    }

    /// <summary>Starts the sync timer after a classic member has joined.</summary>
    internal void AwaitSync(ConsumerGroup group, ConsumerMember member, in DecisionTime now)
    {
        Cancel(group, member.Id, GroupTimerKind.ConsumerRejoin);
        Set(group, member, GroupTimerKind.ConsumerSync, member.Metadata.RebalanceTimeoutMs, now);
    }

    /// <summary>Cancels the sync timer after a classic member's SyncGroup.</summary>
    internal void SyncArrived(ConsumerGroup group, ConsumerMember member) =>
        Cancel(group, member.Id, GroupTimerKind.ConsumerSync);

    /// <summary>Cancels all timers except the session timer, for a member that leaves temporarily or rejoins.</summary>
    internal void StopAllButSession(ConsumerGroup group, string memberId)
    {
        Cancel(group, memberId, GroupTimerKind.ConsumerRevocation);
        Cancel(group, memberId, GroupTimerKind.ConsumerRejoin);
        Cancel(group, memberId, GroupTimerKind.ConsumerSync);
    }

    /// <summary>Cancels all timers of a removed member.</summary>
    internal void Stop(ConsumerGroup group, string memberId)
    {
        Cancel(group, memberId, GroupTimerKind.ConsumerSession);
        StopAllButSession(group, memberId);
    }

    private int SessionTimeoutMs(ConsumerGroup group, ConsumerMember member) =>
        member.Metadata.Classic?.SessionTimeoutMs
        ?? context.SettingsOf(group.Id).ConsumerSessionTimeoutMs
        ?? context.Settings.Consumer.SessionTimeoutMs;

    private void Set(
        ConsumerGroup group,
        ConsumerMember member,
        GroupTimerKind kind,
        int delayMs,
        in DecisionTime now
    ) => context.Timers.Set(new GroupTimer(group.Id, kind, member.Id), now.UptimeMs + delayMs);

    private void Cancel(ConsumerGroup group, string memberId, GroupTimerKind kind) =>
        context.Timers.Cancel(new GroupTimer(group.Id, kind, memberId));
}
