namespace RaftLog.Raft;

/// <summary>
/// Sends a snapshot to a follower whose next entry has been trimmed (Raft §7). Transfers are chunked, throttled and
/// resumable.
/// </summary>
internal sealed class SnapshotSender(ReplicaState state, LeaderClock clock)
{
    private long _budgetBytes = state.Options.SnapshotBytesPerTick;
    private long _wantedAt = -1;

    public void TickBegins() => _budgetBytes = state.Options.SnapshotBytesPerTick;

    /// <summary>Allows a chunk to be resent if the follower made no progress within an election timeout.</summary>
    public void ExpireLostChunk(Progress peer)
    {
        if (peer.SnapshotSentAt is { } sentAt && state.Now - sentAt >= state.Options.ElectionTimeoutTicks)
            peer.SnapshotSentAt = null;
    }

    public void Send(Progress peer)
    {
        if (peer.State != ProgressState.Snapshot)
        {
            if (state.Snapshot is not { } newest || newest.LastIndex < state.Log.Boundary)
            {
                // Request a snapshot once per tick, not in every pump round.
                state.SnapshotWanted |= _wantedAt != state.Now;
                _wantedAt = state.Now;
                return;
            }

            peer.BecomeSnapshot(newest);
        }

        // Send while any budget remains, so that a chunk larger than the budget is not blocked forever.
        if (peer.SnapshotSentAt is not null || _budgetBytes <= 0)
            return;
        var snapshot = peer.Snapshot!;
        var length = (int)Math.Min(state.Options.SnapshotChunkBytes, snapshot.Length - peer.SnapshotOffset);
        _budgetBytes -= length;
        peer.SnapshotSentAt = state.Now;
        state.Send(
            state.To(peer.Member, RaftMessageKind.InstallSnapshot) with
            {
                Snapshot = snapshot,
                SnapshotOffset = peer.SnapshotOffset,
                SnapshotLength = length,
                SnapshotDone = peer.SnapshotOffset + length == snapshot.Length,
                CommitIndex = state.CommitIndex,
                LastIndex = state.Log.LastIndex,
                Sequence = clock.NextSequence(),
                Suspect = peer.HasLostTail,
                SuspectNonce = peer.ClearedNonce,
            }
        );
    }

    public static void OnResponse(in RaftMessage message, Progress peer)
    {
        if (peer.State != ProgressState.Snapshot)
            return;
        if (message.Snapshot is not { } answered || answered.LastIndex != peer.Snapshot!.LastIndex)
            return;
        if (message.SnapshotOffset < 0 || message.SnapshotOffset > peer.Snapshot.Length)
            return;

        // Without progress, the next chunk waits for the timeout. A failing disk would get it in a tight loop.
        if (message.SnapshotOffset > peer.SnapshotOffset)
            peer.SnapshotSentAt = null;

        // Continue from the follower's position, which may jump ahead after a resume or return to 0 after a restart.
        peer.SnapshotOffset = message.SnapshotOffset;
    }
}
