using RaftLog.Coordination.ConsumerGroups.Classic;
using RaftLog.Coordination.ConsumerGroups.Records;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;

namespace RaftLog.Coordination.ConsumerGroups.Consumer;

/// <summary>
/// Migrates groups online between the two protocols (KIP-848). A classic group is upgraded when the first
/// consumer-protocol member joins, and downgraded when the last one leaves. In between, members of both protocols
/// coexist.
/// </summary>
internal sealed class MigrationRules(
    GroupContext context,
    GroupEpochRules progress,
    RebalanceRules rebalances,
    ConsumerTimers timers
)
{
    private static readonly string?[] StandardAssignors = ["range", "roundrobin", "sticky", "cooperative-sticky"];

    /// <summary>
    /// Creates the group for a joining consumer-protocol member, or upgrades the existing classic group.
    /// </summary>
    /// <returns>The error, or null on success.</returns>
    internal GroupRequestError? TryBegin(string groupId, in DecisionTime now, out ConsumerGroup? group)
    {
        group = null;
        if (context.Find<Group>(groupId) is { Type: GroupType.Share })
            return new GroupRequestError(ErrorCode.GroupIdNotFound, $"Group {groupId} is not a consumer group.");
        if (context.Find<ClassicGroup>(groupId) is not { State: not ClassicGroupState.Empty } classic)
        {
            // An empty classic group is replaced, not upgraded. This includes groups with only offsets or pending
            // members.
            if (context.Find<ClassicGroup>(groupId) is { } empty)
            {
                ReplaceTimers(empty, now);
                if (empty.StoredGroup is not null)
                    empty.AppendTombstones(context.Decision);
            }

            context.Groups[groupId] = group = new ConsumerGroup(groupId);
            return null;
        }

        if (CheckUpgrade(classic, out var migratingMembers) is { } rejection)
            return rejection;
        group = Upgrade(classic, migratingMembers, now);
        return null;
    }

    /// <summary>True if only classic members remain and the settings allow a downgrade.</summary>
    internal bool CanDowngrade(ConsumerGroup group) =>
        context.Settings.Consumer.IsDowngradeEnabled
        && group.IsAllClassic
        && group.MembersCount <= context.Settings.MembersMax;

    /// <summary>
    /// Converts a group with only classic members to a classic group, and starts a rebalance so that the members
    /// compute the assignment on the client side again. The record has no group leader, from which a new coordinator
    /// concludes that this rebalance is still due.
    /// </summary>
    internal void Downgrade(ConsumerGroup group, in DecisionTime now)
    {
        var members = group.Members.ToList();
        foreach (var member in members)
            timers.Stop(group, member.Id);
        context.Decision.DiscardRecords(group.Id);
        group.AppendTombstones(context.Decision);

        // Classic is not null: a group is downgraded only when all of its members are classic members.
        var protocol = members[0]
            .Metadata.Classic!.Protocols.First(offered =>
                members.All(member => member.Metadata.Classic!.Protocols.Any(other => other.Name == offered.Name))
            );
        var stored = new StoredClassicGroup(
            EmbeddedConsumerProtocol.ProtocolType,
            group.Epoch,
            protocol.Name,
            LeaderId: null,
            now.UnixMs,
            [.. members.Select(member => StoredOf(member, protocol.Name))]
        );
        var classic = new ClassicGroup(group.Id);
        classic.Replay(stored);
        classic.Restore();
        context.Groups[group.Id] = classic;
        context.Decision.Append(new ClassicGroupRecord(group.Id, stored));
        foreach (var member in members)
        {
            // Find does not return null: the member has just been stored in the classic group.
            var restored = classic.Find(member.Id)!;
            classic.Update(
                restored,
                member.Metadata.Classic!.Protocols,
                restored.RebalanceTimeoutMs,
                restored.SessionTimeoutMs
            );
            rebalances.RestartSessionTimer(classic, restored, now);
        }

        rebalances.Prepare(classic, GroupRebalanceReason.Downgraded, now);
    }

    /// <summary>Serializes a member's assignment for the classic protocol.</summary>
    internal byte[] EmbeddedAssignment(ConsumerMember member) =>
        EmbeddedConsumerProtocol.WriteAssignment(
            new ConsumerProtocolAssignment
            {
                AssignedPartitions =
                [
                    .. member
                        .Current.Assigned.ByTopic()
                        .Where(topic => context.Topics.TryGet(topic.TopicId, out _))
                        .Select(topic => new ConsumerProtocolAssignment.TopicPartition
                        {
                            Topic = NameOf(topic.TopicId),
                            Partitions = topic.Partitions,
                        }),
                ],
            },
            // Classic is not null: this method is called only for classic members.
            member.Metadata.Classic!.Protocols[0].Metadata
        );

    /// <summary>The partitions that a classic member reported as owned when it joined.</summary>
    internal PartitionSet OwnedIn(ConsumerProtocolSubscription subscription) =>
        SetOf(subscription.OwnedPartitions.Select(static row => (row.Topic, row.Partitions)));

    /// <summary>
    /// Resolves partitions from topic names to topic ids. Unknown topics and negative partitions are omitted.
    /// </summary>
    private PartitionSet SetOf(IEnumerable<(string Topic, List<int> Partitions)> rows)
    {
        var partitions = new List<TopicIdPartition>();
        foreach (var (name, numbers) in rows)
        {
            if (context.Topics.TryGet(name, out var topic))
                partitions.AddRange(numbers.Select(number => new TopicIdPartition(topic.Id, number)));
        }

        return PartitionSet.Of(partitions.Where(static each => each.Partition >= 0));
    }

    private string NameOf(Guid topicId) => context.Topics.TryGet(topicId, out var topic) ? topic.Name : "";

    private StoredClassicMember StoredOf(ConsumerMember member, string protocol)
    {
        // Classic is not null: a group is downgraded only when all of its members are classic members.
        var classic = member.Metadata.Classic!;
        return new StoredClassicMember(
            member.Id,
            member.Metadata.InstanceId,
            member.Metadata.ClientId,
            member.Metadata.ClientHost,
            member.Metadata.RebalanceTimeoutMs,
            classic.SessionTimeoutMs,
            classic.Protocols.First(offered => offered.Name == protocol).Metadata,
            EmbeddedAssignment(member)
        );
    }

    private GroupRequestError? CheckUpgrade(ClassicGroup classic, out List<MigratingMember> migratingMembers)
    {
        migratingMembers = [];
        if (!context.Settings.Consumer.IsUpgradeEnabled)
            return NotConvertible(classic, "group.consumer.migration.policy does not allow upgrading classic groups");
        if (!classic.IsConsumerGroup)
            return NotConvertible(classic, $"its protocol type is {classic.ProtocolType}");
        if (classic.MembersCount >= context.Settings.Consumer.MembersMax)
            return HeartbeatChecks.IsFull(context.Settings.Consumer.MembersMax);

        foreach (var member in classic.Members)
        {
            var metadata = member.MetadataFor(classic.ProtocolName);
            if (metadata.IsEmpty)
                metadata = member.Protocols[0].Metadata;
            if (
                EmbeddedConsumerProtocol.ReadSubscription(metadata) is not { } subscription
                || EmbeddedConsumerProtocol.ReadAssignment(member.Assignment) is not { } assignment
            )
            {
                return NotConvertible(
                    classic,
                    $"the subscription or assignment of member {member.Id} cannot be parsed"
                );
            }

            // A custom assignor's user data would be lost. The standard assignors' user data holds nothing that the
            // coordinator does not know.
            if (assignment.UserData is { IsEmpty: false } && !StandardAssignors.Contains(classic.ProtocolName))
                return NotConvertible(classic, "its members use a custom assignor");
            migratingMembers.Add(new MigratingMember(member, subscription, assignment));
        }

        return null;
    }

    private static GroupRequestError NotConvertible(ClassicGroup classic, string reason) =>
        new(ErrorCode.GroupIdNotFound, $"Group {classic.Id} is not a consumer group, and {reason}.");

    private ConsumerGroup Upgrade(ClassicGroup classic, List<MigratingMember> migratingMembers, in DecisionTime now)
    {
        foreach (var member in classic.Members)
        {
            rebalances.RespondToJoin(member, JoinGroupResponses.Failed(member.Id, ErrorCode.RebalanceInProgress));
            rebalances.RespondToSync(member, new SyncGroupResponse { ErrorCode = ErrorCode.RebalanceInProgress });
        }

        ReplaceTimers(classic, now);
        if (classic.StoredGroup is not null)
            classic.AppendTombstones(context.Decision);
        var group = new ConsumerGroup(classic.Id);
        context.Groups[group.Id] = group;
        progress.Decide(group, new ConsumerGroupRecord(group.Id, new StoredConsumerGroup(classic.Generation, 0)));
        foreach (var ((member, subscription, _), partitions) in migratingMembers.Zip(OwnedBy(migratingMembers)))
        {
            progress.Decide(group, new ConsumerMemberRecord(group.Id, member.Id, MetadataOf(member, subscription)));
            progress.Decide(group, new TargetAssignmentRecord(group.Id, member.Id, partitions));
            var current = new MemberAssignment(
                classic.Generation,
                classic.Generation,
                MemberState.Stable,
                partitions,
                PartitionSet.Empty
            )
            {
                Since = PartitionEpochs.Unknown.Next(PartitionSet.Empty, partitions, classic.Generation),
            };
            progress.Decide(group, new CurrentAssignmentRecord(group.Id, member.Id, current));
            // Find does not return null: the member has just been stored.
            timers.RestartSessionTimer(group, group.Find(member.Id)!, now);
        }

        progress.Decide(group, new TargetEpochRecord(group.Id, new StoredTargetEpoch(classic.Generation, now.UnixMs)));
        return group;
    }

    /// <summary>Stops a classic group's timers. Its pending members may join the consumer group instead.</summary>
    private void ReplaceTimers(ClassicGroup classic, in DecisionTime now)
    {
        rebalances.StopTimers(classic);
        foreach (var memberId in classic.PendingMembers)
            timers.AwaitPending(classic.Id, memberId, context.Settings.NewMemberJoinTimeoutMs, now);
    }

    /// <summary>
    /// Returns each member's partitions: its assignment, and the unassigned partitions that its subscription reports as
    /// owned. A cooperative member keeps processing those while it revokes them, and after an interrupted rebalance has
    /// cleared the assignments.
    /// </summary>
    private List<PartitionSet> OwnedBy(List<MigratingMember> members)
    {
        HashSet<TopicIdPartition> claimed = [];
        var owned = members.ConvertAll(member =>
            Claim(SetOf(member.Assignment.AssignedPartitions.Select(static row => (row.Topic, row.Partitions))))
        );
        for (var i = 0; i < members.Count; i++)
            owned[i] = owned[i].Union(Claim(OwnedIn(members[i].Subscription)));
        return owned;

        PartitionSet Claim(PartitionSet partitions) =>
            PartitionSet.Of(partitions.Partitions.ToArray().Where(claimed.Add));
    }

    private static ConsumerMemberMetadata MetadataOf(ClassicMember member, ConsumerProtocolSubscription subscription) =>
        new()
        {
            InstanceId = member.InstanceId,
            RackId = subscription.RackId,
            ClientId = member.ClientId,
            ClientHost = member.ClientHost,
            Topics = [.. subscription.Topics.Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal)],
            RebalanceTimeoutMs = member.RebalanceTimeoutMs,
            Classic = new ClassicMembership(member.SessionTimeoutMs, member.Protocols),
        };

    /// <summary>A classic member with its parsed subscription and assignment.</summary>
    private readonly record struct MigratingMember(
        ClassicMember Member,
        ConsumerProtocolSubscription Subscription,
        ConsumerProtocolAssignment Assignment
    );
}
