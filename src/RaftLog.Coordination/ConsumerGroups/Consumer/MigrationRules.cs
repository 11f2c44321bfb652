using RaftLog.Coordination.ConsumerGroups.Classic;
using RaftLog.Coordination.ConsumerGroups.Records;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;

namespace RaftLog.Coordination.ConsumerGroups.Consumer;

/// <summary>
/// How groups change between the protocols while their members read (KIP-848): a classic group becomes a consumer group when the first member
/// of that protocol joins, and goes back when the last one leaves. In between each member speaks its own.
/// </summary>
internal sealed class MigrationRules(GroupContext context, ProgressRules progress, RebalanceRules rebalances, ConsumerTimers timers)
{
    private static readonly string?[] UsualAssignors = ["range", "roundrobin", "sticky", "cooperative-sticky"];

    /// <summary>Makes the group that a member of the consumer protocol joins: a new one, or one of what is there.</summary>
    /// <returns>Why there can be none; null when there is one.</returns>
    internal Refusal? TryBegin(string groupId, in Moment now, out ConsumerGroup? group)
    {
        group = null;
        if (context.FindClassic(groupId) is not { State: not ClassicGroupState.Empty } classic)
        {
            // A group that only keeps offsets, has no members left, or waits for its first one, does not count as classic.
            if (context.FindClassic(groupId) is { } empty)
            {
                rebalances.StopTimers(empty);
                if (empty.StoredGroup is not null) empty.AppendEnd(context.Decision);
            }

            context.Groups[groupId] = group = new ConsumerGroup(groupId);
            return null;
        }

        if (CheckUpgrade(classic, out var migrants) is { } refusal) return refusal;
        group = Upgrade(classic, migrants, now);
        return null;
    }

    /// <summary>Whether a group that has lost members is a classic one now.</summary>
    internal bool CanDowngrade(ConsumerGroup group) =>
        context.Settings.Consumer.IsDowngradeEnabled && group.IsAllClassic && group.MembersCount <= context.Settings.MembersMax;

    /// <summary>
    /// Makes a classic group of one that has members of that protocol only, and has it rebalance: epochs and assignments are theirs to agree
    /// on from now.
    /// </summary>
    internal void Downgrade(ConsumerGroup group, in Moment now)
    {
        var members = group.Members.ToList();
        foreach (var member in members) timers.Stop(group, member.Id);
        context.Decision.Retract(group.Id);
        group.AppendEnd(context.Decision);

        var protocol = members[0].Metadata.Classic!.Protocols // all are classic
            .First(offered => members.All(member => member.Metadata.Classic!.Protocols.Any(other => other.Name == offered.Name)));
        var stored = new StoredClassicGroup(
            EmbeddedConsumerProtocol.ProtocolType,
            group.Epoch,
            protocol.Name,
            members[0].Id,
            now.UnixMs,
            [.. members.Select(member => StoredOf(member, protocol.Name))]);
        var classic = new ClassicGroup(group.Id);
        classic.Replay(stored);
        classic.Restore();
        context.Groups[group.Id] = classic;
        context.Decision.Append(new ClassicGroupRecord(group.Id, stored));
        foreach (var member in members)
        {
            var restored = classic.Find(member.Id)!; // just stored
            classic.Update(restored, member.Metadata.Classic!.Protocols, restored.RebalanceTimeoutMs, restored.SessionTimeoutMs);
            rebalances.Touch(classic, restored, now);
        }

        rebalances.Prepare(classic, GroupRebalanceReason.Downgraded, now);
    }

    /// <summary>An assignment as members of the classic protocol read it.</summary>
    internal byte[] EmbeddedAssignment(ConsumerMember member) => EmbeddedConsumerProtocol.WriteAssignment(
        new ConsumerProtocolAssignment
        {
            AssignedPartitions =
            [
                .. member.Current.Assigned.ByTopic()
                    .Where(topic => context.Topics.TryGet(topic.TopicId, out _))
                    .Select(topic => new ConsumerProtocolAssignment.TopicPartition { Topic = NameOf(topic.TopicId), Partitions = topic.Partitions }),
            ],
        },
        member.Metadata.Classic!.Protocols[0].Metadata); // classic members only

    /// <summary>Partitions that are named by their topics' names; unknown ones are left out.</summary>
    internal PartitionSet SetOf(IEnumerable<(string Topic, List<int> Partitions)> rows)
    {
        var partitions = new List<TopicIdPartition>();
        foreach (var (name, numbers) in rows)
        {
            if (context.Topics.TryGet(name, out var topic)) partitions.AddRange(numbers.Select(number => new TopicIdPartition(topic.Id, number)));
        }

        return PartitionSet.Of(partitions);
    }

    private string NameOf(Guid topicId) => context.Topics.TryGet(topicId, out var topic) ? topic.Name : "";

    private StoredClassicMember StoredOf(ConsumerMember member, string protocol)
    {
        var classic = member.Metadata.Classic!; // all are classic
        return new StoredClassicMember(
            member.Id,
            member.Metadata.InstanceId,
            member.Metadata.ClientId,
            member.Metadata.ClientHost,
            member.Metadata.RebalanceTimeoutMs,
            classic.SessionTimeoutMs,
            classic.Protocols.First(offered => offered.Name == protocol).Metadata,
            EmbeddedAssignment(member));
    }

    private Refusal? CheckUpgrade(ClassicGroup classic, out List<Migrant> migrants)
    {
        migrants = [];
        if (!context.Settings.Consumer.IsUpgradeEnabled) return NotConvertible(classic, "the migration policy does not let classic groups become consumer groups");
        if (!classic.IsConsumerGroup) return NotConvertible(classic, $"its members are of type {classic.ProtocolType}");
        if (classic.MembersCount >= context.Settings.Consumer.MembersMax) return HeartbeatChecks.IsFull(context.Settings.Consumer.MembersMax);

        foreach (var member in classic.Members)
        {
            var metadata = member.MetadataFor(classic.ProtocolName);
            if (metadata.IsEmpty) metadata = member.Protocols[0].Metadata;
            if (EmbeddedConsumerProtocol.ReadSubscription(metadata) is not { } subscription
                || EmbeddedConsumerProtocol.ReadAssignment(member.Assignment) is not { } assignment)
            {
                return NotConvertible(classic, $"what member {member.Id} says or was assigned cannot be read");
            }

            // The user data of a custom assignor would be lost. The usual assignors keep nothing there that the coordinator does not know.
            if (assignment.UserData is { IsEmpty: false } && !UsualAssignors.Contains(classic.ProtocolName)) return NotConvertible(classic, "its members use an assignor of their own");
            migrants.Add(new Migrant(member, subscription, assignment));
        }

        return null;
    }

    private static Refusal NotConvertible(ClassicGroup classic, string why) =>
        new(ErrorCode.GroupIdNotFound, $"Group {classic.Id} is not a consumer group, and {why}.");

    private ConsumerGroup Upgrade(ClassicGroup classic, List<Migrant> migrants, in Moment now)
    {
        foreach (var member in classic.Members)
        {
            rebalances.AnswerJoin(member, JoinAnswers.Failed(member.Id, ErrorCode.RebalanceInProgress));
            rebalances.AnswerSync(member, new SyncGroupResponse { ErrorCode = ErrorCode.RebalanceInProgress });
        }

        rebalances.StopTimers(classic);
        if (classic.StoredGroup is not null) classic.AppendEnd(context.Decision);
        var group = new ConsumerGroup(classic.Id);
        context.Groups[group.Id] = group;
        progress.Decide(group, new ConsumerGroupRecord(group.Id, new StoredConsumerGroup(classic.Generation, 0)));
        foreach (var (member, subscription, assignment) in migrants)
        {
            var partitions = SetOf(assignment.AssignedPartitions.Select(static row => (row.Topic, row.Partitions)));
            progress.Decide(group, new ConsumerMemberRecord(group.Id, member.Id, MetadataOf(member, subscription)));
            progress.Decide(group, new TargetAssignmentRecord(group.Id, member.Id, partitions));
            var current = new MemberAssignment(classic.Generation, classic.Generation, MemberState.Stable, partitions, PartitionSet.Empty)
            {
                Since = PartitionEpochs.Unknown.Next(PartitionSet.Empty, partitions, classic.Generation),
            };
            progress.Decide(group, new CurrentAssignmentRecord(group.Id, member.Id, current));
            timers.Touch(group, group.Find(member.Id)!, now); // just stored
        }

        progress.Decide(group, new TargetEpochRecord(group.Id, new StoredTargetEpoch(classic.Generation, now.UnixMs)));
        return group;
    }

    private static ConsumerMemberMetadata MetadataOf(ClassicMember member, ConsumerProtocolSubscription subscription) => new()
    {
        InstanceId = member.InstanceId,
        RackId = subscription.RackId,
        ClientId = member.ClientId,
        ClientHost = member.ClientHost,
        Topics = [.. subscription.Topics.Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal)],
        RebalanceTimeoutMs = member.RebalanceTimeoutMs,
        Classic = new ClassicMembership(member.SessionTimeoutMs, member.Protocols),
    };

    /// <summary>A classic member with what it said and was assigned, read.</summary>
    private readonly record struct Migrant(ClassicMember Member, ConsumerProtocolSubscription Subscription, ConsumerProtocolAssignment Assignment);
}
