using RaftLog.Primitives;

namespace RaftLog.Raft;

/// <summary>
/// The follower's rules for appending and acknowledging entries (Raft §5.3, figure 2). A follower only ever
/// acknowledges entries that are durable and that the current leader has validated in this term.
/// </summary>
internal sealed class FollowerRules(ReplicaState state)
{
    private readonly WitnessGaps _gaps = new();
    private bool _ackDue;
    private LogIndex _reportedMatch;
    private LogIndex _reportedAckable;
    private Member _reportedLeader = new(NodeId.None, Guid.Empty);
    private Term _reportedTerm;
    private Term _liftedTerm;
    private long _liftedSequence;

    public bool WantsCommits { get; set; }

    /// <summary>The receiver of AppendEntries (Raft figure 2). <see cref="RaftNode"/> has applied rule 1.</summary>
    public void OnAppendEntries(in RaftMessage message, ReadOnlySpan<LogEntry> entries)
    {
        if (state.Installing is not null || !IsWellFormed(message, entries))
            return;

        // Rule 2: the log must contain the entry before the range.
        if (!IsPrefixShared(message))
        {
            Reject(message);
            return;
        }

        // Trap 9: never append an entry before its term is durable locally. The response reports that the prefix
        // matches, so the leader resends the entries. The response is held until the term is durable.
        var asked = message.RequestsResponse || entries.Length > 0;
        if (!state.IsTermDurable)
            entries = default;
        if (state.IsWitness)
            entries = _gaps.Of(entries, state.Log.EndOffset);

        // Rules 3 and 4: delete conflicting entries, and append the new entries.
        var appended = Take(entries, out var validated);
        state.Validated(LogIndex.Max(validated, message.PrevIndex));

        // Rule 5, trap 6: commit only entries that are known to match this leader's log in this term.
        state.AdvanceCommit(LogIndex.Min(message.CommitIndex, state.ValidatedIndex));

        // New entries are acknowledged once durable. Probes and requests without new entries are acknowledged
        // immediately.
        _ackDue |= appended ? message.RequestsResponse : asked || HasUnreportedProgress;
    }

    /// <summary>
    /// Handles the leader's notice that this replica has lost acknowledged entries, or has been refilled (trap 20).
    /// </summary>
    public void OnSuspicion(in RaftMessage message)
    {
        if (state.IsSuspect && message.SuspectNonce == state.SuspectNonce)
        {
            state.ClearSuspect();
            (_liftedTerm, _liftedSequence) = (message.Term, message.Sequence);
        }
        else if (message.Suspect && (message.Term != _liftedTerm || message.Sequence > _liftedSequence))
        {
            // Ignore delayed messages sent before this replica's suspect state was cleared. If the replica is still
            // suspect, the leader repeats the notice.
            state.MarkSuspect();
        }
    }

    public void OnHeartbeat(in RaftMessage message)
    {
        state.AdvanceCommit(LogIndex.Min(message.CommitIndex, state.ValidatedIndex));
        state.Send(
            Acknowledged(state.Reply(message, RaftMessageKind.HeartbeatResponse)) with
            {
                Sequence = message.Sequence,
            }
        );
    }

    /// <summary>Schedules an acknowledgement because more of the log has become durable.</summary>
    public void OnAckable()
    {
        if (state.Role == RaftRole.Follower && !state.Leader.Node.IsNone)
            _ackDue |= HasUnreportedProgress;
    }

    /// <summary>Requests a new entry from the leader, encoded as a declined leadership transfer.</summary>
    public void RequestEntry()
    {
        if (state.Role != RaftRole.Follower || state.Leader.Node.IsNone)
            return;
        state.Send(
            Acknowledged(state.To(state.Leader, RaftMessageKind.AppendEntriesResponse)) with
            {
                IsFollowerRequest = true,
                Sequence = state.LastSequence,
            }
        );
    }

    /// <summary>Sends one acknowledgement for all requests handled in a pump round.</summary>
    public void Emit()
    {
        if (!_ackDue)
            return;
        _ackDue = false;
        if (state.Role != RaftRole.Follower || state.Leader.Node.IsNone)
            return;
        state.Send(
            Acknowledged(state.To(state.Leader, RaftMessageKind.AppendEntriesResponse)) with
            {
                WantsCommits = WantsCommits,
                Sequence = state.LastSequence,
            }
        );
        (_reportedMatch, _reportedAckable) = (state.ValidatedIndex, AckableMatch);
        (_reportedLeader, _reportedTerm) = (state.Leader, state.Term);
    }

    /// <summary>
    /// Sends the current term to a stale leader so that it steps down (thesis §4.2.3). The response carries only the
    /// term. By the time the response arrives, the receiver may be the leader of the current term, and it must not
    /// mistake this message for the response to a current request.
    /// </summary>
    public void RespondToStaleLeader(in RaftMessage message) =>
        state.Send(state.Reply(message, RaftMessageKind.AppendEntriesResponse) with { Rejected = true });

    public RaftMessage Acknowledged(in RaftMessage response) =>
        response with
        {
            MatchIndex = ReceivedIndex,
            AckableIndex = AckableMatch,
            LastIndex = state.Log.LastIndex,
            LastTerm = state.WitnessedTerm,
            Suspect = state.IsSuspect,
            SuspectNonce = state.SuspectNonce,
        };

    /// <summary>
    /// The highest index that may count toward a commit: validated by the current leader and durable locally (trap 3).
    /// </summary>
    private LogIndex AckableMatch => LogIndex.Min(state.Log.AckableIndex, state.ValidatedIndex);

    /// <summary>
    /// The index reported as received, which drives the leader's flow control. If too many bytes are waiting for the
    /// disk, only the durable index is reported, so the leader pauses until the backlog shrinks.
    /// </summary>
    private LogIndex ReceivedIndex =>
        state.Log.PendingBytes > state.Options.MaxUncommittedBytes ? AckableMatch : state.ValidatedIndex;

    private bool HasUnreportedProgress =>
        _reportedLeader != state.Leader
        || _reportedTerm != state.Term
        || _reportedMatch != state.ValidatedIndex
        || _reportedAckable != AckableMatch;

    private bool IsPrefixShared(in RaftMessage message)
    {
        if (message.PrevIndex > state.CommitIndex)
            return state.Log.Matches(message.PrevIndex, message.PrevTerm);
        RequireAgreement(message.PrevIndex, message.PrevTerm);
        return true;
    }

    /// <summary>
    /// Checks that the leader agrees with a locally committed entry. Raft guarantees this (§5.4.3) unless the leader
    /// was elected by replicas that reported data loss. In that case this replica, a learner without a vote, may hold
    /// the only copy. The replica therefore stops with an error and leaves its log intact rather than merge two
    /// histories or discard one.
    /// </summary>
    private void RequireAgreement(LogIndex index, Term leaderTerm)
    {
        // Entries before the log's boundary have been trimmed, so their terms cannot be compared. Terms never decrease
        // along a log, so a term above the boundary's term means the logs diverged.
        var boundary = state.Log.Boundary;
        var agrees =
            index < boundary ? leaderTerm <= state.Log.TermAt(boundary) : state.Log.TermAt(index) == leaderTerm;
        if (!agrees && state.IsWitness)
            throw new WitnessOvertakenException();
        Invariant.Check(agrees);
    }

    private void Reject(in RaftMessage message)
    {
        // Skip back over all entries with a term higher than the leader's PrevTerm (Raft §5.3, end).
        var hint = state.Log.LastIndexWithTermAtMost(
            message.PrevTerm,
            LogIndex.Min(message.PrevIndex - 1, state.Log.LastIndex)
        );
        hint = LogIndex.Max(hint, state.CommitIndex);
        state.Send(
            Acknowledged(state.Reply(message, RaftMessageKind.AppendEntriesResponse)) with
            {
                Rejected = true,
                PrevIndex = message.PrevIndex,
                HintIndex = hint,
                HintTerm = state.Log.TermAt(hint),
                Sequence = message.Sequence,
            }
        );
    }

    /// <summary>
    /// Skips entries that are already in the log, truncates at the first conflict and appends the rest.
    /// </summary>
    /// <param name="entries">Contiguous entries whose predecessor matches.</param>
    /// <param name="validated">The last index of <paramref name="entries"/> that is now in the log.</param>
    private bool Take(ReadOnlySpan<LogEntry> entries, out LogIndex validated)
    {
        validated = LogIndex.Zero;
        var skipped = 0;
        for (; skipped < entries.Length && entries[skipped].Index <= state.Log.LastIndex; skipped++)
        {
            ref readonly var entry = ref entries[skipped];
            if (entry.LastIndex <= state.CommitIndex)
            {
                RequireAgreement(entry.LastIndex, entry.Term);
                validated = entry.LastIndex;
                continue;
            }

            var overlap = LogIndex.Min(entry.LastIndex, state.Log.LastIndex);
            if (state.Log.TermAt(overlap) != entry.Term)
            {
                Truncate(FirstConflict(entry, overlap));

                // The local log already holds the start of this gap entry, so the entry must be split. Splitting needs
                // the log end offset, which is unknown right after a truncation. Stop here; the offset is known again
                // when the next message arrives.
                if (state.Log.LastIndex >= entry.Index)
                {
                    validated = state.Log.LastIndex;
                    return true;
                }

                break;
            }

            if (overlap < entry.LastIndex)
                return AppendRestOfGap(entry, entries[(skipped + 1)..], out validated);
            validated = entry.LastIndex;
        }

        if (skipped == entries.Length)
            return false;
        AppendAll(entries[skipped..]);
        validated = state.Log.LastIndex;
        return true;
    }

    private bool AppendRestOfGap(in LogEntry gap, ReadOnlySpan<LogEntry> following, out LogIndex validated)
    {
        validated = state.Log.LastIndex;
        if (!state.Log.IsEndOffsetKnown)
            return true;
        var next = state.Log.LastIndex + 1;
        state.Log.Append(
            gap with
            {
                Index = next,
                IndexSpan = (int)(gap.LastIndex - next + 1),
                BaseOffset = state.Log.EndOffset,
                RecordSpan = gap.EndOffset - state.Log.EndOffset,
            }
        );
        AppendAll(following);
        validated = state.Log.LastIndex;
        return true;
    }

    private LogIndex FirstConflict(in LogEntry entry, LogIndex overlap)
    {
        // A gap entry may start before the local log does.
        var first = LogIndex.Max(entry.Index, state.Log.Boundary);
        if (entry.IndexSpan == 1 || state.Log.TermAt(first) != entry.Term)
            return LogIndex.Max(entry.Index, state.CommitIndex + 1);

        // This is a gap entry, which covers a single term. The local entries after the shared prefix have a higher
        // term.
        return state.Log.LastIndexWithTermAtMost(entry.Term, overlap) + 1;
    }

    private void Truncate(LogIndex from)
    {
        if (state.IsWitness)
            throw new WitnessOvertakenException();

        // Trap 7: truncate only on a term conflict, and never truncate committed entries.
        Invariant.Check(from > state.CommitIndex);
        state.Log.TruncateFrom(from);
        if (state.Membership.Truncate(from))
            state.ConfigurationChanged = true;
    }

    private void AppendAll(ReadOnlySpan<LogEntry> entries)
    {
        foreach (ref readonly var entry in entries)
        {
            state.Log.Append(entry);
            if (entry.Kind != EntryKind.Configuration)
                continue;
            Invariant.Check(RaftConfiguration.TryRead(entry.PayloadSpan, out var configuration));
            state.Membership.Append(entry.Index, configuration!);
            state.ConfigurationChanged = true;
        }
    }

    /// <summary>Validates a peer's message and entries before they are used.</summary>
    private static bool IsWellFormed(in RaftMessage message, ReadOnlySpan<LogEntry> entries)
    {
        if (message.PrevIndex < LogIndex.Zero || message.PrevTerm > message.Term || message.CommitIndex < LogIndex.Zero)
            return false;
        var (index, term) = (message.PrevIndex, message.PrevTerm);
        for (var i = 0; i < entries.Length; i++)
        {
            ref readonly var entry = ref entries[i];

            // The first entry may be a gap that starts before the range, because the sender's log reader cannot split a
            // gap.
            var continues =
                entry.Index == index + 1
                || (i == 0 && entry.IndexSpan > 1 && entry.Index <= index && entry.LastIndex > index);
            if (!continues || entry.Term < term || entry.Term > message.Term)
                return false;
            if (entry.IndexSpan < 1 || entry.RecordSpan < 0 || entry.Kind == EntryKind.None)
                return false;
            if (entry.IndexSpan > 1 && entry.Kind != EntryKind.Gap)
                return false;
            if (i > 0 && entry.BaseOffset != entries[i - 1].EndOffset)
                return false;
            if (entry.Kind == EntryKind.Configuration && !RaftConfiguration.TryRead(entry.PayloadSpan, out _))
                return false;
            (index, term) = (entry.LastIndex, entry.Term);
        }

        return true;
    }
}
