namespace RaftLog.Client;

/// <summary>A member of the metadata quorum.</summary>
public sealed record QuorumMember
{
    /// <summary>The node id.</summary>
    public int Id { get; init; }

    /// <summary>The id of the member's data directory; empty if the cluster does not report it.</summary>
    public Guid DirectoryId { get; init; }

    /// <summary>The member's log end offset (exclusive); -1 if unknown to the leader.</summary>
    public long LogEndOffset { get; init; }

    /// <summary>
    /// The time of the member's last contact with the leader; null if unknown. RaftLog reports it only for members that
    /// currently respond.
    /// </summary>
    public DateTimeOffset? LastHeardAt { get; init; }

    /// <summary>
    /// The last time the member was caught up; null if unknown. RaftLog reports it only for members that are currently
    /// caught up.
    /// </summary>
    public DateTimeOffset? LastCaughtUpAt { get; init; }
}
