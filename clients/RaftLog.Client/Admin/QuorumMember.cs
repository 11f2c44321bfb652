namespace RaftLog.Client;

/// <summary>A member of the Raft group that keeps a cluster's metadata.</summary>
public sealed record QuorumMember
{
    /// <summary>Its number.</summary>
    public int Id { get; init; }

    /// <summary>The id of its data directory; zero when the cluster does not say.</summary>
    public Guid DirectoryId { get; init; }

    /// <summary>The exclusive end of its log; -1 when the leader does not know.</summary>
    public long LogEndOffset { get; init; }

    /// <summary>When the leader last heard from it; null when it does not know. RaftLog knows it only of members that answer now.</summary>
    public DateTimeOffset? LastHeardAt { get; init; }

    /// <summary>When it last had everything; null when the leader does not know. RaftLog knows it only of members that keep up now.</summary>
    public DateTimeOffset? LastCaughtUpAt { get; init; }
}
