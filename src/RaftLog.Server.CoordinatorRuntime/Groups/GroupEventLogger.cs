using System.Globalization;
using Microsoft.Extensions.Logging;
using RaftLog.Coordination.ConsumerGroups;
using RaftLog.Primitives;
using RaftLog.Server.Observability;

namespace RaftLog.Server.CoordinatorRuntime.Groups;

/// <summary>Logs group membership changes and rebalances, and forwards all events to metrics.</summary>
internal sealed class GroupEventLogger(ILogger logger, IGroupObserver metrics) : IGroupObserver
{
    /// <summary>The length limit for the client-supplied leave reason, which can be arbitrarily long.</summary>
    private const int ReasonLengthMax = 200;

    public void RebalanceStarted(string groupId, GroupRebalanceReason reason)
    {
        metrics.RebalanceStarted(groupId, reason);
        GroupLog.RebalanceStarted(logger, LoggedId.Of(groupId), Describe(reason));
    }

    public void RebalanceCompleted(string groupId, int generation, int members)
    {
        metrics.RebalanceCompleted(groupId, generation, members);
        if (members == 0)
            GroupLog.GroupEmptied(logger, LoggedId.Of(groupId), generation);
        else
            GroupLog.RebalanceCompleted(logger, LoggedId.Of(groupId), generation, members);
    }

    public void MemberJoined(in MemberIdentity member, int members)
    {
        metrics.MemberJoined(member, members);
        GroupLog.MemberJoined(
            logger,
            LoggedId.Of(member.GroupId),
            LoggedId.Of(member.ClientId),
            MemberHost.AddressOf(member.ClientHost),
            members
        );
    }

    public void MemberLeft(in MemberIdentity member, in MemberDeparture departure, int members)
    {
        metrics.MemberLeft(member, departure, members);
        GroupLog.MemberLeft(
            logger,
            LoggedId.Of(member.GroupId),
            LoggedId.Of(member.ClientId),
            MemberHost.AddressOf(member.ClientHost),
            Describe(departure),
            members
        );
    }

    public void OffsetsCommitted(string groupId, int partitions) => metrics.OffsetsCommitted(groupId, partitions);

    public void OffsetMoved(string groupId, TopicPartition partition, long oldPosition, long newPosition) =>
        GroupLog.OffsetMoved(logger, LoggedId.Of(groupId), partition, oldPosition, newPosition);

    public void CommitFenced(string groupId, TopicPartition partition, string clientId) =>
        GroupLog.CommitFenced(logger, LoggedId.Of(groupId), partition, LoggedId.Of(clientId));

    public void OffsetsRemoved(string groupId, int partitions) => metrics.OffsetsRemoved(groupId, partitions);

    private static string Describe(GroupRebalanceReason reason) =>
        reason switch
        {
            GroupRebalanceReason.MemberJoined => "a member joined",
            GroupRebalanceReason.MemberLeft => "a member left",
            GroupRebalanceReason.MemberExpired => "a member's session timed out",
            GroupRebalanceReason.SubscriptionChanged => "a member changed its subscription or assignors",
            GroupRebalanceReason.LeaderRejoined =>
                "the group leader rejoined, as it does when partitions are added to a topic",
            GroupRebalanceReason.StaticMemberReplaced => "a static member was restarted",
            GroupRebalanceReason.SyncTimedOut => "a member did not send SyncGroup in time",
            GroupRebalanceReason.AssignmentNotStored =>
                "the assignment is larger than max.message.bytes of __consumer_offsets and cannot be stored",
            GroupRebalanceReason.OverCapacity => "the group has more members than group.max.size",
            GroupRebalanceReason.TopicsChanged => "a subscribed topic was created, deleted or given more partitions",
            GroupRebalanceReason.RevocationTimedOut => "a member did not revoke partitions in time",
            GroupRebalanceReason.RejoinTimedOut => "a member did not rejoin in time",
            GroupRebalanceReason.Downgraded =>
                "the last member that used the consumer protocol (KIP-848) left, and the group was downgraded to the classic protocol",
            GroupRebalanceReason.PartitionBranched =>
                "a subscribed partition or the coordinator was restored or elected uncleanly",
            _ => reason.ToString(),
        };

    private static string Describe(in MemberDeparture departure)
    {
        var waited = Seconds(departure.WaitedMs);
        return departure.Reason switch
        {
            GroupRebalanceReason.MemberLeft when departure.ClientReason is { Length: > 0 } text => text.Length
            <= ReasonLengthMax
                ? text
                : text[..ReasonLengthMax],
            GroupRebalanceReason.MemberLeft => "its client closed or unsubscribed",
            GroupRebalanceReason.MemberExpired => $"its session timed out after {waited} without a heartbeat",
            GroupRebalanceReason.SyncTimedOut => $"it did not send SyncGroup within {waited}",
            GroupRebalanceReason.RejoinTimedOut => $"it did not join the rebalance within {waited}",
            GroupRebalanceReason.RevocationTimedOut => $"it did not revoke partitions within {waited}",
            _ => Describe(departure.Reason),
        };
    }

    private static string Seconds(int milliseconds) =>
        string.Create(CultureInfo.InvariantCulture, $"{milliseconds / 1000.0} s");
}
