using RaftLog.Coordination.ConsumerGroups.Classic;
using RaftLog.Coordination.ConsumerGroups.Offsets;
using RaftLog.Coordination.ConsumerGroups.Records;
using RaftLog.Coordination.Metadata;

namespace RaftLog.Coordination.ConsumerGroups;

/// <summary>
/// Keeps committed offsets valid when their partitions branch (ADR 0044). An offset stays on its branch, whatever is
/// committed later, until one decision removes the group's members and moves the offset to the current branch.
/// </summary>
/// <remarks>
/// A coordinator with stale metadata therefore needs no controller. Its members may skip records, but their commits
/// name the old branch, so the move brings the group back to those records.
/// </remarks>
internal sealed class OffsetBranches(GroupContext context)
{
    /// <summary>The position of an offset that only records the branch on which members began to read.</summary>
    private const long NoPosition = -1;

    private readonly List<(TopicImage Earlier, int Partition)> _branched = [];
    private bool _awaitsTransaction;
    private bool _hasStaleMembers;

    /// <summary>True if <see cref="DecideMoves"/> may have work.</summary>
    internal bool IsDue { get; set; }

    /// <summary>True if the offset is one of this topic, or of a topic that this one has replaced.</summary>
    internal static bool Belongs(CommittedOffset committed, TopicImage topic, int partition) =>
        committed.TopicId == topic.Id
        || committed.TopicId == Guid.Empty
        || topic.Branches.GetValueOrDefault(partition)?.SucceedsAll == true;

    /// <summary>Returns an offset as a consumer may use it; null if it belongs to another topic of that name.</summary>
    internal CommittedOffset? Resolve(string name, int partition, CommittedOffset committed) =>
        !context.Topics.TryGet(name, out var topic) ? committed
        : !Belongs(committed, topic, partition) ? null
        : MayMove(committed, topic, partition) ? Moved(committed, topic, partition)
        : committed;

    /// <summary>True if an offset looks as a move leaves it: in the records that its branch has inherited.</summary>
    internal bool WasKept(string name, int partition, CommittedOffset committed) =>
        committed.LeaderEpoch < 0
        && context.Topics.TryGet(name, out var topic)
        && topic
            .BranchOf(partition)
            .Points.Any(point => committed.Position <= point.SharedEnd && point.SharedEnd != long.MaxValue);

    /// <summary>Returns the record of a new commit, on the branch on which the group's members are reading.</summary>
    internal OffsetRecord RecordOf(OffsetKey key, CommittedOffset offset)
    {
        var (groupId, name, partition) = key;
        if (context.Topics.TryGet(name, out var topic) && (!topic.Branches.IsEmpty || HasLaterBranch()))
        {
            if (
                context.Offsets.AllOf(key).FirstOrDefault(each => IsBinding(each, groupId, topic, partition)) is
                { } stored
            )
            {
                offset = offset.On(stored.TopicId, stored.Branch);
                IsDue |= stored.Position == NoPosition;
            }
            else if (offset.TopicId == topic.Id && topic.Branches.TryGetValue(partition, out var branch))
                offset = offset.On(topic.Id, branch.Id);

            // The topic may have been replaced since the request looked up its id.
            IsDue |= offset.TopicId != topic.Id && !_awaitsTransaction;
        }

        return new(groupId, name, partition, offset);

        bool HasLaterBranch() =>
            context.Offsets.Find(groupId, name, partition) is { } found && found.LaterBranch != Guid.Empty;
    }

    internal void TransactionEnded() => IsDue |= _awaitsTransaction;

    /// <summary>Call before the context gets the view.</summary>
    internal void TopicsChanging(TopicView next)
    {
        if (!next.HasBranchedSince(context.Topics))
            return;
        IsDue = true;
        _branched.AddRange(next.ListBranchedSince(context.Topics));
    }

    /// <summary>
    /// The members in an elected log may have been replaced since. Their ids would fence the running static members,
    /// and delay the next rebalance.
    /// </summary>
    internal void CoordinatorElected() => (IsDue, _hasStaleMembers) = (true, true);

    /// <summary>Moves all offsets to their partitions' current branches.</summary>
    /// <param name="removeMembers">Makes a group's consumers give up their positions, and fetch their offsets.</param>
    internal void DecideMoves(Action<Group> removeMembers, long nowMs)
    {
        (IsDue, _awaitsTransaction) = (false, false);
        foreach (var groupId in context.Offsets.Groups.Union(context.Groups.Keys).ToList())
        {
            var records = ListMoves(groupId, nowMs).ToList();
            if (context.TryFind(groupId, out var group))
            {
                // In the consumer protocol, a topic's deletion can change the subscription during a batch.
                var removes =
                    _hasStaleMembers
                    || records.Exists(each => group.Type == GroupType.Consumer || group.IsSubscribedTo(each.Topic));
                records.AddRange([.. ListUncommitted(group, records, removes, nowMs)]);
                if (removes && records.Count > 0 && group is ClassicGroup classic)
                    context.Fence.RecordRemoval(classic, nowMs);

                // The members' records come first, because a large decision can span batches.
                if (removes)
                    removeMembers(group);
            }

            records.ForEach(context.Decision.Append);
        }

        _branched.Clear();
        _hasStaleMembers = false;
    }

    /// <summary>
    /// Gives a group an offset without a position in each branched partition that its members may be reading. Removed
    /// members meet its fence. Otherwise it names the earlier branch, so that their first commit is moved. Removing
    /// them sooner would make them follow <c>auto.offset.reset</c>.
    /// </summary>
    private IEnumerable<OffsetRecord> ListUncommitted(
        Group group,
        List<OffsetRecord> moves,
        bool removesMembers,
        long nowMs
    )
    {
        if (group is { MembersCount: 0 } or { Type: GroupType.Share })
            yield break;
        foreach (var (earlier, partition) in _branched.DistinctBy(static each => (each.Earlier.Name, each.Partition)))
        {
            if (
                !group.IsSubscribedTo(earlier.Name)
                || !context.Topics.TryGet(earlier.Name, out var topic)
                || context
                    .Offsets.AllOf(new(group.Id, topic.Name, partition))
                    .Any(own => Belongs(own, topic, partition))
                || moves.Exists(move => (move.Topic, move.Partition) == (topic.Name, partition))
            )
                continue;
            var on = removesMembers ? topic : earlier;
            var offset = new CommittedOffset(NoPosition, LeaderEpoch: -1, "", nowMs) { IsFenced = removesMembers };
            yield return new(group.Id, topic.Name, partition, offset.On(on.Id, on.BranchOf(partition).Id));
        }
    }

    private bool HasMembers(string groupId) => context.TryFind(groupId, out var group) && group.MembersCount > 0;

    /// <summary>True if a new commit belongs to this offset's branch. An admin tool's first commit does not.</summary>
    private bool IsBinding(CommittedOffset stored, string groupId, TopicImage topic, int partition) =>
        IsElsewhere(stored, topic, partition) && (stored.Position != NoPosition || HasMembers(groupId));

    private static bool IsElsewhere(CommittedOffset committed, TopicImage topic, int partition) =>
        Belongs(committed, topic, partition)
        && (
            topic.Branches.TryGetValue(partition, out var branch)
                ? committed.Branch != branch.Id
                : committed.LaterBranch != Guid.Empty
        );

    /// <summary>The leader epoch is dropped, because a consumer would wait for one that the branch lacks.</summary>
    private static CommittedOffset Moved(CommittedOffset committed, TopicImage topic, int partition)
    {
        var branch = topic.BranchOf(partition);
        var position = branch.Resolve(committed.Branch, committed.Position, committed.LeaderEpoch);
        var isValid =
            position == committed.Position
            && !FinishedLetters.ListsOffsetsFrom(branch.SharedEndWith(committed.Branch), position, committed.Metadata);
        return committed.On(topic.Id, branch.Id) with
        {
            Position = position,
            LeaderEpoch = -1,
            Metadata = isValid ? committed.Metadata : FinishedLetters.RewindMetadata(committed.Metadata),
        };
    }

    /// <summary>An unknown branch may be newer than metadata that is not confirmed.</summary>
    private bool MayMove(CommittedOffset committed, TopicImage topic, int partition) =>
        IsElsewhere(committed, topic, partition)
        && (context.ConfirmedTopics is not null || topic.BranchOf(partition).Knows(committed.Branch));

    private IEnumerable<OffsetRecord> ListMoves(string groupId, long nowMs)
    {
        HashSet<Guid> successors = [];
        foreach (var key in context.Offsets.KeysOf(groupId))
        {
            if (
                !context.Topics.TryGet(key.Topic, out var topic)
                || !context.Offsets.AllOf(key).Any(each => MayMove(each, topic, key.Partition))
            )
                continue;

            // A move would supersede the pending offset, although its transaction's output may be committed.
            if (
                context.Offsets.IsUnstable(groupId, key.Topic, key.Partition)
                || context.Offsets.Find(groupId, key.Topic, key.Partition) is not { } stored
            )
            {
                _awaitsTransaction = true;
                continue;
            }

            if (stored.Position == NoPosition && HasMembers(groupId))
                continue;
            var moved = Moved(stored, topic, key.Partition);

            // A backup can be older than the offsets' retention.
            var renewed = moved.RenewedAt(nowMs);
            if (moved.Position != stored.Position)
                context.Observer.OffsetMoved(groupId, new(key.Topic, key.Partition), stored.Position, moved.Position);
            yield return new(groupId, key.Topic, key.Partition, context.Fence.Apply(key, stored, renewed));
            if (stored.TopicId == topic.Id || !successors.Add(topic.Id))
                continue;
            foreach (var added in ListNewPartitions(groupId, topic, stored.RenewedAt(nowMs)))
                yield return added;
        }
    }

    /// <summary>
    /// Gives a group offsets in the partitions that have nothing in common with the replaced topic. Its
    /// <c>auto.offset.reset</c> could skip their records.
    /// </summary>
    private IEnumerable<OffsetRecord> ListNewPartitions(string groupId, TopicImage topic, CommittedOffset stored) =>
        from each in topic.Branches
        where each.Value.SharedEndWith(stored.TopicId) == 0
        where !context.Offsets.AllOf(new(groupId, topic.Name, each.Key)).Any(own => Belongs(own, topic, each.Key))
        let start = stored.On(topic.Id, each.Value.Id) with
        {
            Position = each.Value.Start,
            LeaderEpoch = -1,
            Metadata = "",
        }
        select new OffsetRecord(groupId, topic.Name, each.Key, start);
}
