using RaftLog.Coordination.ConsumerGroups.Classic;
using RaftLog.Coordination.ConsumerGroups.Consumer;
using RaftLog.Coordination.ConsumerGroups.Offsets;
using RaftLog.Coordination.ConsumerGroups.Records;
using RaftLog.Primitives;
using RaftLog.Protocol.Messages;

namespace RaftLog.Coordination.ConsumerGroups;

/// <summary>
/// The coordinator of the groups of one partition of <c>__consumer_offsets</c> (ADR 0009): decides what requests and timers come to, and
/// replays what was decided. Pure: time and new ids arrive as arguments. Not thread-safe; its shell is the only caller.
/// </summary>
/// <remarks>
/// <para>
/// Durable is what records say: committed offsets, of each classic group the generation whose assignment was stored last, and everything about
/// consumer groups. Only <see cref="Replay"/> and its kin change it; the steps of one decision about a consumer group build on each other, so
/// that they do so as they are decided, and the shell's replay of the same records changes nothing. Soft is where a rebalance stands, who waits for an answer, and every timer; decisions change
/// it, and a failover loses it.
/// </para>
/// <para>
/// Life: replay the partition from its start to its end; <see cref="BeginLeading"/>; then decisions, each of whose records are appended and
/// replayed before the next one. When leadership ends, <see cref="TakeWaiting"/> and let go.
/// </para>
/// </remarks>
public sealed class GroupMachine
{
    private static readonly GroupTimer RetentionTimer = new("", GroupTimerKind.Retention);

    private readonly GroupContext _context;
    private readonly RebalanceRules _rebalances;
    private readonly JoinRules _joins;
    private readonly MemberRules _members;
    private readonly OffsetRules _offsets;
    private readonly GroupAdministration _administration;
    private readonly ConsumerGroupRules _consumers;
    private readonly Queue<string> _toExpire = new();

    /// <summary>A machine without any state.</summary>
    /// <param name="newId">Makes ids that nobody else has or will have.</param>
    /// <param name="observer">Told what happens.</param>
    public GroupMachine(Func<Guid> newId, IGroupObserver observer)
    {
        _context = new GroupContext(newId, observer);
        _rebalances = new RebalanceRules(_context);
        _joins = new JoinRules(_context, _rebalances);
        _members = new MemberRules(_context, _rebalances);
        _offsets = new OffsetRules(_context, _rebalances);
        _administration = new GroupAdministration(_context, _offsets, _rebalances);
        _consumers = new ConsumerGroupRules(_context, _rebalances, _joins);
    }

    /// <summary>The configs decisions follow; may change between any two.</summary>
    public CoordinatorSettings Settings
    {
        get => _context.Settings;
        set => _context.Settings = value;
    }

    /// <summary>
    /// The topics consumer groups share out, and by which offsets are told from those of a former topic of the name; may change between any two
    /// decisions, and is noticed by the next heartbeat.
    /// </summary>
    public TopicView Topics
    {
        get => _context.Topics;
        set => _context.Topics = value;
    }

    /// <summary>How many groups there are.</summary>
    public int GroupsCount => _context.Groups.Count;

    /// <summary>How many offsets are stored.</summary>
    public int OffsetsCount => _context.Offsets.Count;

    /// <summary>When to call <see cref="DecideNextTimer"/>, in ms of uptime; null for never. May be too early, never too late.</summary>
    public long? NextTimerMs => _toExpire.Count > 0 ? long.MinValue : _context.Timers.NextMs;

    /// <summary>True while any group is rebalancing. Does not visit groups that were stable at the last call.</summary>
    public bool HasRebalancingGroup()
    {
        foreach (var groupId in _context.Rebalancing)
        {
            if (_context.TryFind(groupId, out var group) && group.IsRebalancing) return true;
            _context.Rebalancing.Remove(groupId);
        }

        return false;
    }

    /// <summary>Takes in a record that was appended or read back.</summary>
    public void Replay(GroupRecord record)
    {
        switch (record)
        {
            case OffsetRecord offset:
                _context.Offsets.Replay(offset);
                if (offset.Committed is not null) ExistAtLeast(offset.GroupId);
                break;
            case ClassicGroupRecord { Stored: { } stored } group:
                ClassicOf(group.GroupId).Replay(stored);
                break;
            case ClassicGroupRecord group:
                // One that has become a consumer group is that.
                if (_context.FindClassic(group.GroupId) is not null) Forget(group.GroupId);
                break;
            case ConsumerGroupRecord or ConsumerMemberRecord or TargetEpochRecord or TargetAssignmentRecord or CurrentAssignmentRecord
                or ResolvedPatternRecord:
                ReplayConsumer(record);
                break;
            default:
                throw new InvariantBrokenException($"A record of kind {record?.GetType().Name} cannot be replayed.");
        }
    }

    /// <summary>Takes in a record of a transactional batch; it counts when <see cref="ReplayTransactionEnd"/> says so.</summary>
    public void ReplayInTransaction(GroupRecord record, long producerId)
    {
        // Transactions commit offsets and nothing else.
        if (record is not OffsetRecord offset) return;
        _context.Offsets.ReplayInTransaction(offset, producerId);
        ExistAtLeast(offset.GroupId);
    }

    /// <summary>Takes in the marker that ends a producer's transaction.</summary>
    public void ReplayTransactionEnd(long producerId, bool isCommitted) => _context.Offsets.ReplayTransactionEnd(producerId, isCommitted);

    /// <summary>Everything has been replayed: members get their session timeouts anew, and decisions may begin.</summary>
    public void BeginLeading(in Moment now)
    {
        foreach (var group in _context.Groups.Values.OfType<ClassicGroup>())
        {
            group.Restore();
            foreach (var member in group.Members) _rebalances.Touch(group, member, now);
            if (group.Members.Count > Settings.MembersMax) _rebalances.Prepare(group, GroupRebalanceReason.OverCapacity, now);
        }

        _consumers.BeginLeading(now);
        _context.Rebalancing.UnionWith(_context.Groups.Values.Where(static group => group.IsRebalancing).Select(static group => group.Id));
        _context.Timers.Set(RetentionTimer, now.UptimeMs + Settings.RetentionCheckMs);
    }

    /// <summary>ConsumerGroupHeartbeat (KIP-848), of topics that the client may describe.</summary>
    /// <param name="caller">Who asks.</param>
    /// <param name="request">What it asks.</param>
    /// <param name="lookup">Null at first. If the response is a <see cref="PatternLookup"/>, the host calls again with that lookup and its result.</param>
    /// <param name="now">The time.</param>
    public GroupDecision DecideConsumerHeartbeat(in GroupCaller caller, ConsumerGroupHeartbeatRequest request, PatternLookup? lookup, in Moment now)
    {
        var decision = _context.Decision.Begin();
        _consumers.Heartbeats.Decide(caller, request, lookup, now);
        return decision;
    }

    /// <summary>ConsumerGroupDescribe for one group; the answer is a <see cref="ConsumerGroupDescribeResponse.DescribedGroup"/>.</summary>
    public GroupDecision DecideConsumerDescribe(in GroupCaller caller, string groupId)
    {
        var decision = _context.Decision.Begin();
        _consumers.Descriptions.Decide(caller, groupId);
        return decision;
    }

    /// <summary>JoinGroup: the answer may come much later, when the other members have joined.</summary>
    /// <remarks>The request's metadata is kept: it must not be a slice of a buffer that is used again.</remarks>
    public GroupDecision DecideJoin(in GroupCaller caller, JoinGroupRequest request, in Moment now)
    {
        var decision = _context.Decision.Begin();
        if (_consumers.FindJoinable(request) is { } group) _consumers.ClassicMembers.DecideJoin(caller, group, request, now);
        else _joins.Decide(caller, request, now);
        return decision;
    }

    /// <summary>SyncGroup: followers are answered when the leader's assignment is stored.</summary>
    /// <remarks>The request's assignments are kept: they must not be slices of a buffer that is used again.</remarks>
    public GroupDecision DecideSync(in GroupCaller caller, SyncGroupRequest request, in Moment now)
    {
        var decision = _context.Decision.Begin();
        if (_context.FindConsumer(request.GroupId) is { } group) _consumers.ClassicMembers.DecideSync(caller, group, request, now);
        else _members.DecideSync(caller, request, now);
        return decision;
    }

    /// <summary>Heartbeat.</summary>
    public GroupDecision DecideHeartbeat(in GroupCaller caller, HeartbeatRequest request, in Moment now)
    {
        var decision = _context.Decision.Begin();
        if (_context.FindConsumer(request.GroupId) is { } group) _consumers.ClassicMembers.DecideHeartbeat(caller, group, request, now);
        else _members.DecideHeartbeat(caller, request, now);
        return decision;
    }

    /// <summary>LeaveGroup.</summary>
    public GroupDecision DecideLeave(in GroupCaller caller, LeaveGroupRequest request, in Moment now)
    {
        var decision = _context.Decision.Begin();
        if (_context.FindConsumer(request.GroupId) is { } group) _consumers.ClassicMembers.DecideLeave(caller, group, request, now);
        else _members.DecideLeave(caller, request, now);
        return decision;
    }

    /// <summary>OffsetCommit, of topics that are known to exist; they are named and have their ids, whatever the version.</summary>
    public GroupDecision DecideOffsetCommit(in GroupCaller caller, OffsetCommitRequest request, in Moment now)
    {
        var decision = _context.Decision.Begin();
        _offsets.DecideCommit(caller, request, isTransactional: false, now);
        return decision;
    }

    /// <summary>
    /// TxnOffsetCommit, asked and answered in the form of <see cref="DecideOffsetCommit"/>. Its records belong in a transactional batch, and are
    /// replayed with <see cref="ReplayInTransaction"/>.
    /// </summary>
    public GroupDecision DecideTransactionalCommit(in GroupCaller caller, OffsetCommitRequest request, in Moment now)
    {
        var decision = _context.Decision.Begin();
        _offsets.DecideCommit(caller, request, isTransactional: true, now);
        return decision;
    }

    /// <summary>OffsetFetch for one group; the answer is an <see cref="OffsetFetchResponse.Group"/>. Topics are named, whatever the version.</summary>
    public GroupDecision DecideOffsetFetch(in GroupCaller caller, OffsetFetchRequest.Group request, bool requireStable)
    {
        var decision = _context.Decision.Begin();
        _offsets.DecideFetch(caller, request, requireStable);
        return decision;
    }

    /// <summary>OffsetDelete, of topics that are known to exist.</summary>
    public GroupDecision DecideOffsetDelete(in GroupCaller caller, OffsetDeleteRequest request)
    {
        var decision = _context.Decision.Begin();
        _offsets.DecideDelete(caller, request);
        return decision;
    }

    /// <summary>DescribeGroups for one group; the answer is a <see cref="DescribeGroupsResponse.DescribedGroup"/>.</summary>
    public GroupDecision DecideDescribe(in GroupCaller caller, string groupId)
    {
        var decision = _context.Decision.Begin();
        _administration.DecideDescribe(caller, groupId);
        return decision;
    }

    /// <summary>ListGroups; the answer is a list of <see cref="ListGroupsResponse.ListedGroup"/>, unfiltered.</summary>
    public GroupDecision DecideList(in GroupCaller caller)
    {
        var decision = _context.Decision.Begin();
        _administration.DecideList(caller);
        return decision;
    }

    /// <summary>DeleteGroups for one group; the answer is a <see cref="DeleteGroupsResponse.DeletableGroupResult"/>.</summary>
    public GroupDecision DecideDelete(in GroupCaller caller, string groupId)
    {
        var decision = _context.Decision.Begin();
        _administration.DecideDelete(caller, groupId);
        return decision;
    }

    /// <summary>What metrics show; the answer is a list of <see cref="GroupSample"/>, of what may not be committed yet.</summary>
    public GroupDecision DecideSample(in GroupCaller caller) => DecideSample(caller, static _ => true, withOffsets: true);

    /// <summary>The same of the groups whose id is wanted. Their offsets are most of the work, and are empty unless asked for.</summary>
    public GroupDecision DecideSample(in GroupCaller caller, Func<string, bool> isWanted, bool withOffsets)
    {
        var decision = _context.Decision.Begin();
        _administration.DecideSample(caller, isWanted, withOffsets);
        return decision;
    }

    /// <summary>Topics were deleted by a committed record: so are their offsets.</summary>
    /// <param name="topics">Their names by their ids.</param>
    public GroupDecision DecideTopicsDeleted(IReadOnlyDictionary<Guid, string> topics)
    {
        var decision = _context.Decision.Begin();
        _offsets.DecideTopicsDeleted(topics);
        return decision;
    }

    /// <summary>Does what the next timer that is due asks for; an empty decision when none is, or it has nothing to do any more.</summary>
    public GroupDecision DecideNextTimer(in Moment now)
    {
        var decision = _context.Decision.Begin();
        if (_toExpire.TryDequeue(out var groupId))
        {
            if (now.IsDateTrusted && _context.TryFind(groupId, out var group)) _offsets.DecideExpiry(group, now);
        }
        else if (_context.Timers.TryTakeDue(now.UptimeMs, out var timer))
        {
            Fire(timer, now);
        }

        return decision;
    }

    /// <summary>Returns all requests that wait, because another broker leads now. The machine answers none of them any more.</summary>
    public IReadOnlyList<ITicket> TakeWaiting() => [.. _context.Groups.Values.SelectMany(static group => group.TakeWaiting())];

    /// <summary>The records that make the durable state again, without open transactions; for tests, which compare states by them.</summary>
    internal IEnumerable<GroupRecord> StoredRecords() => _context.Groups.Values.SelectMany(group => group.Stored()
        .Concat(_context.Offsets.Of(group.Id).Select(row => new OffsetRecord(group.Id, row.Topic, row.Partition, row.Stored.Committed))));

    /// <summary>A group, for tests.</summary>
    internal Group? Find(string groupId) => _context.Groups.GetValueOrDefault(groupId);

    private void Fire(in GroupTimer timer, in Moment now)
    {
        if (timer.Kind == GroupTimerKind.Retention)
        {
            // One group per decision, so that nobody waits for all of them.
            foreach (var id in _context.Groups.Keys) _toExpire.Enqueue(id);
            _context.Timers.Set(RetentionTimer, now.UptimeMs + Settings.RetentionCheckMs);
            return;
        }

        if (timer.Kind is GroupTimerKind.ConsumerSession or GroupTimerKind.ConsumerRevocation or GroupTimerKind.ConsumerRejoin or GroupTimerKind.ConsumerSync)
        {
            _consumers.Departures.TimedOut(timer.Kind, timer.GroupId, timer.MemberId, now);
            return;
        }

        if (_context.FindClassic(timer.GroupId) is not { } group) return;
        switch (timer.Kind)
        {
            case GroupTimerKind.ClassicSession:
                _rebalances.SessionTimedOut(group, timer.MemberId, now);
                break;
            case GroupTimerKind.ClassicJoin:
                _rebalances.JoinTimedOut(group, now);
                break;
            case GroupTimerKind.ClassicSync:
                _rebalances.SyncTimedOut(group, now);
                break;
            default:
                throw new InvariantBrokenException($"Unknown timer {timer.Kind}.");
        }
    }

    /// <summary>A group that only keeps offsets exists because it does.</summary>
    private void ExistAtLeast(string groupId)
    {
        if (!_context.Groups.ContainsKey(groupId)) _context.Groups.Add(groupId, new ClassicGroup(groupId));
    }

    private ClassicGroup ClassicOf(string groupId)
    {
        if (_context.FindClassic(groupId) is { } group) return group;
        group = new ClassicGroup(groupId);
        _context.Groups[groupId] = group;
        return group;
    }

    private void ReplayConsumer(GroupRecord record)
    {
        if (_context.FindConsumer(record.GroupId) is not { } group)
        {
            // A deletion without a group: it is classic by now, or compaction has taken its beginning.
            if (record.IsEnd) return;
            group = new ConsumerGroup(record.GroupId);
            _context.Groups[group.Id] = group;
        }

        group.Replay(record);
        if (record is ConsumerGroupRecord { Stored: null } && group.MembersCount == 0) Forget(group.Id);
    }

    private void Forget(string groupId)
    {
        _context.Groups.Remove(groupId);
        if (_context.Offsets.Has(groupId)) ExistAtLeast(groupId);
    }
}
