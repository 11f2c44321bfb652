using RaftLog.Coordination.ConsumerGroups.Offsets;
using RaftLog.Coordination.ConsumerGroups.Records;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;

namespace RaftLog.Coordination.ConsumerGroups.Consumer;

/// <summary>
/// A group whose partitions the coordinator assigns (KIP-848). All of it but <see cref="SeenTopics"/> and <see cref="MatchedTopics"/> is durable and made by
/// <see cref="Replay"/>; timers are the coordinator's.
/// </summary>
/// <remarks>
/// Three epochs. The group's rises with every change of what is to be assigned or to whom. The target's is the group epoch it was made for. A
/// member's says how far it has got: it reaches the target's once it has given up what others shall have.
/// <list type="number">
/// <item>A partition has at most one owner: who is assigned it, or was and has not yet given it up.</item>
/// <item>The target's epoch is at most the group's.</item>
/// <item>A static name belongs to one member.</item>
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

    /// <summary>The group epoch the target was made for; 0 before the first.</summary>
    internal int TargetEpoch => _target?.Epoch ?? 0;

    /// <summary>The topics that <see cref="MetadataHash"/> has been compared with; soft.</summary>
    internal TopicView? SeenTopics { get; set; }

    /// <summary>The topics that each regular expression was last matched against; soft.</summary>
    internal Dictionary<string, TopicView> MatchedTopics { get; } = new(StringComparer.Ordinal);

    /// <summary>The members by id (ordinal).</summary>
    internal IReadOnlyCollection<ConsumerMember> Members => _members.Values;

    /// <summary>The regular expressions its members subscribe with, and what they stand for.</summary>
    internal IEnumerable<KeyValuePair<string, ResolvedPattern>> Patterns => _patterns;

    internal ConsumerGroupState State
    {
        get
        {
            if (_members.Count == 0) return ConsumerGroupState.Empty;
            if (Epoch > TargetEpoch) return ConsumerGroupState.Assigning;
            return _members.Values.All(member => member.IsReconciledTo(TargetEpoch)) ? ConsumerGroupState.Stable : ConsumerGroupState.Reconciling;
        }
    }

    internal override bool IsDeserted => _members.Count == 0;

    internal override bool IsRebalancing => State is ConsumerGroupState.Assigning or ConsumerGroupState.Reconciling;

    /// <summary>Whether it has members, all of them of the classic protocol.</summary>
    internal bool IsAllClassic => _members.Count > 0 && _members.Values.All(static member => member.IsClassic);

    internal ConsumerMember? Find(string memberId) => _members.GetValueOrDefault(memberId);

    internal ConsumerMember? FindStatic(string instanceId) =>
        _staticMembers.TryGetValue(instanceId, out var memberId) ? _members.GetValueOrDefault(memberId) : null;

    internal ResolvedPattern? FindPattern(string pattern) => _patterns.GetValueOrDefault(pattern);

    /// <summary>Whether nobody, or this member, has a partition.</summary>
    internal bool IsFreeFor(ConsumerMember member, TopicIdPartition partition) =>
        !_owners.TryGetValue(partition, out var owner) || owner == member.Id;

    /// <summary>The topics a member reads: those it names and those its expression stands for.</summary>
    internal IEnumerable<string> TopicsOf(ConsumerMember member) =>
        member.Metadata.Pattern is { } pattern && FindPattern(pattern) is { } resolved
            ? member.Metadata.Topics.Concat(resolved.Topics).Distinct(StringComparer.Ordinal)
            : member.Metadata.Topics;

    /// <summary>Takes in a record of this group.</summary>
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
                if (Find(target.MemberId) is { } untargeted) Put(untargeted with { Target = PartitionSet.Empty, HasTarget = false });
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
                throw new InvariantBrokenException($"A record of kind {record?.GetType().Name} is none of a consumer group.");
        }
    }

    internal override ErrorCode CheckOffsetCommit(in OffsetCommitter committer, IReadOnlyList<OffsetCommitRequest.Topic> topics)
    {
        // An administrator, while nobody reads.
        if (committer.GenerationOrEpoch < 0 && _members.Count == 0) return ErrorCode.None;

        // A producer that names no consumer (before KIP-447) is fenced by its transactional id alone.
        if (committer is { IsTransactional: true, GenerationOrEpoch: < 0, MemberId: "", InstanceId: null }) return ErrorCode.None;
        if (Find(committer.MemberId) is not { } member) return ErrorCode.UnknownMemberId;

        // Earlier versions call the epoch a generation, and their clients would not understand what becomes of it.
        if (!committer.IsTransactional && !member.IsClassic && committer.Version < EpochFromVersion) return ErrorCode.UnsupportedVersion;
        var error = CheckEpoch(member, committer.GenerationOrEpoch);
        return error != ErrorCode.None && HadThemAlready(member, committer.GenerationOrEpoch, topics) ? ErrorCode.None : error;
    }

    internal override ErrorCode CheckOffsetFetch(string? memberId, int memberEpoch)
    {
        if (string.IsNullOrEmpty(memberId) && memberEpoch < 0) return ErrorCode.None;
        return Find(memberId ?? "") is { } member ? CheckEpoch(member, memberEpoch) : ErrorCode.UnknownMemberId;
    }

    internal override ErrorCode CheckOffsetDelete() => ErrorCode.None;

    internal override ErrorCode CheckDelete() => _members.Count == 0 ? ErrorCode.None : ErrorCode.NonEmptyGroup;

    internal override bool IsSubscribedTo(string topic) => _members.Values.Any(member => TopicsOf(member).Contains(topic, StringComparer.Ordinal));

    /// <summary>When it lost its last member, or the coordinator began to lead it without any, in ms since 1970; soft, since Kafka's records do not say.</summary>
    internal long EmptySinceMs { get; set; }

    internal override long? ExpiresFrom(CommittedOffset committed) =>
        _members.Count == 0 ? Math.Max(committed.CommittedAtMs, EmptySinceMs) : committed.CommittedAtMs;

    internal override void AppendEnd(GroupDecision decision)
    {
        foreach (var member in _members.Values)
        {
            foreach (var record in EndOf(member)) decision.Append(record);
        }

        foreach (var pattern in _patterns.Keys) decision.Append(new ResolvedPatternRecord(Id, pattern, null));
        if (_target is not null) decision.Append(new TargetEpochRecord(Id, null));
        decision.Append(new ConsumerGroupRecord(Id, null));
    }

    /// <summary>The records that end a member, in Kafka's order.</summary>
    internal IEnumerable<GroupRecord> EndOf(ConsumerMember member)
    {
        if (member.HasCurrent) yield return new CurrentAssignmentRecord(Id, member.Id, null);
        if (member.HasTarget) yield return new TargetAssignmentRecord(Id, member.Id, null);
        if (member.HasMetadata) yield return new ConsumerMemberRecord(Id, member.Id, null);
    }

    internal override IEnumerable<GroupRecord> Stored()
    {
        if (_epoch is not null) yield return new ConsumerGroupRecord(Id, _epoch);
        if (_target is not null) yield return new TargetEpochRecord(Id, _target);
        foreach (var (pattern, resolved) in _patterns) yield return new ResolvedPatternRecord(Id, pattern, resolved);
        foreach (var member in _members.Values)
        {
            if (member.HasMetadata) yield return new ConsumerMemberRecord(Id, member.Id, member.Metadata);
            if (member.HasTarget) yield return new TargetAssignmentRecord(Id, member.Id, member.Target);
            if (member.HasCurrent) yield return new CurrentAssignmentRecord(Id, member.Id, member.Current);
        }
    }

    /// <summary>Nobody: every request of either protocol is answered when its records are committed.</summary>
    internal override IEnumerable<ITicket> TakeWaiting() => [];

    private static ErrorCode CheckEpoch(ConsumerMember member, int epoch)
    {
        if (epoch == member.Current.Epoch) return ErrorCode.None;
        return member.IsClassic ? ErrorCode.IllegalGeneration : ErrorCode.StaleMemberEpoch;
    }

    /// <summary>
    /// Whether all partitions were the member's at an earlier epoch of its own, and still are (KIP-1251): a commit that crosses the heartbeat
    /// that raises the epoch counts, since nobody else can have committed in between.
    /// </summary>
    private static bool HadThemAlready(ConsumerMember member, int epoch, IReadOnlyList<OffsetCommitRequest.Topic> topics) =>
        epoch < member.Current.Epoch
        && topics.All(topic => topic.Partitions.TrueForAll(
            row => member.Current.Since.Find(new TopicIdPartition(topic.TopicId, row.PartitionIndex)) <= epoch));

    /// <summary>The member a record is about. A compacted log may hold its other records later, or no longer.</summary>
    private ConsumerMember MemberOf(string memberId) => Find(memberId) ?? new ConsumerMember(memberId);

    private void ReplayMember(ConsumerMemberRecord record)
    {
        if (record.Stored is { } metadata)
        {
            var member = MemberOf(record.MemberId);
            if (member.Metadata.InstanceId is { } former && former != metadata.InstanceId) ForgetStatic(former, member.Id);
            if (metadata.InstanceId is { } instanceId) _staticMembers[instanceId] = member.Id;
            Put(member with { Metadata = metadata, HasMetadata = true });
        }
        else if (Find(record.MemberId) is { } gone)
        {
            if (gone.Metadata.InstanceId is { } instanceId) ForgetStatic(instanceId, gone.Id);
            Put(gone with { Metadata = ConsumerMember.NothingSaid, HasMetadata = false });
        }
    }

    private void ReplayCurrent(CurrentAssignmentRecord record)
    {
        if (record.Current is null && Find(record.MemberId) is null) return;
        var member = MemberOf(record.MemberId);
        Disown(member.Id, member.Current.Assigned);
        Disown(member.Id, member.Current.PendingRevocation);
        if (record.Current is not { } current)
        {
            Put(member with { Current = MemberAssignment.None, HasCurrent = false });
            return;
        }

        Own(member.Id, current.Assigned);
        Own(member.Id, current.PendingRevocation);
        Put(member with { Current = current, HasCurrent = true });
    }

    private void Put(ConsumerMember member)
    {
        if (member.IsStored) _members[member.Id] = member;
        else _members.Remove(member.Id);
    }

    private void ForgetStatic(string instanceId, string memberId)
    {
        // The one who took the name over keeps it.
        if (_staticMembers.GetValueOrDefault(instanceId) == memberId) _staticMembers.Remove(instanceId);
    }

    private void Own(string memberId, PartitionSet partitions)
    {
        foreach (var partition in partitions.Partitions) _owners[partition] = memberId;
    }

    private void Disown(string memberId, PartitionSet partitions)
    {
        foreach (var partition in partitions.Partitions)
        {
            if (_owners.GetValueOrDefault(partition) == memberId) _owners.Remove(partition);
        }
    }
}
