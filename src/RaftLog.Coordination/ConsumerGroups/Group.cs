using RaftLog.Coordination.ConsumerGroups.Offsets;
using RaftLog.Coordination.ConsumerGroups.Records;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;

namespace RaftLog.Coordination.ConsumerGroups;

/// <summary>
/// A group of either protocol, as far as both are alike: who may commit and delete offsets, when these expire, what is stored of it. The
/// protocols themselves are in the folders of the two kinds.
/// </summary>
/// <param name="id">Its id.</param>
public abstract class Group(string id)
{
    /// <summary>Its id.</summary>
    public string Id => id;

    /// <summary>Which protocol its members speak.</summary>
    public abstract GroupType Type { get; }

    /// <summary>The state's name in the protocol, such as <c>Stable</c>.</summary>
    public abstract string StateName { get; }

    /// <summary>What its members are, such as <c>consumer</c>; empty when it only keeps offsets.</summary>
    public abstract string ProtocolType { get; }

    /// <summary>How many members it has.</summary>
    public abstract int MembersCount { get; }

    /// <summary>True when it has no members and nobody is about to become one.</summary>
    internal abstract bool IsDeserted { get; }

    /// <summary>True while it has members and is not stable.</summary>
    internal abstract bool IsRebalancing { get; }

    /// <summary>Whether somebody may commit offsets of these topics, which have their ids.</summary>
    internal abstract ErrorCode CheckOffsetCommit(in OffsetCommitter committer, IReadOnlyList<OffsetCommitRequest.Topic> topics);

    /// <summary>Whether somebody may read the offsets. A group that knows no member epochs lets everybody.</summary>
    internal abstract ErrorCode CheckOffsetFetch(string? memberId, int memberEpoch);

    /// <summary>Whether offsets may be deleted at all.</summary>
    internal abstract ErrorCode CheckOffsetDelete();

    /// <summary>Whether the group may be deleted.</summary>
    internal abstract ErrorCode CheckDelete();

    /// <summary>Whether members read the topic now, so that its offsets stay.</summary>
    internal abstract bool IsSubscribedTo(string topic);

    /// <summary>From when the retention of an offset counts, in ms since 1970; null while the group keeps what it has.</summary>
    internal abstract long? ExpiresFrom(CommittedOffset committed);

    /// <summary>Appends the records that end the group itself; its offsets are somebody else's.</summary>
    internal abstract void AppendEnd(GroupDecision decision);

    /// <summary>The records that make the group again; its offsets are somebody else's.</summary>
    internal abstract IEnumerable<GroupRecord> Stored();

    /// <summary>Everybody who waits for an answer; they are forgotten.</summary>
    internal abstract IEnumerable<ITicket> TakeWaiting();
}
