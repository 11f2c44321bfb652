using RaftLog.Primitives;

namespace RaftLog.Raft;

/// <summary>The initial state of a <see cref="RaftNode"/>, recovered from disk or created for a new group.</summary>
public sealed record RestoredState
{
    /// <summary>
    /// The last durable hard state. Its term is at least the term of the log's last entry, or the replica must not
    /// start.
    /// </summary>
    public required HardState HardState { get; init; }

    /// <summary>
    /// The configuration as of the log's boundary: from the snapshot, or the initial members of a new group.
    /// </summary>
    public required RaftConfiguration Configuration { get; init; }

    /// <summary>
    /// Configuration entries after the boundary, in log order: each took effect when it was appended.
    /// </summary>
    public IReadOnlyList<(LogIndex Index, RaftConfiguration Configuration)> LaterConfigurations { get; init; } = [];

    /// <summary>
    /// The highest index this replica may acknowledge: the log end if recovery fsynced the log. Defaults to 0.
    /// </summary>
    public LogIndex AckableIndex { get; init; }

    /// <summary>The highest index known to be committed: at least the boundary.</summary>
    public required LogIndex CommitIndex { get; init; }

    /// <summary>The newest snapshot this replica could send, if it has one.</summary>
    public SnapshotDescriptor? Snapshot { get; init; }

    /// <summary>
    /// True if this replica may have lost acknowledged entries (a reboot under memory durability, a disk that ignored
    /// fsync, a corrupt log). Until a leader has refilled it, its vote counts only in a unanimous election.
    /// </summary>
    public bool IsSuspect { get; init; }

    /// <summary>
    /// True if the hard state may be an old copy, so that the group may have used later terms before. If this replica
    /// campaigns before it has heard from a leader, it skips thousands of terms. A term then still names one leader's
    /// entries for clients that have seen the lost ones.
    /// </summary>
    public bool MayHaveLostTerms { get; init; }

    /// <summary>
    /// True if a leader must refill this replica's log: the log was lost or quarantined, or was still refilling at
    /// shutdown. Until then the replica is suspect, and its configuration may be obsolete. <see cref="ElectionQuorum"/>
    /// decides when its vote counts.
    /// </summary>
    public bool IsRefilling { get; init; }

    /// <summary>
    /// The reported index of a voter change that this suspect replica's log lacks, or null if none is missing. Until it
    /// is refilled, the replica votes only for logs that reach <see cref="ElectionFloor"/>, or this index if there is
    /// no floor.
    /// </summary>
    public LogIndex? MissedConfiguration { get; init; }

    /// <summary>
    /// The minimum log position that a candidate needs. It consists of the last reported leader epoch and configuration
    /// index, stored outside this log; null if unknown. A log that reaches this position contains that configuration.
    /// If a replica may have lost a membership change, it votes for a candidate (even itself) only if the candidate's
    /// log reaches this position (ADR 0028).
    /// </summary>
    public LogPosition? ElectionFloor { get; init; }
}
