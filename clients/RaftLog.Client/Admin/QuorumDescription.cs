namespace RaftLog.Client;

/// <summary>The Raft group that keeps a cluster's metadata, as its leader sees it.</summary>
public sealed record QuorumDescription
{
    /// <summary>The member that leads it.</summary>
    public int Leader { get; init; }

    /// <summary>Raft's term.</summary>
    public int LeaderEpoch { get; init; }

    /// <summary>The exclusive end of what is committed.</summary>
    public long HighWatermark { get; init; }

    /// <summary>The members that vote, by their ids.</summary>
    public IReadOnlyList<QuorumMember> Voters { get; init; } = [];

    /// <summary>Those that only follow, by their ids.</summary>
    public IReadOnlyList<QuorumMember> Observers { get; init; } = [];
}
