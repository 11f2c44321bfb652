using RaftLog.Coordination.ConsumerGroups.Offsets;
using RaftLog.Coordination.ConsumerGroups.Records;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;

namespace RaftLog.Coordination.ConsumerGroups.Share;

/// <summary>A share group's membership (KIP-932). Its delivery state is in the partitions that it reads.</summary>
internal sealed class ShareGroup(string id) : Group(id)
{
    private readonly SortedDictionary<string, ShareGroupMemberMetadataValue> _members = new(StringComparer.Ordinal);
    private readonly SortedDictionary<string, ShareGroupCurrentMemberAssignmentValue> _assignments = new(
        StringComparer.Ordinal
    );
    private ShareGroupStatePartitionMetadataValue _topics = new();

    public override GroupType Type => GroupType.Share;

    public override string StateName => IsEmpty ? "Empty" : "Stable";

    public override string ProtocolType => "share";

    public override int MembersCount => _members.Count;

    internal override bool IsEmpty => _members.Count == 0;

    /// <summary>Members share partitions, so no member ever waits for another to revoke them.</summary>
    internal override bool IsRebalancing => false;

    internal ShareGroupMetadataValue Metadata { get; private set; } = new();

    /// <summary>The time of the last change of the members, or of the last reset.</summary>
    internal long ChangedAtMs { get; set; }

    /// <summary>The members, ordered by id.</summary>
    internal IReadOnlyDictionary<string, ShareGroupMemberMetadataValue> Members => _members;

    /// <summary>See <see cref="ShareTopicsRecord"/>.</summary>
    internal IReadOnlyList<ShareGroupStatePartitionMetadataValue.TopicPartitionsInfo> Topics =>
        _topics.InitializedTopics;

    /// <summary>
    /// The assignment of the current epoch. It is not stored, because any coordinator computes the same.
    /// </summary>
    internal ShareAssignment? Target { get; set; }

    internal ShareGroupCurrentMemberAssignmentValue AssignmentOf(string memberId) =>
        _assignments.GetValueOrDefault(memberId) ?? new();

    /// <summary>
    /// Applies a record at once and adds it to a decision. The host's replay of the decision changes nothing.
    /// </summary>
    internal void Write(GroupDecision decision, ShareRecord record)
    {
        Replay(record);
        decision.Append(record);
    }

    internal void Replay(ShareRecord record)
    {
        switch (record)
        {
            case ShareGroupRecord group:
                Metadata = group.Stored ?? new();
                break;
            case ShareTopicsRecord topics:
                _topics = topics.Stored ?? new();
                break;
            case ShareMemberRecord member:
                Set(_members, member.MemberId, member.Stored);
                break;
            case ShareAssignmentRecord assignment:
                Set(_assignments, assignment.MemberId, assignment.Stored);
                break;
        }
    }

    internal override ErrorCode CheckOffsetCommit(
        in OffsetCommitter committer,
        IReadOnlyList<OffsetCommitRequest.Topic> topics
    ) => ErrorCode.GroupIdNotFound;

    internal override ErrorCode CheckOffsetFetch(string? memberId, int memberEpoch) => ErrorCode.None;

    internal override ErrorCode CheckOffsetDelete() => ErrorCode.GroupIdNotFound;

    internal override ErrorCode CheckDelete() => IsEmpty ? ErrorCode.None : ErrorCode.NonEmptyGroup;

    internal override bool IsSubscribedTo(string topic) =>
        _members.Values.Any(member => member.SubscribedTopicNames.Contains(topic));

    internal override long? RetentionStartMs(CommittedOffset committed) => null;

    internal override void AppendTombstones(GroupDecision decision)
    {
        decision.Append(new ShareTopicsRecord(Id, null));
        decision.Append(new ShareGroupRecord(Id, null));
    }

    internal override IEnumerable<GroupRecord> Stored() =>
        [
            new ShareGroupRecord(Id, Metadata),
            new ShareTopicsRecord(Id, _topics),
            .. _members.Select(member => new ShareMemberRecord(Id, member.Key, member.Value)),
            .. _assignments.Select(member => new ShareAssignmentRecord(Id, member.Key, member.Value)),
        ];

    internal override IEnumerable<IRequestHandle> DrainPendingRequests() => [];

    private static void Set<T>(SortedDictionary<string, T> byMember, string memberId, T? value)
    {
        if (value is null)
            byMember.Remove(memberId);
        else
            byMember[memberId] = value;
    }
}
