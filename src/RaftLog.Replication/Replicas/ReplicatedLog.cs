using System.Buffers;
using RaftLog.Primitives;
using RaftLog.Raft;
using RaftLog.Records;
using RaftLog.Storage.Log;

namespace RaftLog.Replication.Replicas;

/// <summary>
/// A replica's log with its state machine, commit index and health. Appended entries are applied immediately, truncated
/// entries are rolled back, and committed entries become visible. Used only on the pump unless noted.
/// </summary>
internal sealed class ReplicatedLog
{
    /// <summary>
    /// A clean shutdown saves the state only if the bytes appended since the last save reach the usual save interval
    /// divided by this number. Idle partitions therefore write nothing.
    /// </summary>
    private const int StateIntervalParts = 64;

    private readonly PartitionLog _log;
    private readonly IReplicatedState _state;

    private readonly RaftNode _node;
    private readonly TimeProvider _time;
    private readonly long _stateIntervalBytes;
    private readonly Queue<AppendedEntry> _uncommitted = new();
    private LogIndex _replayedIndex;

    // Entry offsets are tracked starting at this index. A lower commit index does not determine the high watermark.
    private LogIndex _recoveredEnd;

    // Bytes appended since the last saved state or snapshot.
    private long _bytesSinceState;

    internal ReplicatedLog(
        PartitionLog log,
        IReplicatedState state,
        StateReplay replay,
        RaftNode node,
        TimeProvider time,
        long stateIntervalBytes
    )
    {
        (_log, _state, _node, _time, _stateIntervalBytes) = (log, state, node, time, stateIntervalBytes);
        (CommitIndex, HighWatermark) = (node.CommitIndex, log.FirstOffset);
        _replayedIndex = _recoveredEnd = log.LastIndex;
        _uncommitted.Enqueue(new AppendedEntry(log.LastIndex, log.EndOffset));
        (Replayer, _bytesSinceState) = (replay, replay.BytesReplayed);
    }

    /// <summary>The files. Thread-safe to read.</summary>
    internal PartitionLog Store => _log;

    /// <summary>The display name, such as <c>orders-0</c>. Thread-safe.</summary>
    internal string Name => ReplicaFolders.NameOf(_log.Directory);

    /// <summary>True for a witness, which holds no records and never leads (ADR 0012). Thread-safe.</summary>
    internal bool IsWitness => _log.Group.IsForWitness;

    /// <summary>Knows the corrupt entries that the state lacks.</summary>
    internal StateReplay Replayer { get; }

    /// <summary>Starts the repair of corruption that a read has found. Thread-safe.</summary>
    internal required Action<LogCorruption> ReportCorruption { get; init; }

    internal ReplicaHealth Health { get; set; }

    /// <summary>
    /// True once the replica has failed, is closed for corruption or was closed. It never runs again.
    /// </summary>
    internal bool IsStopped => Health >= ReplicaHealth.Failed;

    internal Term Term => _node.Term;

    /// <summary>True while this replica leads. False after a stop, although the core keeps its last role.</summary>
    internal bool IsLeader => _node.IsLeader && !IsStopped;

    /// <summary>The known leader; none once the replica has stopped.</summary>
    internal NodeId LeaderId => IsStopped ? NodeId.None : _node.LeaderId;

    /// <summary>
    /// True for a running leader that has committed an entry in its term, and so may serve reads (Raft §8).
    /// </summary>
    internal bool CanServe => IsLeader && _node.HasCommittedOwnTerm;

    /// <summary>True on a leader that can commit records only with the help of a full disk.</summary>
    internal bool LacksSpaceToCommit => !_node.HasSpaceForRecords(replicasMin: 1);

    /// <summary>The worst level among the disks of the members that store records.</summary>
    internal SpaceLevel WorstSpaceLevel =>
        _node.SpaceLevels.Count == 0
            ? SpaceLevel.Sufficient
            : _node
                .Configuration.AllMembers()
                .Max(member => member.IsWitness ? default : _node.SpaceLevels.GetValueOrDefault(member.Node));

    /// <summary>
    /// True if an announced trim covers the whole log. The next entry from the leader then starts a segment, as the
    /// trim entry would.
    /// </summary>
    internal bool IsTrimmedWhole { get; set; }

    internal LogIndex CommitIndex { get; private set; }

    /// <summary>The exclusive end of the offsets known to be committed.</summary>
    internal Offset HighWatermark { get; private set; }

    /// <summary>False after startup, until a commit establishes the high watermark.</summary>
    internal bool KnowsHighWatermark => _recoveredEnd <= CommitIndex;

    /// <summary>
    /// True from <see cref="ResetTo"/> until <see cref="ReplacementIsDurable"/>, while a crash could still undo the
    /// reset to a snapshot.
    /// </summary>
    internal bool IsBeingReplaced { get; private set; }

    /// <summary>
    /// The last index applied to the state. A leader's proposals are applied before they reach the log.
    /// </summary>
    internal LogIndex ReplayedIndex => _replayedIndex;

    /// <summary>See <see cref="IReplicatedState.CleanedByAll"/>.</summary>
    internal Offset CleanedByAll => _state.CleanedByAll;

    /// <summary>The wall clock that dates entries. Thread-safe.</summary>
    internal long NowMs => _time.GetUtcNow().ToUnixTimeMilliseconds();

    /// <summary>
    /// Applies an entry to the state. A leader does this when proposing, so that the next command in the round sees it.
    /// </summary>
    internal void Replay(in LogEntry entry)
    {
        _state.Replay(entry, entry.PayloadSpan);
        _replayedIndex = entry.LastIndex;
    }

    internal void Append(ReadOnlySpan<LogEntry> entries)
    {
        var start = 0;

        // Segment age uses the local clock. The append times of old entries would be far from a new segment's creation
        // time.
        var nowMs = entries.IsEmpty ? 0 : NowMs;
        for (var i = 0; i < entries.Length; i++)
        {
            ref readonly var entry = ref entries[i];
            if (entry.Index > _replayedIndex)
            {
                if (i > start && entry.Kind == EntryKind.Data && _log.AwaitsFirstBatch)
                {
                    _log.Append(entries[start..i]);
                    start = i;
                }

                // The entry has not been applied yet, because it did not go through Propose. It came from the leader,
                // or is a no-op or configuration entry that the Raft core created.
                var freesTheLog = FreesTheLog(entry.Kind, entry.PayloadSpan, entry.BaseOffset);
                IsTrimmedWhole = false;
                if (
                    _log.ShouldRollBefore(
                        entry.PayloadLength,
                        nowMs,
                        freesTheLog,
                        TimestampOf(entry.Kind, entry.PayloadSpan)
                    )
                )
                {
                    _log.Append(entries[start..i]);
                    start = i;
                    Roll(freesTheLog);
                }

                Replay(entry);
            }

            _uncommitted.Enqueue(new AppendedEntry(entry.LastIndex, entry.EndOffset));
            _bytesSinceState += entry.PayloadLength;
        }

        if (start < entries.Length)
            _log.Append(entries[start..]);
    }

    /// <summary>True if the segment must be rolled before an entry is proposed.</summary>
    /// <param name="kind">The entry's kind.</param>
    /// <param name="payload">The entry's payload.</param>
    /// <param name="bytesBefore">The size of earlier proposals that are not in the log yet.</param>
    /// <param name="nowMs">The entry's append time.</param>
    /// <param name="freesTheLog">True if the new segment allows all earlier segments to be deleted.</param>
    internal bool IsFullFor(EntryKind kind, Payload? payload, long bytesBefore, long nowMs, out bool freesTheLog)
    {
        var bytes = payload is null ? default : payload.Span;
        freesTheLog = payload is not null && FreesTheLog(kind, bytes, _log.EndOffset);
        return _log.ShouldRollBefore(
            bytes.Length + bytesBefore,
            nowMs,
            freesTheLog,
            payload is null ? null : TimestampOf(kind, bytes)
        );
    }

    /// <summary>
    /// Starts a new segment. A snapshot is written only after the log has grown by at least the snapshot's size, so
    /// snapshots never take more space than the log. With many producers and few writes, most segments therefore have
    /// no snapshot. In a compacted log every segment gets a snapshot, which is dropped when segments are merged.
    /// </summary>
    internal void Roll(bool freesTheLog)
    {
        var nowMs = NowMs;
        if (!freesTheLog && !_log.Options.IsCompacted && _log.BytesSinceSnapshot < _state.SnapshotBytes)
        {
            _log.RollWithoutSnapshot(nowMs);
            return;
        }

        var snapshot = new ArrayBufferWriter<byte>();
        _state.WriteSnapshot(snapshot);

        // Exclude a configuration that will be appended after the roll. The log then supplies the earlier
        // configurations.
        ConfigurationEntry? configuration =
            _node.ConfigurationIndex > _log.LastIndex
                ? null
                : new ConfigurationEntry(_node.ConfigurationIndex, _node.Configuration.ToBytes());
        _log.Roll(snapshot.WrittenMemory, configuration, nowMs);
        _bytesSinceState = 0;
    }

    /// <param name="from">The first index to drop.</param>
    /// <param name="replacements">
    /// The replacement entries. The first one's base offset is the new log end offset.
    /// </param>
    /// <param name="cleanedEnd">The offset up to which this log is known to be compacted.</param>
    internal void Truncate(LogIndex from, ReadOnlySpan<LogEntry> replacements, Offset cleanedEnd)
    {
        RequireUncompacted(from, replacements, Offset.Max(cleanedEnd, _state.CompactionEnd));
        if (replacements.IsEmpty)
        {
            _log.TruncateFrom(from);
        }
        else
        {
            Invariant.Check(replacements[0].Index == from);
            _log.TruncateFrom(from, replacements[0].BaseOffset);
        }

        for (var i = _uncommitted.Count; i > 0; i--)
        {
            var entry = _uncommitted.Dequeue();
            if (entry.LastIndex < from)
                _uncommitted.Enqueue(entry);
        }

        if (_recoveredEnd >= from)
        {
            _recoveredEnd = from - 1;

            // This index may have been committed earlier, while its end offset was still unknown. If so, update the
            // high watermark now.
            if (_recoveredEnd == CommitIndex)
                HighWatermark = Offset.Max(HighWatermark, _log.EndOffset);
            else
                _uncommitted.Enqueue(new AppendedEntry(_recoveredEnd, _log.EndOffset));
        }

        // This reads the entries after the newest snapshot. The pump has moved to a thread that may block.
        Replayer.RestoreToLogEnd();
        (_replayedIndex, _bytesSinceState) = (_log.LastIndex, Replayer.BytesReplayed);
    }

    /// <summary>Advances the commit index to <paramref name="index"/> and updates the high watermark.</summary>
    internal void Commit(LogIndex index)
    {
        Invariant.Check(index <= _log.LastIndex);
        CommitIndex = index;
        while (_uncommitted.TryPeek(out var entry) && entry.LastIndex <= index)
        {
            HighWatermark = Offset.Max(HighWatermark, entry.EndOffset);
            _uncommitted.Dequeue();
        }

        if (index >= _log.LastIndex)
            HighWatermark = Offset.Max(HighWatermark, _log.EndOffset);
        _state.Committed(index);
    }

    /// <summary>
    /// Replaces the log and state with a leader's snapshot. Its contents count as committed at the next
    /// <see cref="Commit"/>.
    /// </summary>
    internal void ResetTo(LogSnapshot snapshot)
    {
        // A witness needs only the terms.
        if (IsWitness)
            snapshot = snapshot with { State = default };
        _log.ResetTo(snapshot, NowMs);
        _state.Restore(snapshot.LastIndex, snapshot.State.Span);
        _replayedIndex = _recoveredEnd = snapshot.LastIndex;
        _uncommitted.Clear();
        IsBeingReplaced = true;
    }

    internal void ReplacementIsDurable() => IsBeingReplaced = false;

    /// <summary>Asserts the order of the log's positions.</summary>
    internal void CheckInvariants()
    {
        Invariant.Check(CommitIndex <= _log.LastIndex);
        Invariant.Check(_log.FirstOffset <= _log.EndOffset);
        Invariant.Check(HighWatermark <= _log.EndOffset);
    }

    /// <summary>
    /// Returns the state to save between segment rolls, or null if no save is due. Reopening and truncation replay from
    /// the saved state instead of from the start of a large segment.
    /// </summary>
    /// <param name="isEnd">True during a clean shutdown.</param>
    internal LogSnapshot? TakeDueState(bool isEnd = false)
    {
        // Every pump round calls this, so the costly size of the state is computed last.
        var intervalBytes = isEnd ? _stateIntervalBytes / StateIntervalParts : _stateIntervalBytes;
        if (_bytesSinceState < intervalBytes || _bytesSinceState < _state.SnapshotBytes)
            return null;
        if (IsBeingReplaced || _replayedIndex != _log.LastIndex || _log.LastIndex < _log.FirstIndex)
            return null;
        var bytes = new ArrayBufferWriter<byte>();
        _state.WriteSnapshot(bytes);
        _bytesSinceState = 0;
        return _log.DescribeState(bytes.WrittenMemory);
    }

    /// <summary>
    /// Throws if a truncation reaches compacted entries. Only committed entries are compacted, so a leader that
    /// truncates them was elected after data loss (ADR 0006). Compaction may have removed local records because of
    /// newer records that are now lost, while that leader still has the older records. No prefix of the local log can
    /// therefore be reused.
    /// </summary>
    private void RequireUncompacted(LogIndex from, ReadOnlySpan<LogEntry> replacements, Offset compactedEnd)
    {
        if (compactedEnd == Offset.Zero)
            return;

        // A rewritten segment beyond the compacted range was rewritten by a repair, and a repair changes no entry.
        var segments = _log.SegmentBoundaries;
        var last = Array.FindLastIndex(segments, segment => segment.IsRewritten && segment.BaseOffset < compactedEnd);
        var cutsRewritten = last >= 0 && last + 1 < segments.Length && from < segments[last + 1].FirstIndex;
        if (!cutsRewritten && (replacements.IsEmpty ? OffsetAt(from) : replacements[0].BaseOffset) >= compactedEnd)
            return;
        throw new LogCorruptException(
            new LogCorruption(
                CorruptionKind.Diverged,
                _log.Directory,
                0,
                from,
                "the leader lacks entries that were compacted here"
            )
        );
    }

    private Offset OffsetAt(LogIndex index)
    {
        using var lease = new EntryLease();
        return _log.ReadEntries(index, index, 1, lease) == LogReadStatus.Hit
            ? lease.Entries[0].BaseOffset
            : _log.EndOffset;
    }

    /// <summary>
    /// True if the entry trims the whole log, and the log is at least as large as the snapshot that would replace it.
    /// </summary>
    private bool FreesTheLog(EntryKind kind, ReadOnlySpan<byte> payload, Offset endOffset) =>
        (IsTrimmedWhole || _state.TrimsWholeLog(kind, payload, endOffset)) && _log.Bytes >= _state.SnapshotBytes;

    private static long? TimestampOf(EntryKind kind, ReadOnlySpan<byte> payload) =>
        kind == EntryKind.Data ? new RecordBatchHeader(payload).MaxTimestamp : null;

    private readonly record struct AppendedEntry(LogIndex LastIndex, Offset EndOffset);
}
