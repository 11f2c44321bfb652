using RaftLog.Primitives;

namespace RaftLog.Raft;

/// <summary>What the driver found on disk, from which a <see cref="RaftNode"/> starts (or an empty group's first state).</summary>
public sealed record RestoredState
{
    /// <summary>The last durable hard state. Its term is at least the term of the log's last entry, or the replica must not start.</summary>
    public required HardState HardState { get; init; }

    /// <summary>The configuration as of the log's boundary: from the snapshot, or the initial members of a new group.</summary>
    public required RaftConfiguration Configuration { get; init; }

    /// <summary>Configuration entries after the boundary, in log order: each took effect when it was appended.</summary>
    public IReadOnlyList<(LogIndex Index, RaftConfiguration Configuration)> LaterConfigurations { get; init; } = [];

    /// <summary>
    /// Everything up to here may be acknowledged by this replica: the whole log, when recovery synced it. Nothing, unless said.
    /// </summary>
    public LogIndex AckableIndex { get; init; }

    /// <summary>The same as <see cref="AckableIndex"/>.</summary>
    [Obsolete("Use AckableIndex")]
    public LogIndex FlushedIndex
    {
        get => AckableIndex;
        init => AckableIndex = value;
    }

    /// <summary>The highest index known to be committed: at least the boundary.</summary>
    public required LogIndex CommitIndex { get; init; }

    /// <summary>The newest snapshot this replica could send, if it has one.</summary>
    public SnapshotDescriptor? Snapshot { get; init; }

    /// <summary>
    /// True when this replica may have lost entries it acknowledged (memory durability and a new boot, a disk that lied, a damaged log):
    /// until a leader has refilled it, its vote counts only in a unanimous election.
    /// </summary>
    public bool IsSuspect { get; init; }

    /// <summary>
    /// True when a leader has to refill this replica's log: the log was lost or set aside, or was being refilled at the last stop. Until then the replica is
    /// suspect, and its configuration may be one that the group left long ago. <see cref="ElectionQuorum"/> says when its vote counts.
    /// </summary>
    public bool IsRefilling { get; init; }

    /// <summary>
    /// The entry by which others have become voters, as they have reported it, when this suspect's log does not know of it; null when it knows all. Until it is
    /// filled, the replica supports only logs that reach <see cref="ElectionFloor"/>, or this index if there is no floor.
    /// </summary>
    public LogIndex? MissedConfiguration { get; init; }

    /// <summary>
    /// The last reported leader epoch and configuration index, from a record outside this log; null when there is none. A log that reaches this position
    /// contains that configuration. A replica that may have forgotten a membership change compares candidates, itself included, with it (ADR 0028).
    /// </summary>
    public LogPosition? ElectionFloor { get; init; }
}
