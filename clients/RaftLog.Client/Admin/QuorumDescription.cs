namespace RaftLog.Client;

/// <summary>The state of the metadata quorum, as reported by its leader.</summary>
public sealed record QuorumDescription
{
    /// <summary>The leader's node id.</summary>
    public int Leader { get; init; }

    /// <summary>The leader epoch (Raft term).</summary>
    public int LeaderEpoch { get; init; }

    /// <summary>The offset after the last committed record.</summary>
    public long HighWatermark { get; init; }

    /// <summary>The voters, sorted by id.</summary>
    public IReadOnlyList<QuorumMember> Voters { get; init; } = [];

    /// <summary>The non-voting members, sorted by id.</summary>
    public IReadOnlyList<QuorumMember> Observers { get; init; } = [];
}
