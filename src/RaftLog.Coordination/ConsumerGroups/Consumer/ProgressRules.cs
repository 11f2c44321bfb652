using RaftLog.Coordination.ConsumerGroups.Consumer.Assignors;
using RaftLog.Coordination.ConsumerGroups.Records;
using RaftLog.Primitives;

namespace RaftLog.Coordination.ConsumerGroups.Consumer;

/// <summary>
/// How a consumer group gets on: a change raises its epoch, the epoch asks for a target, and each member that comes takes its next step
/// towards that.
/// </summary>
/// <remarks>
/// The steps of one decision build on each other, so a record is replayed as it is decided; when the shell replays it again, with its place
/// in the log, nothing changes but that.
/// </remarks>
internal sealed class ProgressRules(GroupContext context, ConsumerTimers timers)
{
    /// <summary>Decides a record.</summary>
    internal void Decide(ConsumerGroup group, GroupRecord record)
    {
        context.Decision.Append(record);
        group.Replay(record);
    }

    /// <summary>
    /// Looks whether the topics have changed, raises the epoch if they have or there is another reason, and makes a target when there is
    /// none for the epoch.
    /// </summary>
    /// <param name="group">The group.</param>
    /// <param name="reason">Why the epoch rises in any case; null for no such reason.</param>
    /// <param name="maySee">Which topics a regular expression may stand for; null when who asks is none of those who have one, and they stay as they are.</param>
    /// <param name="now">The time.</param>
    internal void Refresh(ConsumerGroup group, GroupRebalanceReason? reason, Func<string, bool>? maySee, in Moment now)
    {
        if (reason is not null || !ReferenceEquals(group.SeenTopics, context.Topics))
        {
            if (maySee is not null) ResolvePatterns(group, maySee, now);
            var hash = HashOf(group);
            if (hash != group.MetadataHash) reason ??= GroupRebalanceReason.TopicsChanged;
            if (reason is { } why) RaiseEpoch(group, hash, why);
            if (maySee is not null || !group.Patterns.Any()) group.SeenTopics = context.Topics;
        }

        if (group.Epoch > group.TargetEpoch) MakeTarget(group, now);
    }

    /// <summary>Raises the epoch because members are gone; the next one that comes has a target made.</summary>
    internal void MembersGone(ConsumerGroup group, GroupRebalanceReason reason)
    {
        DropUnusedPatterns(group);
        RaiseEpoch(group, HashOf(group), reason);
        if (group.MembersCount == 0) context.Observer.RebalanceCompleted(group.Id, group.Epoch, members: 0);
    }

    /// <summary>Somebody new has been stored.</summary>
    internal GroupRebalanceReason Joined(ConsumerGroup group, string memberId)
    {
        context.Observer.MemberJoined(MemberIdentity.Of(group, group.Find(memberId)!), group.MembersCount); // the callers have put it there
        return GroupRebalanceReason.MemberJoined;
    }

    /// <summary>
    /// Takes a member to where it is next.
    /// </summary>
    /// <param name="group">The group.</param>
    /// <param name="memberId">The member.</param>
    /// <param name="owned">What it says it holds; null when it did not say.</param>
    /// <param name="now">The time.</param>
    /// <returns>False when it has to begin anew.</returns>
    internal bool TryReconcile(ConsumerGroup group, string memberId, PartitionSet? owned, in Moment now)
    {
        var member = group.Find(memberId)!; // the callers have put it there
        if (Reconciliation.Next(group, member, owned) is not { } next) return false;
        if (member.HasCurrent && next == member.Current) return true;
        Decide(group, new CurrentAssignmentRecord(group.Id, memberId, next));
        timers.AwaitRevocation(group, group.Find(memberId)!, now);
        if (group.State == ConsumerGroupState.Stable) context.Observer.RebalanceCompleted(group.Id, group.Epoch, group.MembersCount);
        return true;
    }

    /// <summary>Puts a static member's new self in the place of its former one, which held what it has and holds nothing now.</summary>
    internal void Replace(ConsumerGroup group, ConsumerMember former, string newId)
    {
        foreach (var record in group.EndOf(former)) Decide(group, record);
        timers.Stop(group, former.Id);
        Decide(group, new ConsumerMemberRecord(group.Id, newId, former.Metadata));
        Decide(group, new TargetAssignmentRecord(group.Id, newId, former.Target));
        Decide(group, new CurrentAssignmentRecord(group.Id, newId, Anew(former.Current)));
        context.Observer.MemberJoined(MemberIdentity.Of(group, former), group.MembersCount);
    }

    /// <summary>A member begins anew: what it was assigned is still its own, and it holds none of it.</summary>
    internal void BeginAnew(ConsumerGroup group, ConsumerMember member) =>
        Decide(group, new CurrentAssignmentRecord(group.Id, member.Id, Anew(member.Current)));

    /// <summary>The assignor most members ask for; the broker's first one when none does, or it is not offered any more.</summary>
    internal string AssignorOf(ConsumerGroup group)
    {
        var offered = context.Settings.Consumer.Assignors;
        var favourite = group.Members
            .Select(static member => member.Metadata.ServerAssignor)
            .OfType<string>()
            .Where(name => offered.Contains(name))
            .GroupBy(static name => name, StringComparer.Ordinal)
            .OrderByDescending(static votes => votes.Count())
            .ThenBy(static votes => votes.Key, StringComparer.Ordinal)
            .FirstOrDefault();
        return favourite?.Key ?? offered[0];
    }

    private static MemberAssignment Anew(MemberAssignment current) => MemberAssignment.None with { Assigned = current.Assigned };

    private void RaiseEpoch(ConsumerGroup group, long hash, GroupRebalanceReason reason)
    {
        Decide(group, new ConsumerGroupRecord(group.Id, new StoredConsumerGroup(group.Epoch + 1, hash)));
        context.RebalanceStarted(group.Id, reason);
    }

    private void DropUnusedPatterns(ConsumerGroup group)
    {
        var used = group.Members.Select(static member => member.Metadata.Pattern).ToHashSet(StringComparer.Ordinal);
        foreach (var (pattern, _) in group.Patterns.ToList())
        {
            if (!used.Contains(pattern)) Decide(group, new ResolvedPatternRecord(group.Id, pattern, null));
        }
    }

    private void ResolvePatterns(ConsumerGroup group, Func<string, bool> maySee, in Moment now)
    {
        DropUnusedPatterns(group);
        foreach (var text in group.Members.Select(static member => member.Metadata.Pattern).OfType<string>().Distinct(StringComparer.Ordinal).ToList())
        {
            var known = group.FindPattern(text);
            if (known is not null && ReferenceEquals(group.SeenTopics, context.Topics)) continue;

            // An expression that cannot be read was stored by another release. It keeps the topics it was resolved to there.
            if (!TopicPattern.TryParse(text, out var pattern, out _)) continue;
            var resolved = new ResolvedPattern(
                [.. context.Topics.Names.Where(name => pattern.Matches(name) && IsReadable(name) && maySee(name))], 0, now.UnixMs);
            if (known is not null && known.Topics.AsSpan().SequenceEqual(resolved.Topics.AsSpan())) continue;
            var record = new ResolvedPatternRecord(group.Id, text, resolved);

            // More topics than fit into a record: those that were found before stay.
            if (GroupRecordCodec.SizeOf(record) <= context.Settings.RecordBytesMax) Decide(group, record);
        }
    }

    /// <summary>Coordinators' own topics are read by those who name them.</summary>
    private bool IsReadable(string name) => context.Topics.TryGet(name, out var topic) && !topic.IsInternal;

    /// <summary>
    /// A hash (FNV-1a, 64 bits) of the subscribed topics that exist: names, ids and how many partitions. Only compared with itself; zero
    /// for no topics, as in Kafka.
    /// </summary>
    private long HashOf(ConsumerGroup group)
    {
        const ulong offsetBasis = 14_695_981_039_346_656_037;
        var hash = 0UL;
        Span<byte> id = stackalloc byte[16];
        foreach (var name in group.Members.SelectMany(group.TopicsOf).Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal))
        {
            if (!context.Topics.TryGet(name, out var topic)) continue;
            if (hash == 0) hash = offsetBasis;
            foreach (var unit in name) hash = Mix(hash, unit);
            topic.Id.TryWriteBytes(id);
            foreach (var part in id) hash = Mix(hash, part);
            hash = Mix(hash, (uint)topic.Partitions.Length);
        }

        return unchecked((long)hash);
    }

    private static ulong Mix(ulong hash, uint value)
    {
        const ulong prime = 1_099_511_628_211;
        return unchecked((hash ^ value) * prime);
    }

    private void MakeTarget(ConsumerGroup group, in Moment now)
    {
        var counts = new Dictionary<Guid, int>();
        var members = new List<AssignorMember>(group.MembersCount);
        foreach (var member in group.Members)
        {
            var topics = new List<Guid>();
            foreach (var name in group.TopicsOf(member))
            {
                if (!context.Topics.TryGet(name, out var topic)) continue;
                topics.Add(topic.Id);
                counts[topic.Id] = topic.Partitions.Length;
            }

            topics.Sort();
            members.Add(new AssignorMember(member.Id, member.Metadata.InstanceId, topics, member.Target));
        }

        var assignor = BuiltInAssignors.Find(AssignorOf(group));
        Invariant.Check(assignor is not null);
        var targets = assignor.Assign(new AssignorInput(members, counts));
        CheckComplete(members, counts, targets);
        for (var i = 0; i < members.Count; i++)
        {
            var member = group.Find(members[i].Id)!; // just seen
            if (!member.HasTarget || !member.Target.Equals(targets[i]))
                Decide(group, new TargetAssignmentRecord(group.Id, member.Id, targets[i]));
        }

        Decide(group, new TargetEpochRecord(group.Id, new StoredTargetEpoch(group.Epoch, now.UnixMs)));
    }

    private static void CheckComplete(List<AssignorMember> members, Dictionary<Guid, int> counts, IReadOnlyList<PartitionSet> targets)
    {
        var given = new HashSet<TopicIdPartition>();
        for (var i = 0; i < members.Count; i++)
        {
            foreach (var partition in targets[i].Partitions) Invariant.Check(given.Add(partition));
        }

        Invariant.Check(given.Count == counts.Values.Sum());
    }
}
