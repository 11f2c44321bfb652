using RaftLog.Primitives;

namespace RaftLog.Raft;

/// <summary>
/// The pending effects of a <see cref="RaftNode"/>, which the driver must execute in order. Valid only until
/// <see cref="RaftNode.Advance"/>, because the node reuses the spans' buffers.
/// </summary>
/// <remarks>
/// The driver's duties, in order:
/// <list type="number">
/// <item>
/// <see cref="HardState"/>, if present: write it, and call <see cref="RaftNode.HardStatePersisted"/> only once it is
/// durable.
/// </item>
/// <item>
/// <see cref="InstallSnapshot"/>, if present: make the snapshot durable, reset the log and state machine to it, and
/// call <see cref="RaftNode.SnapshotInstalled"/>.
/// </item>
/// <item><see cref="TruncateFrom"/>, if present: truncate the log from that index (inclusive).</item>
/// <item>
/// <see cref="Entries"/>: append them and continue without waiting. Once they are durable, call
/// <see cref="RaftNode.EntriesAckable"/>. A truncation must be durable before a replacement entry
/// is reported.
/// </item>
/// <item>
/// <see cref="Messages"/>: send them in order. Hold all messages until the hard state of this and every earlier Ready
/// is durable, so that no message carries a term or vote that a crash could undo.
/// </item>
/// <item>
/// <see cref="CommitIndex"/>: apply newly committed entries, and complete the requests waiting for the same (term,
/// index).
/// </item>
/// <item><see cref="ReadStates"/>: serve each read once the state machine has applied its index.</item>
/// <item>Call <see cref="RaftNode.Advance"/> after the log reflects the truncation and entries.</item>
/// </list>
/// The core does not retain payloads. The driver passed the entries in <see cref="Entries"/> to Propose or Step in the
/// same pump round, so the driver's references keep them alive. The exception is a leader's configuration entries,
/// which the core creates. Their payloads are unpooled and garbage-collected, so reference counting is optional for
/// them.
/// <para>
/// <see cref="InstallSnapshot"/> never comes with entries or a truncation, and always replaces the whole log. A replica
/// whose log matches the snapshot keeps its log and installs nothing.
/// </para>
/// <para>
/// Between <see cref="RaftNode.TryTakeReady"/> and <see cref="RaftNode.Advance"/>, the driver may only report
/// completions (hard state persisted, entries acknowledgeable, chunk written). Their effects appear in the next Ready.
/// </para>
/// </remarks>
public readonly ref struct Ready
{
    /// <summary>Term, vote and identity to persist; null when they have not changed.</summary>
    public HardState? HardState { get; init; }

    /// <summary>A complete snapshot received from the leader to install; null when there is none.</summary>
    public SnapshotDescriptor? InstallSnapshot { get; init; }

    /// <summary>The first index to drop (inclusive); null when nothing conflicts.</summary>
    public LogIndex? TruncateFrom { get; init; }

    /// <summary>Entries to append, contiguous with the log after the truncation.</summary>
    public ReadOnlySpan<LogEntry> Entries { get; init; }

    /// <summary>Messages to send, in order.</summary>
    public ReadOnlySpan<RaftMessage> Messages { get; init; }

    /// <summary>The highest index known to be committed (inclusive); never decreases.</summary>
    public LogIndex CommitIndex { get; init; }

    /// <summary>Linearizable reads that were confirmed.</summary>
    public ReadOnlySpan<ReadState> ReadStates { get; init; }

    /// <summary>
    /// Pieces of an incoming snapshot to write, in order; report each with <see cref="RaftNode.SnapshotChunkWritten"/>.
    /// </summary>
    public ReadOnlySpan<SnapshotChunk> SnapshotChunks { get; init; }

    /// <summary>
    /// The number of log truncations and resets, including any in this Ready. Pass it back when reporting a flush, so
    /// that a late completion is not credited to entries that were rewritten in the meantime.
    /// </summary>
    public long LogGeneration { get; init; }

    /// <summary>
    /// True if a follower needs trimmed entries and no snapshot reaches the log's boundary. Take a snapshot and report
    /// it with <see cref="RaftNode.SnapshotTaken"/>.
    /// </summary>
    public bool SnapshotWanted { get; init; }

    /// <summary>
    /// True if the role, term or known leader changed. The driver logs the change and fails requests from the old term.
    /// </summary>
    public bool RoleChanged { get; init; }

    /// <summary>True if the active configuration changed (appended, committed, rolled back or restored).</summary>
    public bool ConfigurationChanged { get; init; }
}
