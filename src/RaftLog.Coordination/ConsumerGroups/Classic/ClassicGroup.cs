using System.Collections.Immutable;
using RaftLog.Coordination.ConsumerGroups.Offsets;
using RaftLog.Coordination.ConsumerGroups.Records;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;

namespace RaftLog.Coordination.ConsumerGroups.Classic;

/// <summary>
/// A classic group's persisted and in-memory state. A new coordinator rebuilds the in-memory state from the last
/// persisted record; members that joined after that record must rejoin.
/// </summary>
internal sealed class ClassicGroup(string id) : Group(id)
{
    private readonly OrderedDictionary<string, ClassicMember> _members = new(StringComparer.Ordinal);
    private readonly Dictionary<string, string> _staticMembers = new(StringComparer.Ordinal);
    private readonly Dictionary<string, int> _supportedProtocols = new(StringComparer.Ordinal);
    private StoredClassicGroup? _stored;
    private HashSet<string>? _subscribedTopics;

    public override GroupType Type => GroupType.Classic;

    public override string StateName => State.ToString();

    public override string ProtocolType => MemberType ?? "";

    public override int MembersCount => _members.Count;

    internal ClassicGroupState State { get; private set; }

    /// <summary>The previous state; Empty during a group's initial rebalance.</summary>
    internal ClassicGroupState PreviousState { get; private set; }

    /// <summary>The time of the last state change, in Unix ms; -1 if unknown.</summary>
    internal long SinceMs { get; private set; } = -1;

    internal int Generation { get; private set; }

    /// <summary>The members' protocol type; null if no member has ever joined.</summary>
    internal string? MemberType { get; private set; }

    /// <summary>The protocol of this generation.</summary>
    internal string? ProtocolName { get; private set; }

    internal string? LeaderId { get; private set; }

    /// <summary>The members, in join order.</summary>
    internal IReadOnlyList<ClassicMember> Members => _members.Values;

    /// <summary>
    /// Member ids that were issued but not yet used to join (KIP-394). A rebalance waits for these members.
    /// </summary>
    internal HashSet<string> PendingMembers { get; } = new(StringComparer.Ordinal);

    /// <summary>Members of this generation that have not sent SyncGroup.</summary>
    internal HashSet<string> PendingSync { get; } = new(StringComparer.Ordinal);

    /// <summary>
    /// The remaining time by which the initial rebalance delay may be extended while new members keep joining.
    /// </summary>
    internal int InitialDelayLeftMs { get; set; }

    /// <summary>True if a member has joined since the initial rebalance delay was last started or extended.</summary>
    internal bool NewMemberAdded { get; set; }

    /// <summary>The persisted group metadata; null if the group only has offsets.</summary>
    internal StoredClassicGroup? StoredGroup => _stored;

    internal override bool IsEmpty => State == ClassicGroupState.Empty && PendingMembers.Count == 0;

    internal override bool IsRebalancing =>
        State is ClassicGroupState.PreparingRebalance or ClassicGroupState.CompletingRebalance;

    internal bool IsConsumerGroup => MemberType == EmbeddedConsumerProtocol.ProtocolType;

    internal int MembersAwaitingJoin => _members.Values.Count(static member => member.AwaitingJoin is not null);

    internal bool HasAllMembersJoined =>
        PendingMembers.Count == 0 && _members.Values.All(static member => member.AwaitingJoin is not null);

    /// <summary>The largest rebalance timeout of any member.</summary>
    internal int RebalanceTimeoutMs =>
        _members.Count == 0 ? 0 : _members.Values.Max(static member => member.RebalanceTimeoutMs);

    /// <summary>Replays a record of this group without changing the in-memory state.</summary>
    internal void Replay(StoredClassicGroup stored) => _stored = stored;

    /// <summary>Rebuilds the in-memory state from the persisted record, when the coordinator becomes leader.</summary>
    internal void Restore()
    {
        if (_stored is not { } stored)
            return;
        MemberType = stored.ProtocolType.Length == 0 ? null : stored.ProtocolType;
        Generation = stored.Generation;
        ProtocolName = stored.ProtocolName;
        LeaderId = stored.LeaderId;
        SinceMs = stored.SinceMs;
        State = stored.Members.IsEmpty ? ClassicGroupState.Empty : ClassicGroupState.Stable;
        foreach (var member in stored.Members)
        {
            Put(
                new ClassicMember
                {
                    Id = member.MemberId,
                    InstanceId = member.InstanceId,
                    ClientId = member.ClientId,
                    ClientHost = member.ClientHost,
                    RebalanceTimeoutMs = member.RebalanceTimeoutMs,
                    SessionTimeoutMs = member.SessionTimeoutMs,
                    Protocols = [new MemberProtocol(stored.ProtocolName ?? "", member.Subscription)],
                    Assignment = member.Assignment,
                }
            );
        }

        _subscribedTopics = ReadSubscriptions();
    }

    internal ClassicMember? Find(string memberId) => _members.GetValueOrDefault(memberId);

    internal string? FindStatic(string instanceId) => _staticMembers.GetValueOrDefault(instanceId);

    internal bool IsLeader(string memberId) => LeaderId == memberId;

    internal ErrorCode CheckMember(string memberId, string? instanceId)
    {
        if (instanceId is not null)
        {
            if (FindStatic(instanceId) is not { } present)
                return ErrorCode.UnknownMemberId;
            if (present != memberId)
                return ErrorCode.FencedInstanceId;
        }

        return _members.ContainsKey(memberId) ? ErrorCode.None : ErrorCode.UnknownMemberId;
    }

    /// <summary>True if the protocol type and protocols are compatible with the current members.</summary>
    internal bool Supports(string memberType, ImmutableArray<MemberProtocol> protocols)
    {
        if (State == ClassicGroupState.Empty)
            return memberType.Length > 0 && !protocols.IsEmpty;
        return memberType == MemberType
            && protocols.Any(offered => _supportedProtocols.GetValueOrDefault(offered.Name) == _members.Count);
    }

    internal void Add(ClassicMember member, string memberType)
    {
        if (_members.Count == 0)
            MemberType = memberType;
        LeaderId ??= member.Id;
        PendingMembers.Remove(member.Id);
        Put(member);
    }

    internal void Update(
        ClassicMember member,
        ImmutableArray<MemberProtocol> protocols,
        int rebalanceTimeoutMs,
        int sessionTimeoutMs
    )
    {
        CountSupportedProtocols(member, -1);
        (member.Protocols, member.RebalanceTimeoutMs, member.SessionTimeoutMs) = (
            protocols,
            rebalanceTimeoutMs,
            sessionTimeoutMs
        );
        CountSupportedProtocols(member, +1);
    }

    internal ClassicMember? Remove(string memberId)
    {
        PendingMembers.Remove(memberId);
        PendingSync.Remove(memberId);
        if (!_members.Remove(memberId, out var member))
            return null;
        CountSupportedProtocols(member, -1);
        if (member.InstanceId is { } instanceId)
            _staticMembers.Remove(instanceId);
        if (IsLeader(memberId))
            LeaderId = _members.Count == 0 ? null : _members.GetAt(0).Key;
        return member;
    }

    /// <summary>
    /// Replaces a static member's old id with a new id, keeping its assignment and its role in the group.
    /// </summary>
    internal ClassicMember ReplaceStatic(ClassicMember old, string newId, string clientId, string clientHost)
    {
        var member = new ClassicMember
        {
            Id = newId,
            InstanceId = old.InstanceId,
            ClientId = clientId,
            ClientHost = clientHost,
            RebalanceTimeoutMs = old.RebalanceTimeoutMs,
            SessionTimeoutMs = old.SessionTimeoutMs,
            Protocols = old.Protocols,
            Assignment = old.Assignment,
        };
        var place = _members.IndexOf(old.Id);
        _members.RemoveAt(place);
        _members.Insert(place, newId, member);
        // InstanceId is not null: the replaced member is a static member.
        _staticMembers[old.InstanceId!] = newId;
        PendingSync.Remove(old.Id);
        if (IsLeader(old.Id))
            LeaderId = newId;
        return member;
    }

    /// <summary>True if two consumers subscribe to different topics. False if a subscription is malformed.</summary>
    internal bool HaveDifferentTopics(ClassicMember a, ClassicMember b) =>
        IsConsumerGroup
        && EmbeddedConsumerProtocol.TopicsOf([a.MetadataFor(ProtocolName)]) is { } topicsOfA
        && EmbeddedConsumerProtocol.TopicsOf([b.MetadataFor(ProtocolName)]) is { } topicsOfB
        && !topicsOfA.SetEquals(topicsOfB);

    /// <summary>
    /// Keeps the group leader if it has rejoined, or else elects the first member that has rejoined. Returns false if
    /// no member has rejoined.
    /// </summary>
    internal bool ElectLeader()
    {
        if (LeaderId is { } leader && _members.TryGetValue(leader, out var present) && present.AwaitingJoin is not null)
            return true;
        if (_members.Values.FirstOrDefault(static member => member.AwaitingJoin is not null) is not { } joined)
            return false;
        LeaderId = joined.Id;
        return true;
    }

    /// <summary>
    /// Selects the protocol with the most votes among those that all members support. The first member's preference
    /// breaks ties (KP-60).
    /// </summary>
    internal string SelectProtocol()
    {
        var votes = new OrderedDictionary<string, int>(StringComparer.Ordinal);
        foreach (var offered in _members.GetAt(0).Value.Protocols)
        {
            if (_supportedProtocols[offered.Name] == _members.Count)
                votes.TryAdd(offered.Name, 0);
        }

        foreach (var member in _members.Values)
            votes[member.Protocols.First(offered => votes.ContainsKey(offered.Name)).Name]++;
        return votes.MaxBy(static vote => vote.Value).Key;
    }

    internal void TransitionTo(ClassicGroupState state, long nowUnixMs) =>
        (PreviousState, State, SinceMs) = (State, state, nowUnixMs);

    /// <summary>Undoes <see cref="TransitionTo"/>.</summary>
    internal void RevertTransition(ClassicGroupState state, ClassicGroupState previous, long sinceMs) =>
        (State, PreviousState, SinceMs) = (state, previous, sinceMs);

    /// <summary>Starts the next generation with the current members.</summary>
    internal void BeginGeneration(long nowUnixMs)
    {
        Generation = Generation == int.MaxValue ? 1 : Generation + 1;
        PendingSync.Clear();
        ProtocolName = _members.Count == 0 ? null : SelectProtocol();
        _subscribedTopics = ReadSubscriptions();
        TransitionTo(_members.Count == 0 ? ClassicGroupState.Empty : ClassicGroupState.CompletingRebalance, nowUnixMs);
    }

    /// <summary>The group's record, with the assignments its members hold.</summary>
    internal ClassicGroupRecord ToRecord() =>
        new(
            Id,
            new StoredClassicGroup(
                ProtocolType,
                Generation,
                ProtocolName,
                _members.Count == 0 ? null : LeaderId,
                SinceMs,
                [
                    .. _members.Values.Select(member => new StoredClassicMember(
                        member.Id,
                        member.InstanceId,
                        member.ClientId,
                        member.ClientHost,
                        member.RebalanceTimeoutMs,
                        member.SessionTimeoutMs,
                        member.MetadataFor(ProtocolName),
                        member.Assignment
                    )),
                ]
            )
        );

    /// <summary>
    /// The stored generation with the current ids of its static members; null if no such id has changed. A new
    /// coordinator that knew only a former id would fence the running instance.
    /// </summary>
    internal ClassicGroupRecord? ToRecordWithStaticIds()
    {
        if (_stored is not { } stored || stored.Members.All(member => CurrentIdOf(member) == member.MemberId))
            return null;
        var leader = stored.Members.FirstOrDefault(member => member.MemberId == stored.LeaderId);
        return new ClassicGroupRecord(
            Id,
            stored with
            {
                LeaderId = leader is null ? stored.LeaderId : CurrentIdOf(leader),
                Members = [.. stored.Members.Select(member => member with { MemberId = CurrentIdOf(member) })],
            }
        );

        string CurrentIdOf(StoredClassicMember member) =>
            member.InstanceId is { } instanceId && FindStatic(instanceId) is { } current ? current : member.MemberId;
    }

    internal override ErrorCode CheckOffsetCommit(
        in OffsetCommitter committer,
        IReadOnlyList<OffsetCommitRequest.Topic> topics
    )
    {
        // A client with manually assigned partitions, or an admin client, may commit only while the group is empty.
        if (committer.GenerationOrEpoch < 0 && State == ClassicGroupState.Empty)
            return ErrorCode.None;
        if (committer.GenerationOrEpoch >= 0 || committer.MemberId.Length > 0 || committer.InstanceId is not null)
        {
            var member = CheckMember(committer.MemberId, committer.InstanceId);
            if (member != ErrorCode.None)
                return member;
            if (committer.GenerationOrEpoch != Generation)
                return ErrorCode.IllegalGeneration;
        }
        else if (!committer.IsTransactional && State != ClassicGroupState.Empty)
        {
            return ErrorCode.UnknownMemberId;
        }

        // The member has the new generation but no assignment yet, so it cannot have consumed anything in this
        // generation (KP-65).
        return !committer.IsTransactional && State == ClassicGroupState.CompletingRebalance
            ? ErrorCode.RebalanceInProgress
            : ErrorCode.None;
    }

    internal override ErrorCode CheckOffsetFetch(string? memberId, int memberEpoch) => ErrorCode.None;

    internal override ErrorCode CheckOffsetDelete() =>
        State != ClassicGroupState.Empty && !IsConsumerGroup ? ErrorCode.NonEmptyGroup : ErrorCode.None;

    internal override ErrorCode CheckDelete() =>
        State == ClassicGroupState.Empty ? ErrorCode.None : ErrorCode.NonEmptyGroup;

    /// <summary>
    /// If the consumers' subscriptions cannot be parsed, the group counts as subscribed to every topic.
    /// </summary>
    internal override bool IsSubscribedTo(string topic) => _subscribedTopics?.Contains(topic) ?? IsConsumerGroup;

    /// <summary>Like DescribeGroups, reports no assignment during a rebalance.</summary>
    internal override IEnumerable<TopicPartition> AssignedPartitions(TopicView topics) =>
        from member in Members
        where IsConsumerGroup && State == ClassicGroupState.Stable
        from topic in EmbeddedConsumerProtocol.ReadAssignment(member.Assignment)?.AssignedPartitions ?? []
        where topics.TryGet(topic.Topic, out _)
        from partition in topic.Partitions
        select new TopicPartition(topic.Topic, partition);

    internal override long? RetentionStartMs(CommittedOffset committed)
    {
        // KIP-211: for an empty group, the retention period starts when the last member left, or at a later commit. For
        // a group with members, it starts at the commit, and applies only to topics that no member subscribes to.
        if (State == ClassicGroupState.Empty)
            return Math.Max(committed.CommittedAtMs, SinceMs);
        return State == ClassicGroupState.Stable && _subscribedTopics is not null ? committed.CommittedAtMs : null;
    }

    internal override void AppendTombstones(GroupDecision decision) =>
        decision.Append(new ClassicGroupRecord(Id, null));

    internal override IEnumerable<GroupRecord> Stored()
    {
        if (_stored is not null)
            yield return new ClassicGroupRecord(Id, _stored);
    }

    internal override IEnumerable<IRequestHandle> DrainPendingRequests()
    {
        foreach (var member in _members.Values)
        {
            if (member.AwaitingJoin is { } join)
                yield return join;
            if (member.AwaitingSync is { } sync)
                yield return sync;
            (member.AwaitingJoin, member.AwaitingSync) = (null, null);
        }
    }

    private void Put(ClassicMember member)
    {
        _members.Add(member.Id, member);
        if (member.InstanceId is { } instanceId)
            _staticMembers[instanceId] = member.Id;
        CountSupportedProtocols(member, +1);
    }

    private void CountSupportedProtocols(ClassicMember member, int change)
    {
        // A protocol that a member lists twice counts once.
        foreach (var name in member.Protocols.Select(static offered => offered.Name).Distinct(StringComparer.Ordinal))
        {
            var count = _supportedProtocols.GetValueOrDefault(name) + change;
            if (count == 0)
                _supportedProtocols.Remove(name);
            else
                _supportedProtocols[name] = count;
        }
    }

    private HashSet<string>? ReadSubscriptions()
    {
        if (!IsConsumerGroup)
            return null;
        if (_members.Count == 0)
            return [];
        return ProtocolName is null
            ? null
            : EmbeddedConsumerProtocol.TopicsOf(_members.Values.Select(member => member.MetadataFor(ProtocolName)));
    }
}
