using RaftLog.Coordination.ConsumerGroups.Offsets;
using RaftLog.Coordination.ConsumerGroups.Records;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;

namespace RaftLog.Coordination.ConsumerGroups;

/// <summary>
/// The base class of all groups: validation of offset commits and deletions, offset expiry, and
/// persistence. The protocols are implemented in the Classic, Consumer and Share folders.
/// </summary>
/// <param name="id">The group id.</param>
public abstract class Group(string id)
{
    /// <summary>The group id.</summary>
    public string Id => id;

    /// <summary>The group protocol.</summary>
    public abstract GroupType Type { get; }

    /// <summary>The state's name in the protocol, such as <c>Stable</c>.</summary>
    public abstract string StateName { get; }

    /// <summary>The protocol type, such as <c>consumer</c>; empty if the group only has offsets.</summary>
    public abstract string ProtocolType { get; }

    /// <summary>The number of members.</summary>
    public abstract int MembersCount { get; }

    /// <summary>True if the group has no members and no pending members.</summary>
    internal abstract bool IsEmpty { get; }

    /// <summary>True while the group has members and is not stable.</summary>
    internal abstract bool IsRebalancing { get; }

    /// <summary>Returns a member that has rejoined, and has not polled since.</summary>
    internal virtual ConsumerMemberMetadata? FindRejoined(string memberId) => null;

    /// <summary>Notes a rejoined member's request. After both kinds, stores that its old batch has ended.</summary>
    internal virtual void RecordPoll(
        in GroupCaller caller,
        string? memberId,
        PollRequests request,
        GroupDecision decision
    ) { }

    /// <summary>Validates an offset commit. The topics' ids must already be resolved.</summary>
    internal abstract ErrorCode CheckOffsetCommit(
        in OffsetCommitter committer,
        IReadOnlyList<OffsetCommitRequest.Topic> topics
    );

    /// <summary>Validates an offset fetch. Classic groups have no member epochs and accept every fetch.</summary>
    internal abstract ErrorCode CheckOffsetFetch(string? memberId, int memberEpoch);

    internal abstract ErrorCode CheckOffsetDelete();

    internal abstract ErrorCode CheckDelete();

    /// <summary>True if any member subscribes to the topic, in which case its offsets are retained.</summary>
    internal abstract bool IsSubscribedTo(string topic);

    /// <summary>The partitions in which members are expected to commit offsets.</summary>
    internal virtual IEnumerable<TopicPartition> AssignedPartitions(TopicView topics) => [];

    /// <summary>
    /// The start of an offset's retention period, in Unix ms; null while the group's offsets cannot expire.
    /// </summary>
    internal abstract long? RetentionStartMs(CommittedOffset committed);

    /// <summary>Appends the tombstones that delete the group, but not its offsets.</summary>
    internal abstract void AppendTombstones(GroupDecision decision);

    /// <summary>The records that recreate the group, without its offsets.</summary>
    internal abstract IEnumerable<GroupRecord> Stored();

    /// <summary>Removes and returns all pending requests.</summary>
    internal abstract IEnumerable<IRequestHandle> DrainPendingRequests();
}
