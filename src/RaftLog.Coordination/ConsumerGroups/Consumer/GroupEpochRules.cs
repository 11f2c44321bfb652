using RaftLog.Coordination.ConsumerGroups.Consumer.Assignors;
using RaftLog.Coordination.ConsumerGroups.Records;
using RaftLog.Primitives;

namespace RaftLog.Coordination.ConsumerGroups.Consumer;

/// <summary>
/// Drives consumer group rebalances: a change bumps the group epoch, the new epoch triggers a target assignment, and
/// each heartbeat reconciles its member one step towards the target.
/// </summary>
/// <remarks>
/// The steps of one decision build on each other, so each record is replayed as soon as it is generated. The
/// coordinator that hosts the state machine later replays the record again, which changes nothing.
/// </remarks>
internal sealed class GroupEpochRules(GroupContext context, ConsumerTimers timers)
{
    internal void Decide(ConsumerGroup group, GroupRecord record)
    {
        context.Decision.Append(record);
        group.Replay(record);
    }

    /// <summary>
    /// Bumps the group epoch if the subscribed topics have changed or a reason is given. Then computes the target
    /// assignment if it is out of date.
    /// </summary>
    /// <param name="reason">A reason to bump the epoch unconditionally, or null.</param>
    internal void Refresh(ConsumerGroup group, GroupRebalanceReason? reason, in DecisionTime now)
    {
        if (reason is not null || !ReferenceEquals(group.SeenTopics, context.Topics))
        {
            DropUnusedPatterns(group);
            var hash = HashOf(group);
            if (hash != group.MetadataHash)
                reason ??= GroupRebalanceReason.TopicsChanged;
            if (reason is { } why)
                BumpEpoch(group, hash, why);
            group.SeenTopics = context.Topics;
        }

        if (group.Epoch > group.TargetEpoch)
            ComputeTargetAssignment(group, now);
    }

    /// <summary>Whether a regular expression has been matched against the current topics.</summary>
    internal bool IsMatched(ConsumerGroup? group, string pattern) =>
        ReferenceEquals(group?.MatchedTopics.GetValueOrDefault(pattern), context.Topics);

    /// <summary>
    /// Stores the topics that a regular expression matches. If the topics changed during the lookup, the next heartbeat
    /// starts another lookup.
    /// </summary>
    /// <returns>
    /// True if the matches have changed. The hash of the group's topics misses a change that concerns only topics to
    /// which other members subscribe as well.
    /// </returns>
    internal bool StoreMatches(ConsumerGroup group, PatternLookup lookup, in DecisionTime now)
    {
        if (lookup.Result is not { } result || IsMatched(group, lookup.Pattern))
            return false;
        group.MatchedTopics[lookup.Pattern] = lookup.Topics;

        // An expression that is already stored keeps its previous topics in two cases: the expression is now rejected,
        // or it matches more topics than fit into a record.
        if (
            result.Problem is not null
            || (
                group.FindPattern(lookup.Pattern) is { } known
                && known.Topics.AsSpan().SequenceEqual(result.Names.AsSpan())
            )
        )
            return false;
        var record = new ResolvedPatternRecord(
            group.Id,
            lookup.Pattern,
            new ResolvedPattern(result.Names, 0, now.UnixMs)
        );
        if (GroupRecordCodec.SizeOf(record) > context.Settings.RecordBytesMax)
            return false;
        Decide(group, record);
        return true;
    }

    /// <summary>
    /// Bumps the group epoch after members were removed. The next member's request computes the target assignment.
    /// </summary>
    internal void OnMembersRemoved(ConsumerGroup group, GroupRebalanceReason reason)
    {
        DropUnusedPatterns(group);
        BumpEpoch(group, HashOf(group), reason);
        if (group.MembersCount == 0)
            context.Observer.RebalanceCompleted(group.Id, group.Epoch, members: 0);
    }

    /// <summary>Reports a newly stored member to the observer.</summary>
    internal GroupRebalanceReason Joined(ConsumerGroup group, string memberId)
    {
        // Find does not return null: the caller has stored the member.
        context.Observer.MemberJoined(group.Find(memberId)!.IdentityIn(group), group.MembersCount);
        return GroupRebalanceReason.MemberJoined;
    }

    /// <summary>Advances a member by one reconciliation step.</summary>
    /// <param name="owned">The partitions the member reports as owned; null if not reported.</param>
    /// <returns>False if the member must rejoin.</returns>
    internal bool TryReconcile(ConsumerGroup group, string memberId, PartitionSet? owned, in DecisionTime now)
    {
        // Find does not return null: the caller has stored the member.
        var member = group.Find(memberId)!;
        if (Reconciliation.Next(group, member, owned) is not { } next)
            return false;
        if (member.HasCurrent && next == member.Current)
            return true;
        Decide(group, new CurrentAssignmentRecord(group.Id, memberId, next));
        timers.AwaitRevocation(group, group.Find(memberId)!, now);
        if (group.State == ConsumerGroupState.Stable)
            context.Observer.RebalanceCompleted(group.Id, group.Epoch, group.MembersCount);
        return true;
    }

    /// <summary>
    /// Replaces a restarted static member. The new member inherits the assignment, but has nothing to revoke.
    /// </summary>
    internal void Replace(ConsumerGroup group, ConsumerMember former, string newId)
    {
        foreach (var record in group.TombstonesFor(former))
            Decide(group, record);
        timers.Stop(group, former.Id);
        Decide(group, new ConsumerMemberRecord(group.Id, newId, former.Metadata));
        Decide(group, new TargetAssignmentRecord(group.Id, newId, former.Target));
        Decide(group, new CurrentAssignmentRecord(group.Id, newId, WithEpochReset(former.Current)));
        context.Observer.MemberJoined(former.IdentityIn(group), group.MembersCount);
    }

    /// <summary>
    /// Resets a rejoining member's epoch. The member keeps its assignment, but has nothing to revoke.
    /// </summary>
    internal void ResetMemberEpoch(ConsumerGroup group, ConsumerMember member) =>
        Decide(group, new CurrentAssignmentRecord(group.Id, member.Id, WithEpochReset(member.Current)));

    /// <summary>
    /// Returns the configured assignor that most members request, or the first configured assignor if none is
    /// requested.
    /// </summary>
    internal string AssignorOf(ConsumerGroup group)
    {
        var offered = context.Settings.Consumer.Assignors;
        var preferred = group
            .Members.Select(static member => member.Metadata.ServerAssignor)
            .OfType<string>()
            .Where(name => offered.Contains(name))
            .GroupBy(static name => name, StringComparer.Ordinal)
            .OrderByDescending(static votes => votes.Count())
            .ThenBy(static votes => votes.Key, StringComparer.Ordinal)
            .FirstOrDefault();
        return preferred?.Key ?? offered.FirstOrDefault("uniform");
    }

    private static MemberAssignment WithEpochReset(MemberAssignment current) =>
        MemberAssignment.None with
        {
            Assigned = current.Assigned,
        };

    private void BumpEpoch(ConsumerGroup group, long hash, GroupRebalanceReason reason)
    {
        Decide(group, new ConsumerGroupRecord(group.Id, new StoredConsumerGroup(group.Epoch + 1, hash)));
        context.RebalanceStarted(group.Id, reason);
    }

    private void DropUnusedPatterns(ConsumerGroup group)
    {
        var used = group.Members.Select(static member => member.Metadata.Pattern).ToHashSet(StringComparer.Ordinal);
        foreach (var pattern in group.MatchedTopics.Keys.Where(pattern => !used.Contains(pattern)).ToList())
            group.MatchedTopics.Remove(pattern);
        foreach (var (pattern, _) in group.Patterns.ToList())
        {
            if (!used.Contains(pattern))
                Decide(group, new ResolvedPatternRecord(group.Id, pattern, null));
        }
    }

    /// <summary>
    /// A 64-bit FNV-1a hash of the names, ids and partition counts of the existing subscribed topics. Used only to
    /// detect changes. Zero for no topics, as in Kafka.
    /// </summary>
    private long HashOf(ConsumerGroup group)
    {
        const ulong offsetBasis = 14_695_981_039_346_656_037;
        var hash = 0UL;
        Span<byte> id = stackalloc byte[16];
        foreach (
            var name in group
                .Members.SelectMany(group.TopicsOf)
                .Distinct(StringComparer.Ordinal)
                .Order(StringComparer.Ordinal)
        )
        {
            if (!context.Topics.TryGet(name, out var topic))
                continue;
            if (hash == 0)
                hash = offsetBasis;
            foreach (var unit in name)
                hash = Mix(hash, unit);
            topic.Id.TryWriteBytes(id);
            foreach (var part in id)
                hash = Mix(hash, part);
            hash = Mix(hash, (uint)topic.Partitions.Length);
        }

        return unchecked((long)hash);
    }

    private static ulong Mix(ulong hash, uint value)
    {
        const ulong prime = 1_099_511_628_211;
        return unchecked((hash ^ value) * prime);
    }

    private void ComputeTargetAssignment(ConsumerGroup group, in DecisionTime now)
    {
        var counts = new Dictionary<Guid, int>();
        var members = new List<AssignorMember>(group.MembersCount);
        foreach (var member in group.Members)
        {
            var topics = new List<Guid>();
            foreach (var name in group.TopicsOf(member))
            {
                if (!context.Topics.TryGet(name, out var topic))
                    continue;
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
            // Find does not return null: the members list was built from this group.
            var member = group.Find(members[i].Id)!;
            if (!member.HasTarget || !member.Target.Equals(targets[i]))
                Decide(group, new TargetAssignmentRecord(group.Id, member.Id, targets[i]));
        }

        Decide(group, new TargetEpochRecord(group.Id, new StoredTargetEpoch(group.Epoch, now.UnixMs)));
    }

    private static void CheckComplete(
        List<AssignorMember> members,
        Dictionary<Guid, int> counts,
        IReadOnlyList<PartitionSet> targets
    )
    {
        var given = new HashSet<TopicIdPartition>();
        for (var i = 0; i < members.Count; i++)
        {
            foreach (var partition in targets[i].Partitions)
                Invariant.Check(given.Add(partition));
        }

        Invariant.Check(given.Count == counts.Values.Sum());
    }
}
