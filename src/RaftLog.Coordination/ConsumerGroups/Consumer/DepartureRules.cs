using RaftLog.Coordination.ConsumerGroups.Records;
using RaftLog.Primitives;

namespace RaftLog.Coordination.ConsumerGroups.Consumer;

/// <summary>Removes consumer group members that leave or time out.</summary>
internal sealed class DepartureRules(
    GroupContext context,
    GroupEpochRules progress,
    ConsumerTimers timers,
    MigrationRules migrations
)
{
    /// <summary>Removes members and releases their partitions immediately, since they have left or timed out.</summary>
    internal void Remove(
        ConsumerGroup group,
        IReadOnlyCollection<ConsumerMember> members,
        GroupRebalanceReason reason,
        in DecisionTime now
    )
    {
        if (members.Count == 0)
            return;
        foreach (var member in members)
        {
            foreach (var record in group.TombstonesFor(member))
                progress.Decide(group, record);
            timers.Stop(group, member.Id);
            context.Observer.MemberLeft(
                member.IdentityIn(group),
                new MemberDeparture(reason, timers.WaitedMs(group, member, reason)),
                group.MembersCount
            );
        }

        if (migrations.CanDowngrade(group))
            migrations.Downgrade(group, now);
        else
            progress.OnMembersRemoved(group, reason);
    }

    /// <summary>
    /// Handles a static member's temporary leave. It keeps its membership and partitions until its session expires
    /// (KIP-848).
    /// </summary>
    internal void LeaveTemporarily(ConsumerGroup group, ConsumerMember member)
    {
        var away = member.Current with
        {
            Epoch = ConsumerMember.StaticLeaveEpoch,
            State = MemberState.Stable,
            PendingRevocation = PartitionSet.Empty,
        };
        progress.Decide(group, new CurrentAssignmentRecord(group.Id, member.Id, away));
        timers.StopAllButSession(group, member.Id);
    }

    /// <summary>Removes a member whose timer has expired.</summary>
    internal void TimedOut(GroupTimerKind kind, string groupId, string memberId, in DecisionTime now)
    {
        if (context.Find<ConsumerGroup>(groupId) is not { } group || group.Find(memberId) is not { } member)
            return;
        var reason = kind switch
        {
            GroupTimerKind.ConsumerSession => GroupRebalanceReason.MemberExpired,
            GroupTimerKind.ConsumerRevocation => GroupRebalanceReason.RevocationTimedOut,
            GroupTimerKind.ConsumerRejoin => GroupRebalanceReason.RejoinTimedOut,
            GroupTimerKind.ConsumerSync => GroupRebalanceReason.SyncTimedOut,
            _ => throw new InvariantBrokenException($"{kind} is not a consumer group timer."),
        };
        Remove(group, [member], reason, now);
    }
}
