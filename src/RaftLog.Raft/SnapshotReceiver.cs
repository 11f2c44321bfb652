using RaftLog.Primitives;

namespace RaftLog.Raft;

/// <summary>Receives a snapshot from the leader (Raft figure 13), one snapshot and one chunk write at a time.</summary>
internal sealed class SnapshotReceiver(ReplicaState state)
{
    private SnapshotDescriptor? _receiving;
    private Guid _sender;
    private long _received;
    private bool _isWriting;

    /// <summary>
    /// A fully written snapshot to install. It is handed to the driver once no earlier entries are pending.
    /// </summary>
    public SnapshotDescriptor? ToInstall { get; private set; }

    /// <summary>The receiver of InstallSnapshot (Raft figure 13). <see cref="RaftNode"/> has applied rule 1.</summary>
    public void OnInstallSnapshot(in RaftMessage message)
    {
        if (message.Snapshot is not { } snapshot || !IsWellFormed(message, snapshot))
            return;
        if (state.Installing is not null)
            return;

        // Check this first: an older snapshot must never replace committed entries (trap 11).
        if (snapshot.LastIndex <= state.CommitIndex)
        {
            Respond(message, snapshot.Length, done: true);
            return;
        }

        // Rule 6: the log holds the snapshot's last entry, so it already holds everything in the snapshot. Keep the
        // log, including any later entries.
        if (state.Log.Matches(snapshot.LastIndex, snapshot.LastTerm))
        {
            state.Validated(snapshot.LastIndex);
            state.AdvanceCommit(snapshot.LastIndex);
            Respond(message, snapshot.Length, done: true);
            return;
        }

        // Rules 2 to 4: write the chunks in order.
        if (!IsSame(snapshot) || _sender != message.FromReplica)
            Begin(snapshot, message);
        if (_isWriting)
            return;
        if (message.SnapshotOffset != _received)
        {
            // The chunk is a duplicate, predates a restart, or comes from a leader that does not know our position.
            // Report where to resume.
            Respond(message, _received, done: false);
            return;
        }

        _isWriting = true;
        state.SnapshotChunks.Add(new SnapshotChunk(snapshot, message.SnapshotOffset, message.Chunk));
    }

    public void OnChunkWritten(in SnapshotChunk chunk)
    {
        if (!IsSame(chunk.Snapshot) || !_isWriting || chunk.Offset != _received)
            return;
        _isWriting = false;
        _received = chunk.EndOffset;
        if (_received == chunk.Snapshot.Length)
        {
            // The log may have advanced during the transfer.
            if (
                chunk.Snapshot.LastIndex > state.CommitIndex
                && !state.Log.Matches(chunk.Snapshot.LastIndex, chunk.Snapshot.LastTerm)
            )
            {
                state.Installing = ToInstall = chunk.Snapshot;
            }

            _receiving = null;
        }

        if (state.Installing is null)
            ReportProgress(chunk.Snapshot, _received, done: false);
    }

    public void OnFailed(SnapshotDescriptor snapshot)
    {
        if (!IsSame(snapshot) && (state.Installing is null || state.Installing.LastIndex != snapshot.LastIndex))
            return;
        _receiving = null;
        _isWriting = false;
        _received = 0;
        state.Installing = ToInstall = null;
        ReportProgress(snapshot, 0, done: false);
    }

    /// <summary>Rules 7 and 8: the snapshot replaces the log and the membership.</summary>
    public void OnInstalled(SnapshotDescriptor snapshot)
    {
        Invariant.Check(state.Installing is { } installing && installing.LastIndex == snapshot.LastIndex);
        state.Installing = ToInstall = null;
        state.ResetTo(snapshot);
        ReportProgress(snapshot, snapshot.Length, done: true);
    }

    public SnapshotDescriptor? HandOut()
    {
        if (ToInstall is null || state.Log.HasEffects)
            return null;
        var snapshot = ToInstall;
        ToInstall = null;
        return snapshot;
    }

    private bool IsSame(SnapshotDescriptor snapshot) =>
        _receiving is { } receiving
        && receiving.LastIndex == snapshot.LastIndex
        && receiving.LastTerm == snapshot.LastTerm
        && receiving.Length == snapshot.Length;

    /// <summary>
    /// Starts a new transfer. The same snapshot from a different sender also starts over, because its bytes may differ.
    /// </summary>
    private void Begin(SnapshotDescriptor snapshot, in RaftMessage message)
    {
        _receiving = snapshot;
        _sender = message.FromReplica;
        _received = 0;
        _isWriting = false;
        state.CheckObsoleteConfiguration(snapshot.Configuration, snapshot.LastIndex, snapshot.LastIndex);
    }

    private static bool IsWellFormed(in RaftMessage message, SnapshotDescriptor snapshot)
    {
        var length = message.Chunk?.Length ?? 0;
        return message.SnapshotOffset >= 0
            && length == message.SnapshotLength
            && snapshot.Length >= 0
            && message.SnapshotOffset + length <= snapshot.Length
            && message.SnapshotDone == (message.SnapshotOffset + length == snapshot.Length)
            && (length > 0 || message.SnapshotDone)
            && snapshot.LastIndex > LogIndex.Zero
            && snapshot.LastTerm <= message.Term
            && snapshot.Configuration.FindValidationError() is null;
    }

    private void Respond(in RaftMessage message, long received, bool done) =>
        Send(state.Reply(message, RaftMessageKind.InstallSnapshotResponse), message.Snapshot!, received, done);

    private void ReportProgress(SnapshotDescriptor snapshot, long received, bool done)
    {
        if (state.Role != RaftRole.Follower || state.Leader.Node.IsNone)
            return;
        Send(state.To(state.Leader, RaftMessageKind.InstallSnapshotResponse), snapshot, received, done);
    }

    private void Send(in RaftMessage response, SnapshotDescriptor snapshot, long received, bool done) =>
        state.Send(
            response with
            {
                Snapshot = snapshot,
                SnapshotOffset = received,
                SnapshotDone = done,
                MatchIndex = state.ValidatedIndex,
                LastTerm = state.WitnessedTerm,
                AckableIndex = LogIndex.Min(state.Log.AckableIndex, state.ValidatedIndex),
                LastIndex = state.Log.LastIndex,
                Sequence = state.LastSequence,
                Suspect = state.IsSuspect,
                SuspectNonce = state.SuspectNonce,
            }
        );
}
