using RaftLog.Primitives;
using RaftLog.Raft;

namespace RaftLog.Replication.Replicas;

/// <summary>
/// Describes a replica's log and health. Used to choose the best replica when a majority is permanently lost.
/// </summary>
public sealed record ReplicaDescription(Member Self)
{
    /// <summary>True if the replica is the leader and a majority of voters is alive.</summary>
    public bool IsLeader { get; init; }

    /// <summary>True if the replica's files are unusable. The other properties are then meaningless.</summary>
    public bool IsCorrupt { get; init; }

    /// <summary>
    /// True if the replica stays closed, and does not vote, until the replica chosen in an unclean election becomes
    /// leader.
    /// </summary>
    public bool IsClosed { get; init; }

    /// <summary>True if the replica may have lost acknowledged entries.</summary>
    public bool IsSuspect { get; init; }

    /// <summary>True while a lost log is being refilled.</summary>
    public bool IsRefilling { get; init; }

    /// <summary>
    /// True if the log lacks a membership change recorded in the cluster metadata, so the replica does not campaign.
    /// </summary>
    public bool HasMissedConfiguration { get; init; }

    /// <summary>The highest term the replica has seen.</summary>
    public Term Term { get; init; }

    /// <summary>The term of the last entry.</summary>
    public Term LastTerm { get; init; }

    /// <summary>The index of the last entry.</summary>
    public LogIndex LastIndex { get; init; }

    /// <summary>The log end offset.</summary>
    public Offset EndOffset { get; init; }

    /// <summary>The newest configuration the replica knows; null if the replica is not open.</summary>
    public RaftConfiguration? Configuration { get; init; }

    /// <summary>The log index of <see cref="Configuration"/>.</summary>
    internal LogIndex ConfigurationIndex { get; init; }
}
