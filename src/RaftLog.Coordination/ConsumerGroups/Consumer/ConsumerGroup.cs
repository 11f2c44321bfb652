using RaftLog.Coordination.ConsumerGroups.Offsets;
using RaftLog.Coordination.ConsumerGroups.Records;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;

namespace RaftLog.Coordination.ConsumerGroups.Consumer;

/// <summary>
/// A group whose partitions the coordinator assigns (KIP-848). Except for <see cref="SeenTopics"/>,
/// <see cref="MatchedTopics"/>, <see cref="ChangedAtMs"/> and <see cref="ConsumerMember.Polled"/>, its state is built
/// by <see cref="Replay"/>. The coordinator owns the timers.
/// </summary>
/// <remarks>
/// The group epoch is bumped whenever members, subscriptions or subscribed topics change. The target epoch is the group
/// epoch for which the target assignment was computed. A member's epoch reaches the target epoch once the member has
/// revoked the partitions outside its target. Invariants:
/// <list type="number">
/// <item>A partition has at most one owner: the member that is assigned it or has yet to revoke it.</item>
/// <item>The target epoch is at most the group epoch.</item>
/// <item>An instance id belongs to one member.</item>
/// </list>
/// </remarks>
internal sealed class ConsumerGroup(string id) : Group(id)
{
    private const short EpochFromVersion = 9;

    private readonly SortedDictionary<string, ConsumerMember> _members = new(StringComparer.Ordinal);
    private readonly Dictionary<string, string> _staticMembers = new(StringComparer.Ordinal);
    private readonly Dictionary<TopicIdPartition, string> _owners = [];
    private readonly SortedDictionary<string, ResolvedPattern> _patterns = new(StringComparer.Ordinal);
    private StoredConsumerGroup? _epoch;
    private StoredTargetEpoch? _target;

    public override GroupType Type => GroupType.Consumer;

    public override string StateName => State.ToString();

    public override string ProtocolType => EmbeddedConsumerProtocol.ProtocolType;

    public override int MembersCount => _members.Count;

    internal int Epoch => _epoch?.Epoch ?? 0;

    /// <summary>The hash of the subscribed topics at the time of <see cref="Epoch"/>.</summary>
    internal long MetadataHash => _epoch?.MetadataHash ?? 0;

    /// <summary>The group epoch for which the target assignment was computed; 0 if there is none yet.</summary>
    internal int TargetEpoch => _target?.Epoch ?? 0;

    /// <summary>The topic view that <see cref="MetadataHash"/> was last checked against. Not persisted.</summary>
    internal TopicView? SeenTopics { get; set; }

    /// <summary>The topic view that each regular expression was last matched against. Not persisted.</summary>
    internal Dictionary<string, TopicView> MatchedTopics { get; } = new(StringComparer.Ordinal);

    /// <summary>The members by id (ordinal).</summary>
    internal IReadOnlyCollection<ConsumerMember> Members => _members.Values;

    /// <summary>The subscribed regular expressions and the topics they match.</summary>
    internal IEnumerable<KeyValuePair<string, ResolvedPattern>> Patterns => _patterns;

    internal ConsumerGroupState State
    {
        get
        {
            if (_members.Count == 0)
                return ConsumerGroupState.Empty;
            if (Epoch > TargetEpoch)
                return ConsumerGroupState.Assigning;
            return _members.Values.All(member => member.IsReconciledTo(TargetEpoch))
                ? ConsumerGroupState.Stable
                : ConsumerGroupState.Reconciling;
        }
    }

    internal override bool IsEmpty => _members.Count == 0;

    internal override bool IsRebalancing => State is ConsumerGroupState.Assigning or ConsumerGroupState.Reconciling;

    /// <summary>True if the group is not empty and all members use the classic protocol.</summary>
    internal bool IsAllClassic => _members.Count > 0 && _members.Values.All(static member => member.IsClassic);

    internal ConsumerMember? Find(string memberId) => _members.GetValueOrDefault(memberId);

    internal override ConsumerMemberMetadata? FindRejoined(string memberId) =>
        Find(memberId)?.Metadata is { RejoinedAtMs: not null } metadata ? metadata : null;

    internal override void RecordPoll(
        in GroupCaller caller,
        string? memberId,
        PollRequests request,
        GroupDecision decision
    )
    {
        var client = (caller.ClientHost, caller.ClientId);
        var member = string.IsNullOrEmpty(memberId)
            ? Members.FirstOrDefault(each =>
                each.Metadata.RejoinedAtMs is not null && (each.Metadata.ClientHost, each.Metadata.ClientId) == client
            )
            : Find(memberId);
        if (member is not { Metadata.RejoinedAtMs: { } rejoinedAtMs })
            return;
        var requests =
            request | (member.Polled.RejoinedAtMs == rejoinedAtMs ? member.Polled.Requests : PollRequests.None);
        _members[member.Id] = member with { Polled = (rejoinedAtMs, requests) };
        if (requests != PollRequests.All)
            return;
        var record = new ConsumerMemberRecord(Id, member.Id, member.Metadata with { RejoinedAtMs = null });
        decision.Append(record);
        Replay(record);
    }

    internal ConsumerMember? FindStatic(string instanceId) =>
        _staticMembers.TryGetValue(instanceId, out var memberId) ? _members.GetValueOrDefault(memberId) : null;

    internal ResolvedPattern? FindPattern(string pattern) => _patterns.GetValueOrDefault(pattern);

    /// <summary>True if the partition is unowned or owned by this member.</summary>
    internal bool IsFreeFor(ConsumerMember member, TopicIdPartition partition) =>
        !_owners.TryGetValue(partition, out var owner) || owner == member.Id;

    /// <summary>The topics a member subscribes to, by name or by regular expression.</summary>
    internal IEnumerable<string> TopicsOf(ConsumerMember member) =>
        member.Metadata.Pattern is { } pattern && FindPattern(pattern) is { } resolved
            ? member.Metadata.Topics.Concat(resolved.Topics).Distinct(StringComparer.Ordinal)
            : member.Metadata.Topics;

    internal void Replay(GroupRecord record)
    {
        switch (record)
        {
            case ConsumerGroupRecord group:
                _epoch = group.Stored;
                break;
            case TargetEpochRecord target:
                _target = target.Stored;
                break;
            case ConsumerMemberRecord member:
                ReplayMember(member);
                break;
            case TargetAssignmentRecord { Target: { } partitions } target:
                Put(MemberOf(target.MemberId) with { Target = partitions, HasTarget = true });
                break;
            case TargetAssignmentRecord target:
                if (Find(target.MemberId) is { } untargeted)
                    Put(untargeted with { Target = PartitionSet.Empty, HasTarget = false });
                break;
            case CurrentAssignmentRecord current:
                ReplayCurrent(current);
                break;
            case ResolvedPatternRecord { Resolved: { } resolved } pattern:
                _patterns[pattern.Pattern] = resolved;
                break;
            case ResolvedPatternRecord pattern:
                _patterns.Remove(pattern.Pattern);
                break;
            default:
                throw new InvariantBrokenException($"{record?.GetType().Name} is not a consumer group record.");
        }
    }

    internal override ErrorCode CheckOffsetCommit(
        in OffsetCommitter committer,
        IReadOnlyList<OffsetCommitRequest.Topic> topics
    )
    {
        // An admin client may commit while the group is empty.
        if (committer.GenerationOrEpoch < 0 && _members.Count == 0)
            return ErrorCode.None;

        // A producer that sends no consumer group metadata (before KIP-447) is fenced by its transactional id alone.
        if (committer is { IsTransactional: true, GenerationOrEpoch: < 0, MemberId: "", InstanceId: null })
            return ErrorCode.None;
        if (Find(committer.MemberId) is not { } member)
            return ErrorCode.UnknownMemberId;

        // Earlier OffsetCommit versions treat the epoch as a generation, and their clients would not understand member
        // epoch errors.
        if (!committer.IsTransactional && !member.IsClassic && committer.Version < EpochFromVersion)
            return ErrorCode.UnsupportedVersion;
        var error = CheckEpoch(member, committer.GenerationOrEpoch);
        return error != ErrorCode.None && OwnedPartitionsSince(member, committer.GenerationOrEpoch, topics)
            ? ErrorCode.None
            : error;
    }

    internal override ErrorCode CheckOffsetFetch(string? memberId, int memberEpoch)
    {
        if (string.IsNullOrEmpty(memberId) && memberEpoch < 0)
            return ErrorCode.None;
        return Find(memberId ?? "") is { } member ? CheckEpoch(member, memberEpoch) : ErrorCode.UnknownMemberId;
    }

    internal override ErrorCode CheckOffsetDelete() => ErrorCode.None;

    internal override ErrorCode CheckDelete() => _members.Count == 0 ? ErrorCode.None : ErrorCode.NonEmptyGroup;

    internal override bool IsSubscribedTo(string topic) =>
        _members.Values.Any(member => TopicsOf(member).Contains(topic, StringComparer.Ordinal));

    internal override IEnumerable<TopicPartition> AssignedPartitions(TopicView topics)
    {
        foreach (var each in _members.Values.SelectMany(static member => member.Current.Assigned.Partitions.ToArray()))
        {
            if (topics.TryGet(each.TopicId, out var topic))
                yield return new(topic.Name, each.Partition);
        }
    }

    /// <summary>
    /// The timestamp of the group's last record other than an offset, in Unix ms. In an empty group, that is when the
    /// last member left.
    /// </summary>
    internal long ChangedAtMs { get; set; }

    internal override long? RetentionStartMs(CommittedOffset committed) =>
        _members.Count == 0 ? Math.Max(committed.CommittedAtMs, ChangedAtMs) : committed.CommittedAtMs;

    internal override void AppendTombstones(GroupDecision decision)
    {
        foreach (var member in _members.Values)
        {
            foreach (var record in TombstonesFor(member))
                decision.Append(record);
        }

        foreach (var pattern in _patterns.Keys)
            decision.Append(new ResolvedPatternRecord(Id, pattern, null));
        if (_target is not null)
            decision.Append(new TargetEpochRecord(Id, null));
        decision.Append(new ConsumerGroupRecord(Id, null));
    }

    /// <summary>The tombstones that delete a member, in Kafka's order.</summary>
    internal IEnumerable<GroupRecord> TombstonesFor(ConsumerMember member)
    {
        if (member.HasCurrent)
            yield return new CurrentAssignmentRecord(Id, member.Id, null);
        if (member.HasTarget)
            yield return new TargetAssignmentRecord(Id, member.Id, null);
        if (member.HasMetadata)
            yield return new ConsumerMemberRecord(Id, member.Id, null);
    }

    internal override IEnumerable<GroupRecord> Stored()
    {
        if (_epoch is not null)
            yield return new ConsumerGroupRecord(Id, _epoch);
        if (_target is not null)
            yield return new TargetEpochRecord(Id, _target);
        foreach (var (pattern, resolved) in _patterns)
            yield return new ResolvedPatternRecord(Id, pattern, resolved);
        foreach (var member in _members.Values)
        {
            if (member.HasMetadata)
                yield return new ConsumerMemberRecord(Id, member.Id, member.Metadata);
            if (member.HasTarget)
                yield return new TargetAssignmentRecord(Id, member.Id, member.Target);
            if (member.HasCurrent)
                yield return new CurrentAssignmentRecord(Id, member.Id, member.Current);
        }
    }

    /// <summary>Always empty: requests of either protocol complete as soon as their records are committed.</summary>
    internal override IEnumerable<IRequestHandle> DrainPendingRequests() => [];

    private static ErrorCode CheckEpoch(ConsumerMember member, int epoch)
    {
        if (epoch == member.Current.Epoch)
            return ErrorCode.None;
        return member.IsClassic ? ErrorCode.IllegalGeneration : ErrorCode.StaleMemberEpoch;
    }

    /// <summary>
    /// True if the member has owned all the partitions since the given older epoch (KIP-1251). An offset commit that
    /// races with an epoch bump is then safe to accept, because no other member can have committed in between.
    /// </summary>
    private static bool OwnedPartitionsSince(
        ConsumerMember member,
        int epoch,
        IReadOnlyList<OffsetCommitRequest.Topic> topics
    ) =>
        epoch < member.Current.Epoch
        && topics.All(topic =>
            topic.Partitions.TrueForAll(row =>
                member.Current.Since.Find(new TopicIdPartition(topic.TopicId, row.PartitionIndex)) <= epoch
            )
        );

    /// <summary>
    /// Finds or creates the member for a record. In a compacted log, the member's other records may come later or be
    /// missing.
    /// </summary>
    private ConsumerMember MemberOf(string memberId) => Find(memberId) ?? new ConsumerMember(memberId);

    private void ReplayMember(ConsumerMemberRecord record)
    {
        if (record.Stored is { } metadata)
        {
            var member = MemberOf(record.MemberId);
            if (member.Metadata.InstanceId is { } former && former != metadata.InstanceId)
                RemoveStaticMember(former, member.Id);
            if (metadata.InstanceId is { } instanceId)
                _staticMembers[instanceId] = member.Id;
            Put(member with { Metadata = metadata, HasMetadata = true });
        }
        else if (Find(record.MemberId) is { } gone)
        {
            if (gone.Metadata.InstanceId is { } instanceId)
                RemoveStaticMember(instanceId, gone.Id);
            Put(gone with { Metadata = ConsumerMember.EmptyMetadata, HasMetadata = false });
        }
    }

    private void ReplayCurrent(CurrentAssignmentRecord record)
    {
        if (record.Current is null && Find(record.MemberId) is null)
            return;
        var member = MemberOf(record.MemberId);
        RemoveOwnership(member.Id, member.Current.Assigned);
        RemoveOwnership(member.Id, member.Current.PendingRevocation);
        if (record.Current is not { } current)
        {
            Put(member with { Current = MemberAssignment.None, HasCurrent = false });
            return;
        }

        AddOwnership(member.Id, current.Assigned);
        AddOwnership(member.Id, current.PendingRevocation);
        Put(member with { Current = current, HasCurrent = true });
    }

    private void Put(ConsumerMember member)
    {
        if (member.IsStored)
            _members[member.Id] = member;
        else
            _members.Remove(member.Id);
    }

    private void RemoveStaticMember(string instanceId, string memberId)
    {
        // Keep the mapping if another member has taken over the instance id.
        if (_staticMembers.GetValueOrDefault(instanceId) == memberId)
            _staticMembers.Remove(instanceId);
    }

    private void AddOwnership(string memberId, PartitionSet partitions)
    {
        foreach (var partition in partitions.Partitions)
            _owners[partition] = memberId;
    }

    private void RemoveOwnership(string memberId, PartitionSet partitions)
    {
        foreach (var partition in partitions.Partitions)
        {
            if (_owners.GetValueOrDefault(partition) == memberId)
                _owners.Remove(partition);
        }
    }
}
