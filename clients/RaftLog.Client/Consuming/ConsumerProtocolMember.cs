using RaftLog.Client.Metadata;

namespace RaftLog.Client.Consuming;

/// <summary>
/// A group member that uses the consumer protocol (KIP-848). The coordinator computes the assignment, and gives a
/// partition to a new owner only after the old owner reports releasing it.
/// </summary>
/// <remarks>
/// <code>
/// joining -- response with an epoch --> member -- fenced, unknown, or left temporarily --> lost -- partitions released --> joining
/// </code>
/// </remarks>
internal sealed class ConsumerProtocolMember(GroupSettings settings, string memberId, Func<ClusterView> view)
    : IGroupMember
{
    private const int JoinEpoch = 0;
    private const int LeaveEpoch = -1;

    /// <summary>The leave epoch of a static member, which keeps its assignment until its session expires.</summary>
    private const int StaticLeaveEpoch = -2;

    private static readonly TimeSpan MissingInterval = TimeSpan.FromMilliseconds(500);

    private TimeSpan _interval = TimeSpan.FromSeconds(5);
    private readonly OwnershipTracker _ownership = new();
    private IReadOnlyList<string> _topics = settings.Topics;
    private IReadOnlyList<string> _missing = settings.Topics;
    private int _epoch = JoinEpoch;

    /// <summary>
    /// The owned partitions last reported successfully. The next field holds those of the in-flight heartbeat.
    /// </summary>
    private HashSet<GroupPartition> _acknowledgedOwned = [];
    private HashSet<GroupPartition> _sentOwned = [];

    /// <summary>
    /// True if either side may have missed a message. The next heartbeat then sends all fields, which yields a full
    /// response.
    /// </summary>
    private bool _sendsAllFields = true;
    private bool _mayBeMember;
    private bool _isLeaving;
    private bool _isLeavingPermanently;

    /// <summary>
    /// True if the last request was the leave request. A response that arrives while leaving may belong to an earlier
    /// heartbeat.
    /// </summary>
    private bool _isLeaveInFlight;

    public TargetAssignment Target { get; private set; } = TargetAssignment.Empty();

    public CommitIdentity? Identity => _epoch > JoinEpoch ? new CommitIdentity(memberId, _epoch) : null;

    public TimeSpan Interval => _missing.Count == 0 || _interval < MissingInterval ? _interval : MissingInterval;

    public IReadOnlyCollection<string> MissingTopics => _missing;

    public bool HasLeft { get; private set; }

    public void Subscribe(IReadOnlyList<string> topics) => (_topics, _sendsAllFields) = (topics, true);

    public IWireMessage? NextRequest(bool isDue)
    {
        if (HasLeft)
            return null;
        if (_isLeaving)
        {
            _isLeaveInFlight = _mayBeMember;
            if (_mayBeMember)
                return Request(
                    settings.InstanceId is not null && _isLeavingPermanently ? StaticLeaveEpoch : LeaveEpoch
                );
            CompleteLeave();
            return null;
        }

        // After losing its partitions, the member rejoins only once the consumer has stopped reading them.
        if (Target.IsLost)
            return null;
        _sentOwned = _ownership.With(Target);
        var hasChanged = !_sentOwned.SetEquals(_acknowledgedOwned);
        var isUrgent = _epoch == JoinEpoch || hasChanged || (_sendsAllFields && _missing.Count == 0);
        if (!isDue && !isUrgent)
            return null;

        var request = Request(_epoch);
        _mayBeMember = true;
        if (_sendsAllFields)
        {
            request.RebalanceTimeoutMs = (int)settings.RebalanceTimeout.TotalMilliseconds;
            request.SubscribedTopicNames = [.. _topics];
        }

        if (_sendsAllFields || hasChanged)
            request.TopicPartitions = Rows(_sentOwned);
        return request;
    }

    public Problem? Receive(IWireMessage message)
    {
        var response = (ConsumerGroupHeartbeatResponse)message;
        if (_isLeaveInFlight)
        {
            // The member has left, even if the response is an error.
            CompleteLeave();
            return null;
        }

        if (
            response.ErrorCode is ErrorCode.FencedMemberEpoch or ErrorCode.UnknownMemberId
            || (response.ErrorCode == ErrorCode.GroupIdNotFound && _epoch != JoinEpoch)
        )
        {
            ResetMembership();
            return null;
        }

        if (response.ErrorCode != ErrorCode.None)
        {
            // Another consumer has taken over this instance id and its partitions.
            if (response.ErrorCode == ErrorCode.FencedInstanceId)
                ResetMembership();
            _sendsAllFields = true;
            return new Problem(response.ErrorCode, null, response.ErrorMessage);
        }

        _epoch = response.MemberEpoch;
        _acknowledgedOwned = _sentOwned;
        _sendsAllFields = false;
        if (response.HeartbeatIntervalMs > 0)
            _interval = TimeSpan.FromMilliseconds(response.HeartbeatIntervalMs);
        if (response.Assignment is { } assignment)
            ApplyAssignment(assignment);
        return null;
    }

    public void OnRequestFailed() => _sendsAllFields = true;

    public void Expire()
    {
        ResetMembership();
        _mayBeMember = true;
    }

    public TargetAssignment BeginReconciliation()
    {
        _ownership.BeginReconciliation(Target);
        return Target;
    }

    public void ReportOwned(TargetAssignment reconciled, IReadOnlyCollection<GroupPartition> ownedPartitions)
    {
        if (Target.IsLost)
        {
            // Ignore reports for an earlier target, whose partitions are lost.
            if (!ReferenceEquals(reconciled, Target))
                return;
            Target = TargetAssignment.Empty();
        }

        _ownership.Owned = ownedPartitions;
    }

    public void Leave(bool isPermanent)
    {
        _isLeaving = true;
        _isLeavingPermanently |= isPermanent;
    }

    private ConsumerGroupHeartbeatRequest Request(int epoch) =>
        new()
        {
            GroupId = settings.GroupId,
            MemberId = memberId,
            InstanceId = settings.InstanceId,
            MemberEpoch = epoch,
        };

    private void CompleteLeave()
    {
        (_isLeaving, _isLeaveInFlight) = (false, false);
        HasLeft = _isLeavingPermanently;
        ResetMembership();
    }

    private void ResetMembership()
    {
        (_epoch, _sendsAllFields, _mayBeMember, _acknowledgedOwned, _missing) = (JoinEpoch, true, false, [], []);
        _ownership.Clear();
        Target = TargetAssignment.Lost();
    }

    private void ApplyAssignment(ConsumerGroupHeartbeatResponse.AssignmentRow assignment)
    {
        var topics = new Dictionary<Guid, string>();
        foreach (var topic in view().Topics.Values)
            topics[topic.Id] = topic.Name;
        var partitions = new HashSet<GroupPartition>();
        _missing = [];
        foreach (var row in assignment.TopicPartitions)
        {
            if (topics.TryGetValue(row.TopicId, out var name))
                partitions.UnionWith(row.Partitions.Select(p => new GroupPartition(row.TopicId, name, p)));
            else
                _missing = _topics;
        }

        // Keep requesting the full assignment until the metadata resolves every topic id.
        _sendsAllFields = _missing.Count > 0;
        if (!partitions.SetEquals(Target.Partitions))
            Target = new TargetAssignment(partitions);
    }

    private static List<ConsumerGroupHeartbeatRequest.TopicPartitionsRow> Rows(
        IEnumerable<GroupPartition> partitions
    ) =>
        [
            .. partitions
                .GroupBy(static p => p.TopicId, static p => p.Partition)
                .Select(static t => new ConsumerGroupHeartbeatRequest.TopicPartitionsRow
                {
                    TopicId = t.Key,
                    Partitions = [.. t.Order()],
                }),
        ];
}
