using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using RaftLog.Coordination.ConsumerGroups.Records;
using RaftLog.Coordination.Metadata;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using StoredTopic = RaftLog.Protocol.Messages.ShareGroupStatePartitionMetadataValue.TopicPartitionsInfo;

namespace RaftLog.Coordination.ConsumerGroups.Share;

/// <summary>The share group decisions of a <see cref="GroupMachine"/>.</summary>
public sealed class ShareGroups
{
    /// <summary>The error message for an id that <see cref="IsValidMemberId"/> rejects.</summary>
    public const string InvalidMemberIdMessage = "MemberId must have 1 to 36 characters.";

    private static readonly ShareGroupView NotEmpty = new(
        ErrorCode.NonEmptyGroup,
        "The share group has members. Stop them first."
    );

    private readonly GroupContext _context;

    internal ShareGroups(GroupContext context) => (_context, Members) = (context, new ShareMemberRules(context));

    internal ShareMemberRules Members { get; }

    /// <summary>True if a client may use this member id. Kafka's limit is the length of a UUID.</summary>
    public static bool IsValidMemberId([NotNullWhen(true)] string? memberId) => memberId is { Length: > 0 and <= 36 };

    /// <summary>Handles ShareGroupHeartbeat.</summary>
    public GroupDecision DecideHeartbeat(GroupCaller caller, ShareGroupHeartbeatRequest request, DecisionTime now) =>
        Decide(caller, () => Members.Heartbeat(caller, request, now));

    /// <summary>Handles ShareGroupDescribe for one group. The response is its row.</summary>
    public GroupDecision DecideDescribe(in GroupCaller caller, string groupId) =>
        Decide(caller, () => _context.Find<ShareGroup>(groupId) is { } group
                ? Describe(group)
                : new()
                {
                    GroupId = groupId,
                    ErrorCode = ErrorCode.GroupIdNotFound,
                    ErrorMessage = NotFoundMessage(_context, groupId),
                });

    /// <summary>Responds with a <see cref="ShareGroupView"/>.</summary>
    public GroupDecision DecideView(in GroupCaller caller, string groupId, bool requiresEmpty = false) =>
        Decide(caller, () => ViewOf(groupId, requiresEmpty));

    /// <summary>Responds with the <see cref="ShareSubscriptions"/> of all groups.</summary>
    public GroupDecision DecideSubscriptions(in GroupCaller caller) => Decide(caller, () => new ShareSubscriptions
            {
                IsComplete = true,
                Rows =
                [
                    .. _context
                        .Groups.Values.OfType<ShareGroup>()
                        .SelectMany(LiveTopicsOf, (group, topic) => new ShareSubscriptions.Row
                            {
                                GroupId = group.Id,
                                TopicId = topic.TopicId,
                                InitialCount = InitialCountOf(topic),
                            }),
                ],
            });

    /// <summary>
    /// Responds with a <see cref="ShareGroupView"/> by group id, for each group that has had no members for its
    /// <c>raftlog.share.expiry.ms</c>. The caller deletes them, because the partitions have their state.
    /// </summary>
    public GroupDecision DecideExpired(in GroupCaller caller, DecisionTime now) =>
        Decide(caller, () =>
            _context
                .Groups.Values.OfType<ShareGroup>()
                .Where(group => now.IsDateTrusted && CheckExpiry(group, now.UnixMs))
                .ToDictionary(static group => group.Id, group => ViewOf(group.Id, requiresEmpty: true))
        );

    /// <summary>
    /// Prepares an offset reset: creates the group if needed, and records the topics. Responds with a
    /// <see cref="ShareGroupView"/>.
    /// </summary>
    public GroupDecision DecideReset(in GroupCaller caller, string groupId, IReadOnlyList<TopicImage> topics) =>
        Decide(caller, () =>
        {
            _context.Groups.TryAdd(groupId, new ShareGroup(groupId));
            if (_context.Find<ShareGroup>(groupId) is { IsEmpty: true } group)
            {
                // The new epoch fails a deletion that is in progress, which would forget the topics.
                group.Write(
                    _context.Decision,
                    new ShareGroupRecord(groupId, new() { Epoch = group.Metadata.Epoch + 1 })
                );
                AddTopics(_context.Decision, group, topics, predateSubscription: true);
            }

            return ViewOf(groupId, requiresEmpty: true);
        });

    /// <summary>
    /// Completes a deletion after the partitions have deleted their state. Responds with a
    /// <see cref="ShareGroupView"/>.
    /// </summary>
    /// <param name="caller">The request context.</param>
    /// <param name="groupId">The share group.</param>
    /// <param name="epoch">
    /// The group epoch before the deletion began. If it has changed, there may be new state.
    /// </param>
    /// <param name="topics">The topics to forget; null deletes the group.</param>
    public GroupDecision DecideStateDeleted(
        in GroupCaller caller,
        string groupId,
        int epoch,
        IReadOnlySet<Guid>? topics
    ) => Decide(caller, () =>
        {
            if (_context.Find<ShareGroup>(groupId) is not { } group)
                return new ShareGroupView();
            if (group.Metadata.Epoch != epoch)
                return NotEmpty;
            if (topics is null)
                group.AppendTombstones(_context.Decision);
            else
                RemoveTopics(group, topics.Contains);
            return new ShareGroupView();
        });

    internal static string NotFoundMessage(GroupContext context, string groupId) =>
        context.TryFind(groupId, out _) ? $"Group {groupId} is not a share group." : $"Group {groupId} not found.";

    /// <summary>
    /// Records new topics. All partitions count as added in a topic that was created after the subscription, or that
    /// has replaced one of the group's topics.
    /// </summary>
    internal static void AddTopics(
        GroupDecision decision,
        ShareGroup group,
        IEnumerable<TopicImage> topics,
        bool predateSubscription
    )
    {
        List<StoredTopic> all = [.. group.Topics];
        foreach (
            var topic in topics.ExceptBy(group.Topics.Select(static known => known.TopicId), static topic => topic.Id)
        )
        {
            var isInitial = predateSubscription && !all.Exists(stored => Succeeds(topic, stored));
            all.Add(
                new()
                {
                    TopicId = topic.Id,
                    TopicName = topic.Name,
                    Partitions = [.. Enumerable.Range(0, isInitial ? topic.Partitions.Length : 0)],
                    BranchChecksum = BranchChecksumOf(topic),
                }
            );
        }

        WriteTopics(decision, group, all);
    }

    internal ShareGroupView ViewOf(string groupId, bool requiresEmpty) =>
        _context.Find<ShareGroup>(groupId) switch
        {
            null => new(ErrorCode.GroupIdNotFound, NotFoundMessage(_context, groupId)),
            { IsEmpty: false } when requiresEmpty => NotEmpty,
            var group => new()
            {
                Epoch = group.Metadata.Epoch,
                HasMembers = !group.IsEmpty,
                Topics = LiveTopicsOf(group).ToImmutableDictionary(static topic => topic.TopicId, InitialCountOf),
            },
        };

    /// <summary>
    /// Moves a group's subscriptions to the topics that have replaced theirs, and drops those of deleted topics. The
    /// successor's partitions count as added, so a partition without delivery state starts at its first record.
    /// </summary>
    /// <param name="nowMs">See <see cref="DeletedTopics.MayForget"/>.</param>
    internal void FollowTopics(ShareGroup group, long? nowMs)
    {
        List<StoredTopic> topics =
        [
            .. group
                .Topics.Select(topic => SuccessorOf(topic) ?? topic)
                .Where(topic => !_context.DeletedTopics.MayForget(topic.TopicId, nowMs))
                .DistinctBy(static topic => topic.TopicId),
        ];
        if (!topics.SequenceEqual(group.Topics))
            group.Write(_context.Decision, new ShareTopicsRecord(group.Id, new() { InitializedTopics = topics }));
    }

    internal void Replay(ShareRecord record, long timestampMs)
    {
        var group = _context.Find<ShareGroup>(record.GroupId);
        if (group is null && !record.IsTombstone)
            _context.Groups[record.GroupId] = group = new ShareGroup(record.GroupId);
        group?.Replay(record);
        if (group is null || record is not ShareGroupRecord)
            return;
        group.ChangedAtMs = timestampMs;
        if (record.IsTombstone)
            _context.Groups.Remove(group.Id);
    }

    private static void WriteTopics(GroupDecision decision, ShareGroup group, List<StoredTopic> topics)
    {
        if (topics.Count != group.Topics.Count)
            group.Write(decision, new ShareTopicsRecord(group.Id, new() { InitializedTopics = topics }));
    }

    private static bool Succeeds(TopicImage topic, StoredTopic stored) =>
        topic.Name == stored.TopicName && topic.BranchOf(0).SucceedsAll;

    private static long BranchChecksumOf(TopicImage topic) =>
        topic.Branches.Values.Aggregate(0L, static (sum, branch) => unchecked(sum + branch.Checksum));

    /// <summary>
    /// True if the group has expired. A group cannot have members on a standby, or while its topic awaits a restore.
    /// Such a group is renewed instead, so that half of its time is left when the topic becomes usable.
    /// </summary>
    private bool CheckExpiry(ShareGroup group, long unixMs)
    {
        var (expiryMs, unusedMs) = (_context.SettingsOf(group.Id).ExpiryMs, unixMs - group.ChangedAtMs);
        if (!group.IsEmpty || expiryMs < 0 || unusedMs < expiryMs / 2)
            return false;
        if (group.Topics.All(stored => _context.Topics.TryGet(stored.TopicId, out var topic) && topic.Mirror is null))
            return unusedMs >= expiryMs;
        group.Write(_context.Decision, new ShareGroupRecord(group.Id, group.Metadata));
        return false;
    }

    /// <summary>A later branch may have lost the delivery state, so all partitions then count as added.</summary>
    private int InitialCountOf(StoredTopic stored) =>
        _context.Topics.TryGet(stored.TopicId, out var topic) && BranchChecksumOf(topic) != stored.BranchChecksum
            ? 0
            : stored.Partitions.Count;

    private StoredTopic? SuccessorOf(StoredTopic stored) =>
        _context.DeletedTopics.Contains(stored.TopicId)
        && _context.Topics.TryGet(stored.TopicName, out var topic)
        && Succeeds(topic, stored)
            ? new() { TopicId = topic.Id, TopicName = topic.Name }
            : null;

    private void RemoveTopics(ShareGroup group, Func<Guid, bool> isRemoved) =>
        WriteTopics(_context.Decision, group, [.. group.Topics.Where(topic => !isRemoved(topic.TopicId))]);

    private IEnumerable<StoredTopic> LiveTopicsOf(ShareGroup group) =>
        group.Topics.Where(topic => !_context.DeletedTopics.Contains(topic.TopicId));

    private GroupDecision Decide(in GroupCaller caller, Func<object> respond)
    {
        var decision = _context.Decision.Begin();
        decision.Respond(caller.Handle, respond());
        return decision;
    }

    private ShareGroupDescribeResponse.DescribedGroup Describe(ShareGroup group) =>
        new()
        {
            GroupId = group.Id,
            GroupState = group.StateName,
            GroupEpoch = group.Metadata.Epoch,
            AssignmentEpoch = group.Metadata.Epoch,
            AssignorName = ShareAssignment.AssignorName,
            UnusedSinceMs = group.IsEmpty ? group.ChangedAtMs : -1,
            Members =
            [
                .. group.Members.Select(member => Describe(member.Key, member.Value, group.AssignmentOf(member.Key))),
            ],
        };

    private ShareGroupDescribeResponse.Member Describe(
        string memberId,
        ShareGroupMemberMetadataValue member,
        ShareGroupCurrentMemberAssignmentValue current
    )
    {
        var row = new ShareGroupDescribeResponse.Member
        {
            MemberId = memberId,
            RackId = member.RackId,
            MemberEpoch = current.MemberEpoch,
            ClientId = member.ClientId,
            ClientHost = member.ClientHost,
            SubscribedTopicNames = member.SubscribedTopicNames,
        };
        foreach (var assigned in current.AssignedPartitions)
        {
            if (_context.Topics.TryGet(assigned.TopicId, out var topic))
                row.Assignment.TopicPartitions.Add(
                    new()
                    {
                        TopicId = topic.Id,
                        TopicName = topic.Name,
                        Partitions = assigned.Partitions,
                    }
                );
        }

        return row;
    }
}
