using RaftLog.Client.Metadata;

namespace RaftLog.Client.Consuming.Classic;

/// <summary>
/// A group member that uses the classic protocol, for clusters without KIP-848. In each rebalance all members send
/// JoinGroup, the leader computes the assignment, and all receive it through SyncGroup.
/// </summary>
/// <remarks>
/// <code>
/// joining -- all have joined --> syncing -- the leader has assigned --> stable -- rebalance --> releasing -- revoked --> joining
/// </code>
/// The member revokes all partitions before rejoining (eager), unless it offers only the cooperative assignor. A
/// cooperative member keeps its partitions, and rejoins a second time if it had to revoke some.
/// </remarks>
internal sealed class ClassicProtocolMember(GroupSettings settings, Func<ClusterView> view) : IGroupMember
{
    private readonly bool _isCooperative = settings.Assignors is [StickyAssignor.Name];
    private readonly OwnershipTracker _ownership = new();
    private IReadOnlyList<string> _topics = settings.Topics;
    private bool _hasNewTopics;
    private List<GroupSubscription> _members = [];
    private Dictionary<string, int> _partitionCounts = [];
    private List<string> _missing = [];
    private HashSet<GroupPartition> _claimed = [];
    private string _memberId = "";
    private int _generation = -1;
    private string? _assignor;
    private Phase _phase;
    private bool _isLeader;
    private bool _assigns;
    private bool _isLeaving;
    private bool _isLeavingPermanently;

    private enum Phase
    {
        Joining,
        Syncing,
        Stable,
        Releasing,
    }

    public TargetAssignment Target { get; private set; } = TargetAssignment.Empty();

    public CommitIdentity? Identity => _generation >= 0 ? new CommitIdentity(_memberId, _generation) : null;

    public TimeSpan Interval { get; } = settings.SessionTimeout / 15;

    public IReadOnlyCollection<string> MissingTopics => _missing;

    public bool HasLeft { get; private set; }

    /// <summary>True while the member rejoins the group without owning any partitions.</summary>
    internal bool IsJoiningWithoutPartitions =>
        _phase is Phase.Joining or Phase.Syncing && _ownership.With(Target).Count == 0;

    /// <summary>True if the member's next request is JoinGroup.</summary>
    internal bool IsAboutToJoin => _phase == Phase.Joining && !_isLeaving && !Target.IsLost;

    public void Subscribe(IReadOnlyList<string> topics) => (_topics, _hasNewTopics) = (topics, true);

    public IWireMessage? NextRequest(bool isDue)
    {
        if (HasLeft)
            return null;
        if (_isLeaving)
        {
            // A static member does not leave on shutdown, so it keeps its assignment until its session expires.
            if (_memberId.Length > 0 && (settings.InstanceId is null || !_isLeavingPermanently))
                return new LeaveGroupRequest
                {
                    GroupId = settings.GroupId,
                    Members = [new() { MemberId = _memberId, GroupInstanceId = settings.InstanceId }],
                };
            CompleteLeave();
            return null;
        }

        if (Target.IsLost)
            return null;
        if (
            _phase == Phase.Stable
            && (_hasNewTopics || (_isLeader && PartitionCounts().Any(s => _partitionCounts[s.Key] != s.Value)))
        )
            Rebalance();
        return _phase switch
        {
            Phase.Joining => Join(),
            Phase.Syncing => Sync(),
            _ => isDue ? CreateHeartbeat() : null,
        };
    }

    public Problem? Receive(IWireMessage message)
    {
        if (_isLeaving && message is LeaveGroupResponse)
        {
            CompleteLeave();
            return null;
        }

        return message switch
        {
            JoinGroupResponse joined => HandleJoinResponse(joined),
            SyncGroupResponse synced => HandleSyncResponse(synced),
            HeartbeatResponse heartbeat => HandleError(heartbeat.ErrorCode),
            _ => null,
        };
    }

    public void OnRequestFailed()
    {
        // Nothing to do: a retried JoinGroup or SyncGroup gets the same response, or an error that triggers a rejoin.
    }

    public void Expire() => ResetMembership();

    public TargetAssignment BeginReconciliation()
    {
        _ownership.BeginReconciliation(Target);
        return Target;
    }

    public void ReportOwned(TargetAssignment reconciled, IReadOnlyCollection<GroupPartition> ownedPartitions)
    {
        if (Target.IsLost)
        {
            if (!ReferenceEquals(reconciled, Target))
                return;
            Target = TargetAssignment.Empty();
        }

        _ownership.Owned = ownedPartitions;
        if (_phase == Phase.Releasing && ReferenceEquals(reconciled, Target) && ownedPartitions.Count == 0)
            _phase = Phase.Joining;
        RejoinIfReleased();
    }

    public void Leave(bool isPermanent)
    {
        _isLeaving = true;
        _isLeavingPermanently |= isPermanent;
    }

    private JoinGroupRequest Join()
    {
        _hasNewTopics = false;
        _claimed = _ownership.With(Target);
        var subscription = GroupSubscription.Encode(_topics, _claimed, _generation);
        return new JoinGroupRequest
        {
            GroupId = settings.GroupId,
            MemberId = _memberId,
            GroupInstanceId = settings.InstanceId,
            ProtocolType = "consumer",
            SessionTimeoutMs = (int)settings.SessionTimeout.TotalMilliseconds,
            RebalanceTimeoutMs = (int)settings.RebalanceTimeout.TotalMilliseconds,
            Protocols =
            [
                .. settings.Assignors.Select(a => new JoinGroupRequest.Protocol { Name = a, Metadata = subscription }),
            ],
        };
    }

    private SyncGroupRequest Sync()
    {
        var request = new SyncGroupRequest
        {
            GroupId = settings.GroupId,
            MemberId = _memberId,
            GenerationId = _generation,
            GroupInstanceId = settings.InstanceId,
            ProtocolType = "consumer",
            ProtocolName = _assignor,
        };
        if (!_isLeader)
            return request;
        _partitionCounts = PartitionCounts();
        _missing = [.. _partitionCounts.Where(static s => s.Value == 0).Select(static s => s.Key)];
        if (!_assigns)
            return request;
        var assignment =
            _assignor == StickyAssignor.Name
                ? StickyAssignor.Assign(_members, SizeOf)
                : RangeAssignor.Assign(_members, SizeOf);
        foreach (var (member, partitions) in assignment)
            request.Assignments.Add(
                new SyncGroupRequest.AssignmentRow
                {
                    MemberId = member,
                    Assignment = GroupAssignment.Encode(partitions),
                }
            );
        return request;

        int SizeOf(string topic) => _partitionCounts[topic];
    }

    private HeartbeatRequest CreateHeartbeat() =>
        new()
        {
            GroupId = settings.GroupId,
            MemberId = _memberId,
            GenerationId = _generation,
            GroupInstanceId = settings.InstanceId,
        };

    private Problem? HandleJoinResponse(JoinGroupResponse joined)
    {
        switch (joined.ErrorCode)
        {
            case ErrorCode.MemberIdRequired:
                _memberId = joined.MemberId;
                return null;
            case ErrorCode.None:
                (_memberId, _generation, _assignor) = (joined.MemberId, joined.GenerationId, joined.ProtocolName);
                _isLeader = joined.Leader == joined.MemberId;

                // A returning static leader skips the assignment and only monitors topic metadata (KIP-814).
                _assigns = _isLeader && !joined.SkipAssignment;
                _members = [.. joined.Members.Select(GroupSubscription.Decode)];
                _missing =
                [
                    .. _members
                        .SelectMany(static m => m.Topics)
                        .Distinct(StringComparer.Ordinal)
                        .Where(t => !view().Topics.ContainsKey(t)),
                ];
                _phase = Phase.Syncing;
                return null;
            default:
                return HandleError(joined.ErrorCode);
        }
    }

    private Problem? HandleSyncResponse(SyncGroupResponse synced)
    {
        if (synced.ErrorCode != ErrorCode.None)
            return HandleError(synced.ErrorCode);
        _phase = Phase.Stable;
        var partitions = GroupAssignment.Decode(synced.Assignment);
        if (!partitions.SetEquals(Target.Partitions))
            Target = new TargetAssignment(partitions);
        RejoinIfReleased();

        // A restarted static member gets its old assignment, even if its pattern now matches other topics. If it is the
        // group's only member, it must detect the changed topics itself.
        if (settings is { Pattern: not null, InstanceId: not null } && !_assigns && _members.Count == 1)
            _hasNewTopics |= !partitions
                .Select(static p => p.Topic)
                .ToHashSet()
                .SetEquals(_partitionCounts.Where(static s => s.Value > 0).Select(static s => s.Key));
        return null;
    }

    private Problem? HandleError(ErrorCode code)
    {
        switch (code)
        {
            case ErrorCode.None:
                return null;
            case ErrorCode.RebalanceInProgress:
                Rebalance();
                return null;
            case ErrorCode.UnknownMemberId or ErrorCode.IllegalGeneration:
                var isUnknownMember = code == ErrorCode.UnknownMemberId;
                ResetMembership();
                if (isUnknownMember)
                    _memberId = "";
                return null;
            case ErrorCode.FencedInstanceId:
                // Another consumer has taken over this instance id and its partitions.
                ResetMembership();
                _memberId = "";
                return new Problem(code);
            default:
                return new Problem(code);
        }
    }

    private void Rebalance()
    {
        if (_phase == Phase.Releasing)
            return;
        if (_isCooperative || _ownership.With(Target).Count == 0)
        {
            _phase = Phase.Joining;
            return;
        }

        _phase = Phase.Releasing;
        Target = TargetAssignment.Empty();
    }

    /// <summary>
    /// Rejoins the group after the member releases a partition that it reported as owned in JoinGroup. The cooperative
    /// assignor withheld that partition from the other members, so another rebalance must assign it.
    /// </summary>
    private void RejoinIfReleased()
    {
        if (_phase == Phase.Stable && _isCooperative && !_claimed.IsSubsetOf(_ownership.With(Target)))
            _phase = Phase.Joining;
    }

    private void CompleteLeave()
    {
        _isLeaving = false;
        HasLeft = _isLeavingPermanently;
        _memberId = "";
        ResetMembership();
    }

    private void ResetMembership()
    {
        (_phase, _generation, _isLeader, _members, _missing) = (Phase.Joining, -1, false, [], []);
        _ownership.Clear();
        Target = TargetAssignment.Lost();
    }

    /// <summary>
    /// Returns the partition count of each subscribed topic. The leader triggers a rebalance when a count changes.
    /// </summary>
    private Dictionary<string, int> PartitionCounts()
    {
        var topics = view().Topics;
        return _members
            .SelectMany(static m => m.Topics)
            .Distinct(StringComparer.Ordinal)
            .ToDictionary(static t => t, t => topics.TryGetValue(t, out var known) ? known.Partitions.Length : 0);
    }
}
