using RaftLog.Configs;
using RaftLog.Coordination.ConsumerGroups.Classic;
using RaftLog.Coordination.ConsumerGroups.Consumer;
using RaftLog.Coordination.ConsumerGroups.Records;
using RaftLog.Coordination.ConsumerGroups.Share;
using RaftLog.Primitives;
using RaftLog.Protocol.Messages;

namespace RaftLog.Coordination.ConsumerGroups;

/// <summary>
/// The group coordinator state machine for one <c>__consumer_offsets</c> partition (ADR 0009). Turns requests and
/// timers into records and responses, and replays records. Pure: time and new ids are passed in. Not thread-safe; its
/// host is the only caller.
/// </summary>
/// <remarks>
/// <para>
/// Durable state comes from records: committed offsets, each classic group's last stored generation, and all consumer
/// group state. Only <see cref="Replay"/> and the related methods change it. The exception is consumer group records:
/// the steps of one decision build on each other, so these records are applied as they are generated, and the host's
/// replay of them changes nothing. Rebalance progress, pending requests and timers exist only in memory. Decisions
/// change them directly, and they are lost in a failover.
/// </para>
/// <para>
/// Lifecycle: replay the whole partition, call <see cref="BeginLeading"/>, then make decisions. Append and replay each
/// decision's records before the next decision. When leadership ends, call <see cref="DrainPendingRequests"/> and
/// discard the instance.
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

    /// <summary>Creates an empty state machine.</summary>
    /// <param name="newId">Generates globally unique ids.</param>
    /// <param name="observer">Receives group events.</param>
    public GroupMachine(Func<Guid> newId, IGroupObserver observer)
    {
        _context = new GroupContext(newId, observer);
        _rebalances = new RebalanceRules(_context);
        _joins = new JoinRules(_context, _rebalances);
        _members = new MemberRules(_context, _rebalances);
        _offsets = new OffsetRules(_context, _rebalances);
        _administration = new GroupAdministration(_context, _offsets, _rebalances);
        _consumers = new ConsumerGroupRules(_context, _rebalances, _joins);
        Shares = new ShareGroups(_context);
    }

    /// <summary>The decisions for share groups.</summary>
    public ShareGroups Shares { get; }

    /// <summary>Returns a group's configs. May change between decisions.</summary>
    public Func<string, GroupSettings> SettingsOf
    {
        get => _context.SettingsOf;
        set => _context.SettingsOf = value;
    }

    /// <summary>The coordinator settings. May change between decisions.</summary>
    public CoordinatorSettings Settings
    {
        get => _context.Settings;
        set => _context.Settings = value;
    }

    /// <summary>
    /// The current topics, used for assignment and to detect offsets of a deleted topic with the same name. May change
    /// between decisions; the next heartbeat picks up the change.
    /// </summary>
    public TopicView Topics
    {
        get => _context.Topics;
        set
        {
            _context.Branches.TopicsChanging(value);
            _context.Topics = value;
        }
    }

    /// <summary>True after <see cref="DecideMetadataConfirmed"/>.</summary>
    public bool IsMetadataConfirmed => _context.ConfirmedTopics is not null;

    /// <summary>The number of groups.</summary>
    public int GroupsCount => _context.Groups.Count;

    /// <summary>The number of stored offsets.</summary>
    public int OffsetsCount => _context.Offsets.Count;

    /// <summary>
    /// The time at which to call <see cref="DecideNextTimer"/>, in ms of uptime; null if no call is needed. The time
    /// may be earlier than the next deadline, but never later.
    /// </summary>
    public long? NextTimerMs =>
        _toExpire.Count > 0 ? long.MinValue
        : HasDueMoves ? 0
        : _context.Timers.NextMs;

    /// <summary>
    /// True if <see cref="DecideNextTimer"/> moves offsets to new branches. Call it before the next request, because a
    /// member of a lost cluster would otherwise commit past its lost output.
    /// </summary>
    public bool HasDueMoves => _context.Branches.IsDue;

    /// <summary>True while any group is rebalancing. Does not visit groups that were stable at the last call.</summary>
    public bool HasRebalancingGroup()
    {
        foreach (var groupId in _context.Rebalancing)
        {
            if (_context.TryFind(groupId, out var group) && group.IsRebalancing)
                return true;
            _context.Rebalancing.Remove(groupId);
        }

        return false;
    }

    /// <summary>Replays a record that was just appended or was read from the log, with its timestamp.</summary>
    public void Replay(GroupRecord record, long timestampMs)
    {
        switch (record)
        {
            case OffsetRecord offset:
                _context.Offsets.Replay(offset);
                _context.Fence.Replay(offset);
                if (offset.Committed is not null)
                    EnsureGroupExists(offset.GroupId);
                break;
            case ClassicGroupRecord { Stored: { } stored } group:
                ClassicOf(group.GroupId).Replay(stored);
                break;
            case ClassicGroupRecord group:
                // Ignore the tombstone if the group has been upgraded to a consumer group.
                if (_context.Find<ClassicGroup>(group.GroupId) is not null)
                    RemoveGroup(group.GroupId);
                break;
            case ConsumerGroupRecord
            or ConsumerMemberRecord
            or TargetEpochRecord
            or TargetAssignmentRecord
            or CurrentAssignmentRecord
            or ResolvedPatternRecord:
                ReplayConsumer(record, timestampMs);
                break;
            case ShareRecord share:
                Shares.Replay(share, timestampMs);
                break;
            default:
                throw new InvariantBrokenException($"A record of kind {record?.GetType().Name} cannot be replayed.");
        }
    }

    /// <summary>
    /// Replays a record of a transactional batch. It takes effect when <see cref="ReplayTransactionEnd"/> commits the
    /// transaction.
    /// </summary>
    public void ReplayInTransaction(GroupRecord record, long producerId)
    {
        // Transactions commit offsets and nothing else.
        if (record is not OffsetRecord offset)
            return;
        _context.Offsets.ReplayInTransaction(offset, producerId);
        _context.Fence.Replay(offset);
        EnsureGroupExists(offset.GroupId);
    }

    /// <summary>Notes that the records which were replayed so far precede the log's unclean election.</summary>
    public void MarkElected() => _context.Offsets.MarkElected();

    /// <summary>Makes the next due move remove the members of all consumer groups.</summary>
    public void MarkMembersStale() => _context.Branches.CoordinatorElected();

    /// <summary>Replays the marker that ends a producer's transaction.</summary>
    public void ReplayTransactionEnd(long producerId, bool isCommitted)
    {
        _context.Offsets.ReplayTransactionEnd(producerId, isCommitted);
        _context.Branches.TransactionEnded();
    }

    /// <summary>
    /// Restarts the members' session timers. Call after the log has been replayed and before the first decision.
    /// </summary>
    public void BeginLeading(in DecisionTime now)
    {
        foreach (var group in _context.Groups.Values.OfType<ClassicGroup>())
        {
            group.Restore();
            foreach (var member in group.Members)
                _rebalances.RestartSessionTimer(group, member, now);
            if (group.Members.Count > Settings.MembersMax)
                _rebalances.Prepare(group, GroupRebalanceReason.OverCapacity, now);
            else if (group is { MembersCount: > 0, LeaderId: null })
                _rebalances.Prepare(group, GroupRebalanceReason.Downgraded, now);
        }

        _consumers.BeginLeading(now);
        Shares.Members.BeginLeading(now);
        _context.Rebalancing.UnionWith(
            _context.Groups.Values.Where(static group => group.IsRebalancing).Select(static group => group.Id)
        );
        _context.Timers.Set(RetentionTimer, now.UptimeMs + Settings.RetentionCheckMs);
    }

    /// <summary>
    /// Handles ConsumerGroupHeartbeat (KIP-848). The client must already be authorized to describe the topics.
    /// </summary>
    /// <param name="caller">The request context.</param>
    /// <param name="lookup">
    /// Null on the first call. If the response is a <see cref="PatternLookup"/>, the host calls again with that lookup
    /// and its result.
    /// </param>
    public GroupDecision DecideConsumerHeartbeat(
        in GroupCaller caller,
        ConsumerGroupHeartbeatRequest request,
        PatternLookup? lookup,
        in DecisionTime now
    )
    {
        var decision = _context.Decision.Begin();
        _consumers.Heartbeats.Decide(caller, request, lookup, now);
        return decision;
    }

    /// <summary>
    /// Handles ConsumerGroupDescribe for one group. The response is a
    /// <see cref="ConsumerGroupDescribeResponse.DescribedGroup"/>.
    /// </summary>
    public GroupDecision DecideConsumerDescribe(in GroupCaller caller, string groupId)
    {
        var decision = _context.Decision.Begin();
        _context.Fence.RecordRead(caller, groupId);
        _consumers.Descriptions.Decide(caller, groupId);
        return decision;
    }

    /// <summary>
    /// Handles JoinGroup. The response may come in a later decision, once the other members have joined.
    /// </summary>
    /// <remarks>The request's metadata is retained, so it must not reference a reused buffer.</remarks>
    public GroupDecision DecideJoin(in GroupCaller caller, JoinGroupRequest request, in DecisionTime now)
    {
        var decision = _context.Decision.Begin();
        if (_consumers.FindJoinable(request) is { } group)
            _consumers.ClassicMembers.DecideJoin(caller, group, request, now);
        else
            _joins.Decide(caller, request, now);
        return decision;
    }

    /// <summary>
    /// Handles SyncGroup. Followers get their responses once the group leader's assignment is stored.
    /// </summary>
    /// <remarks>The request's assignments are retained, so they must not reference a reused buffer.</remarks>
    public GroupDecision DecideSync(in GroupCaller caller, SyncGroupRequest request, in DecisionTime now)
    {
        var decision = _context.Decision.Begin();
        if (_context.Find<ConsumerGroup>(request.GroupId) is { } group)
            _consumers.ClassicMembers.DecideSync(caller, group, request, now);
        else
            _members.DecideSync(caller, request, now);
        return decision;
    }

    /// <summary>Handles Heartbeat.</summary>
    public GroupDecision DecideHeartbeat(in GroupCaller caller, HeartbeatRequest request, in DecisionTime now)
    {
        var decision = _context.Decision.Begin();
        if (_context.Find<ConsumerGroup>(request.GroupId) is { } group)
            _consumers.ClassicMembers.DecideHeartbeat(caller, group, request, now);
        else
            _members.DecideHeartbeat(caller, request, now);
        return decision;
    }

    /// <summary>Handles LeaveGroup.</summary>
    public GroupDecision DecideLeave(in GroupCaller caller, LeaveGroupRequest request, in DecisionTime now)
    {
        var decision = _context.Decision.Begin();
        if (_context.Find<ConsumerGroup>(request.GroupId) is { } group)
            _consumers.ClassicMembers.DecideLeave(caller, group, request, now);
        else
            _members.DecideLeave(caller, request, now);
        return decision;
    }

    /// <summary>
    /// Returns the partitions whose high watermarks must be passed to <see cref="RecordEnds"/> before a commit.
    /// </summary>
    public IReadOnlyList<TopicPartition> ListEndsNeeded(OffsetCommitRequest request) =>
        _context.Fence.ListAdvanced(request);

    /// <summary>Sets the high watermarks for a group's next commit. A missing one makes the client retry.</summary>
    public void RecordEnds(string groupId, IReadOnlyDictionary<TopicPartition, long> ends) =>
        _context.Fence.RecordEnds(groupId, ends);

    /// <summary>
    /// Handles OffsetCommit. The topics must exist and have both name and id set, regardless of the request version.
    /// </summary>
    public GroupDecision DecideOffsetCommit(in GroupCaller caller, OffsetCommitRequest request, in DecisionTime now)
    {
        var decision = _context.Decision.Begin();
        _offsets.DecideCommit(caller, request, isTransactional: false, now);
        return decision;
    }

    /// <summary>
    /// Handles TxnOffsetCommit, using the request and response types of <see cref="DecideOffsetCommit"/>. Append its
    /// records in a transactional batch, and replay them with <see cref="ReplayInTransaction"/>.
    /// </summary>
    public GroupDecision DecideTransactionalCommit(
        in GroupCaller caller,
        OffsetCommitRequest request,
        in DecisionTime now
    )
    {
        var decision = _context.Decision.Begin();
        _offsets.DecideCommit(caller, request, isTransactional: true, now);
        return decision;
    }

    /// <summary>
    /// Handles OffsetFetch for one group. The response is an <see cref="OffsetFetchResponse.Group"/>. Topic names must
    /// be set, regardless of the request version.
    /// </summary>
    public GroupDecision DecideOffsetFetch(in GroupCaller caller, OffsetFetchRequest.Group request, bool requireStable)
    {
        var decision = _context.Decision.Begin();
        _offsets.DecideFetch(caller, request, requireStable);
        return decision;
    }

    /// <summary>
    /// True if a mirror, a branch or an election has chosen the offset, and no consumer has advanced it since. Also
    /// true for an offset that was committed within a day of the topic's recovery.
    /// </summary>
    public bool HasRecoveredOffset(string groupId, TopicPartition partition) =>
        _offsets.IsRecovered(groupId, partition.Topic, partition.Partition);

    /// <summary>Lists the copied offsets. The response has each group's partitions.</summary>
    public GroupDecision DecideListMirroredOffsets(IRequestHandle handle)
    {
        var decision = _context.Decision.Begin();
        decision.Respond(handle, MirroredOffsets.List(_context));
        return decision;
    }

    /// <summary>Responds with a dictionary of the share groups without members, and the ids of their topics.</summary>
    public GroupDecision DecideListIdleShareGroups(IRequestHandle handle)
    {
        var decision = _context.Decision.Begin();
        var idle = _context.Groups.Values.OfType<ShareGroup>().Where(static group => group.MembersCount == 0);
        decision.Respond(
            handle,
            idle.ToDictionary(
                static group => group.Id,
                static group => group.Topics.Select(static topic => topic.TopicId).ToList()
            )
        );
        return decision;
    }

    /// <summary>Raises the copied offsets that are below their partitions' log start offsets.</summary>
    public GroupDecision DecideRaiseMirroredOffsets(IRequestHandle handle, IReadOnlyList<MirroredOffset> starts)
    {
        var decision = _context.Decision.Begin();
        MirroredOffsets.Raise(_context, starts);
        decision.Respond(handle, new MirroredOffsetsResult());
        return decision;
    }

    /// <summary>
    /// Copies offsets from a mirror's source. The response is a <see cref="MirroredOffsetsResult"/>.
    /// </summary>
    public GroupDecision DecideMirroredOffsets(
        IRequestHandle handle,
        string groupId,
        IReadOnlyList<MirroredOffset> offsets,
        in DecisionTime now
    )
    {
        var decision = _context.Decision.Begin();
        decision.Respond(handle, MirroredOffsets.Copy(_context, groupId, offsets, now.UnixMs));
        return decision;
    }

    /// <summary>Adds the missing offsets of copied groups in a forced promotion.</summary>
    public GroupDecision DecideFillMirroredOffsets(
        IRequestHandle handle,
        IReadOnlyList<MirroredOffset> starts,
        long nowMs
    )
    {
        var decision = _context.Decision.Begin();
        MirroredOffsets.Fill(_context, starts, nowMs);
        decision.Respond(handle, new MirroredOffsetsResult());
        return decision;
    }

    /// <summary>
    /// Deletes a consumer group that only a mirror has written, because its id is now a share group's.
    /// </summary>
    public GroupDecision DecideDeleteMirrored(IRequestHandle handle, string groupId)
    {
        var decision = _context.Decision.Begin();
        if (MirroredOffsets.IsOnlyCopied(_context, groupId))
            _administration.DecideDelete(new GroupCaller(handle, Version: 0, ClientId: "", ClientHost: ""), groupId);
        else
            decision.Respond(handle, new MirroredOffsetsResult());
        return decision;
    }

    /// <summary>Handles OffsetDelete. The topics must exist.</summary>
    public GroupDecision DecideOffsetDelete(in GroupCaller caller, OffsetDeleteRequest request)
    {
        var decision = _context.Decision.Begin();
        _offsets.DecideDelete(caller, request);
        return decision;
    }

    /// <summary>
    /// Handles DescribeGroups for one group. The response is a <see cref="DescribeGroupsResponse.DescribedGroup"/>.
    /// </summary>
    public GroupDecision DecideDescribe(in GroupCaller caller, string groupId)
    {
        var decision = _context.Decision.Begin();
        _context.Fence.RecordRead(caller, groupId);
        _administration.DecideDescribe(caller, groupId);
        return decision;
    }

    /// <summary>
    /// Handles ListGroups. The response is an unfiltered list of <see cref="ListGroupsResponse.ListedGroup"/>.
    /// </summary>
    public GroupDecision DecideList(in GroupCaller caller)
    {
        var decision = _context.Decision.Begin();
        _administration.DecideList(caller);
        return decision;
    }

    /// <summary>
    /// Handles DeleteGroups for one group. The response is a <see cref="DeleteGroupsResponse.DeletableGroupResult"/>.
    /// For a share group it is a <see cref="ShareGroupView"/>, and the caller must first delete the delivery state.
    /// </summary>
    public GroupDecision DecideDelete(in GroupCaller caller, string groupId)
    {
        var decision = _context.Decision.Begin();
        if (_context.Find<ShareGroup>(groupId) is null)
            _administration.DecideDelete(caller, groupId);
        else
            decision.Respond(caller.Handle, Shares.ViewOf(groupId, requiresEmpty: true));
        return decision;
    }

    /// <summary>
    /// Samples all groups for metrics. The response is a list of <see cref="GroupSample"/>, and may include uncommitted
    /// state.
    /// </summary>
    public GroupDecision DecideSample(in GroupCaller caller) =>
        DecideSample(caller, static _ => true, withOffsets: true);

    /// <summary>
    /// Samples the groups whose id passes the filter. Offsets are the expensive part, and are included only on request.
    /// </summary>
    public GroupDecision DecideSample(in GroupCaller caller, Func<string, bool> isWanted, bool withOffsets)
    {
        var decision = _context.Decision.Begin();
        _administration.DecideSample(caller, isWanted, withOffsets);
        return decision;
    }

    /// <summary>
    /// Deletes the offsets of topics that <see cref="Topics"/> lacks. Call once that view has every change that was
    /// committed before the records were loaded, and again after each later change.
    /// </summary>
    public GroupDecision DecideMetadataConfirmed()
    {
        var decision = _context.Decision.Begin();
        var before = _context.ConfirmedTopics;
        _context.ConfirmedTopics ??= Topics;
        _context.Branches.IsDue |= before is null && OffsetsCount > 0;
        if (GroupsCount > 0 && (before is null || !Topics.HasAllTopicsOf(before) || Topics.HasBranchedSince(before)))
        {
            _offsets.DeleteOffsetsOfDeletedTopics(before);
            foreach (var group in _context.Groups.Values.OfType<ShareGroup>())
                Shares.FollowTopics(group, nowMs: null);
        }

        _context.ConfirmedTopics = Topics;
        return decision;
    }

    /// <summary>Fires the next due timer. The decision is empty if no timer is due or the timer is obsolete.</summary>
    public GroupDecision DecideNextTimer(in DecisionTime now)
    {
        var decision = _context.Decision.Begin();
        if (HasDueMoves)
        {
            var time = now;
            _context.Branches.DecideMoves(group => RemoveMembers(group, time), now.UnixMs);
        }
        else if (_toExpire.TryDequeue(out var groupId))
        {
            // Share groups expire through ShareGroups.DecideExpired, which does not orphan their delivery state.
            if (_context.Find<ShareGroup>(groupId) is { } shareGroup)
                Shares.FollowTopics(shareGroup, now.UptimeMs);
            else if (now.IsDateTrusted && _context.TryFind(groupId, out var group))
                _offsets.DecideExpiry(group, now);
        }
        else if (_context.Timers.TryTakeDue(now.UptimeMs, out var timer))
        {
            Fire(timer, now);
        }

        return decision;
    }

    /// <summary>
    /// Removes and returns all pending requests when leadership is lost. The caller must complete them.
    /// </summary>
    public IReadOnlyList<IRequestHandle> DrainPendingRequests() =>
        [.. _context.Groups.Values.SelectMany(static group => group.DrainPendingRequests())];

    /// <summary>
    /// The records that recreate the durable state, without open transactions. Tests use them to compare states.
    /// </summary>
    internal IEnumerable<GroupRecord> StoredRecords() =>
        _context.Groups.Values.SelectMany(group =>
            group
                .Stored()
                .Concat(
                    _context
                        .Offsets.Of(group.Id)
                        .Select(row => new OffsetRecord(group.Id, row.Topic, row.Partition, row.Stored.Committed))
                )
        );

    /// <summary>A group, for tests.</summary>
    internal Group? Find(string groupId) => _context.Groups.GetValueOrDefault(groupId);

    private void Fire(in GroupTimer timer, in DecisionTime now)
    {
        if (timer.Kind == GroupTimerKind.Retention)
        {
            _context.DeletedTopics.Prune(now.UptimeMs);

            // Expire one group per decision, so that requests are not blocked by a full scan.
            foreach (var id in _context.Groups.Keys)
                _toExpire.Enqueue(id);
            _context.Timers.Set(RetentionTimer, now.UptimeMs + Settings.RetentionCheckMs);
            return;
        }

        if (
            timer.Kind
            is GroupTimerKind.ConsumerSession
                or GroupTimerKind.ConsumerRevocation
                or GroupTimerKind.ConsumerRejoin
                or GroupTimerKind.ConsumerSync
        )
        {
            _consumers.Departures.TimedOut(timer.Kind, timer.GroupId, timer.MemberId, now);
            return;
        }

        if (timer.Kind == GroupTimerKind.ShareSession)
        {
            Shares.Members.SessionTimedOut(timer.GroupId, timer.MemberId);
            return;
        }

        if (_context.Find<ClassicGroup>(timer.GroupId) is not { } group)
            return;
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

    private void RemoveMembers(Group group, in DecisionTime now)
    {
        const GroupRebalanceReason Reason = GroupRebalanceReason.PartitionBranched;
        if (group is ConsumerGroup consumers)
            _consumers.Departures.Remove(consumers, [.. consumers.Members], Reason, now);
        else if (group is ClassicGroup { MembersCount: > 0 } classic)
            _rebalances.RemoveAllMembers(classic, Reason, now);
    }

    /// <summary>Creates an empty classic group if none exists, so that every offset belongs to a group.</summary>
    private void EnsureGroupExists(string groupId)
    {
        if (!_context.Groups.ContainsKey(groupId))
            _context.Groups.Add(groupId, new ClassicGroup(groupId));
    }

    private ClassicGroup ClassicOf(string groupId)
    {
        if (_context.Find<ClassicGroup>(groupId) is { } group)
            return group;
        group = new ClassicGroup(groupId);
        _context.Groups[groupId] = group;
        return group;
    }

    private void ReplayConsumer(GroupRecord record, long timestampMs)
    {
        if (_context.Find<ConsumerGroup>(record.GroupId) is not { } group)
        {
            // A tombstone may refer to a consumer group that does not exist: either the group was downgraded, or
            // compaction removed the group's earlier records.
            if (record.IsTombstone)
                return;
            group = new ConsumerGroup(record.GroupId);
            _context.Groups[group.Id] = group;
        }

        group.Replay(record);
        group.ChangedAtMs = timestampMs;
        if (record is ConsumerGroupRecord { Stored: null } && group.MembersCount == 0)
            RemoveGroup(group.Id);
    }

    private void RemoveGroup(string groupId)
    {
        _context.Groups.Remove(groupId);
        if (_context.Offsets.Has(groupId))
            EnsureGroupExists(groupId);
    }
}
