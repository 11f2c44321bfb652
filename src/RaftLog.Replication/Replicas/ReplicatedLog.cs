using System.Buffers;
using RaftLog.Primitives;
using RaftLog.Raft;
using RaftLog.Records;
using RaftLog.Storage.Log;

namespace RaftLog.Replication.Replicas;

/// <summary>
/// A replica's log together with the state machine that is replayed from it: what is appended is in the state at once, what is truncated is taken
/// back, and what is committed may be shown. For the pump only.
/// </summary>
internal sealed class ReplicatedLog
{
    /// <summary>At an orderly end this part of the usual interval is enough: thousands of idle partitions have nothing to write.</summary>
    private const int StateIntervalParts = 64;

    private readonly PartitionLog _log;
    private readonly IReplicatedState _state;
    private readonly StateReplay _replay;
    private readonly RaftNode _node;
    private readonly TimeProvider _time;
    private readonly long _stateIntervalBytes;
    private readonly Queue<AppendedEntry> _uncommitted = new();
    private LogIndex _replayedIndex;

    // From here on the offset of each entry is known. A commit before it does not tell how far consumers may read.
    private LogIndex _recoveredEnd;

    // Appended since the state was last saved, or written into a snapshot.
    private long _bytesSinceState;

    internal ReplicatedLog(RecoveredReplica recovered, IReplicatedState state, RaftNode node, TimeProvider time, long stateIntervalBytes)
    {
        (_log, _state, _node, _time, _stateIntervalBytes) = (recovered.Log, state, node, time, stateIntervalBytes);
        CommitIndex = recovered.Restored.CommitIndex;
        HighWatermark = _log.FirstOffset;
        _replayedIndex = _recoveredEnd = _log.LastIndex;
        _uncommitted.Enqueue(new AppendedEntry(_log.LastIndex, _log.EndOffset));
        (_replay, _bytesSinceState) = (recovered.Replay, recovered.Replay.BytesReplayed);
    }

    /// <summary>The last committed entry.</summary>
    internal LogIndex CommitIndex { get; private set; }

    /// <summary>The exclusive end of what is known to be committed.</summary>
    internal Offset HighWatermark { get; private set; }

    /// <summary>False after a start, until a commit says how far consumers may read.</summary>
    internal bool KnowsHighWatermark => _recoveredEnd <= CommitIndex;

    /// <summary>
    /// True from <see cref="ResetTo"/> until <see cref="ReplacementIsDurable"/>: the log is empty behind a snapshot, and a crash may still take that
    /// back.
    /// </summary>
    internal bool IsBeingReplaced { get; private set; }

    /// <summary>What the state rests on; a leader's proposals are in it before they are in the log.</summary>
    internal LogIndex ReplayedIndex => _replayedIndex;

    /// <summary>See <see cref="IReplicatedState.CleanedByAll"/>.</summary>
    internal Offset CleanedByAll => _state.CleanedByAll;

    private long NowMs => _time.GetUtcNow().ToUnixTimeMilliseconds();

    /// <summary>Takes a leader's proposal into the state, so that the next decision of the same round sees it.</summary>
    internal void Replay(in LogEntry entry)
    {
        _state.Replay(entry, entry.PayloadSpan);
        _replayedIndex = entry.LastIndex;
    }

    internal void Append(ReadOnlySpan<LogEntry> entries)
    {
        var start = 0;

        // Segments are as old as this replica made them. By their own time, old entries would each seem far from the segment that was just begun.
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

                // Not proposed here: a follower's entry, or the core's own no-op or configuration.
                var freesTheLog = FreesTheLog(entry.Kind, entry.PayloadSpan, entry.BaseOffset);
                if (_log.ShouldRollBefore(entry.PayloadLength, nowMs, freesTheLog, TimestampOf(entry.Kind, entry.PayloadSpan)))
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

        if (start < entries.Length) _log.Append(entries[start..]);
    }

    /// <summary>True when an entry that is about to be proposed belongs into another segment.</summary>
    /// <param name="kind">Its kind.</param>
    /// <param name="payload">Its payload.</param>
    /// <param name="bytesBefore">What was proposed before it and is not in the log yet.</param>
    /// <param name="nowMs">Its append time.</param>
    /// <param name="freesTheLog">True when that segment is to stand for all before it.</param>
    internal bool IsFullFor(EntryKind kind, Payload? payload, long bytesBefore, long nowMs, out bool freesTheLog)
    {
        var bytes = payload is null ? default : payload.Span;
        freesTheLog = payload is not null && FreesTheLog(kind, bytes, _log.EndOffset);
        return _log.ShouldRollBefore(bytes.Length + bytesBefore, nowMs, freesTheLog, payload is null ? null : TimestampOf(kind, bytes));
    }

    /// <summary>
    /// Begins another segment. Each snapshot is preceded by at least as many bytes of log, so that all of them together never take more than
    /// what they describe: where many producers wrote and little is written since, most segments have none. Those of a compacted log all have
    /// one, and lose it when they are merged.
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

        // A configuration that is appended only after the roll is none of the snapshot's; the log then knows those before it.
        ConfigurationEntry? configuration = _node.ConfigurationIndex > _log.LastIndex
            ? null
            : new ConfigurationEntry(_node.ConfigurationIndex, _node.Configuration.ToBytes());
        _log.Roll(snapshot.WrittenMemory, configuration, nowMs);
        _bytesSinceState = 0;
    }

    /// <param name="from">The first index to drop.</param>
    /// <param name="replacements">What takes their place: the first says at which offset the log ends.</param>
    /// <param name="cleanedEnd">How far this log is known to be compacted.</param>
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
            if (entry.LastIndex < from) _uncommitted.Enqueue(entry);
        }

        if (_recoveredEnd >= from)
        {
            _recoveredEnd = from - 1;

            // The commit may have been reported before, while its offset was still unknown.
            if (_recoveredEnd == CommitIndex) HighWatermark = Offset.Max(HighWatermark, _log.EndOffset);
            else _uncommitted.Enqueue(new AppendedEntry(_recoveredEnd, _log.EndOffset));
        }

        // Rare, and short: what is read lies after the newest snapshot, mostly in the page cache.
        _replay.RestoreAfterTruncation();
        (_replayedIndex, _bytesSinceState) = (_log.LastIndex, _replay.BytesReplayed);
    }

    /// <summary>Everything up to <paramref name="index"/> (inclusive) is committed.</summary>
    internal void Commit(LogIndex index)
    {
        Invariant.Check(index <= _log.LastIndex);
        CommitIndex = index;
        while (_uncommitted.TryPeek(out var entry) && entry.LastIndex <= index)
        {
            HighWatermark = Offset.Max(HighWatermark, entry.EndOffset);
            _uncommitted.Dequeue();
        }

        if (index >= _log.LastIndex) HighWatermark = Offset.Max(HighWatermark, _log.EndOffset);
        _state.Committed(index);
    }

    /// <summary>Takes a leader's snapshot in place of all there is; what is in it counts as committed with the next <see cref="Commit"/>.</summary>
    internal void ResetTo(LogSnapshot snapshot)
    {
        // A witness needs the terms alone.
        if (_log.Group.IsForWitness) snapshot = snapshot with { State = default };
        _log.ResetTo(snapshot, NowMs);
        _state.Restore(snapshot.LastIndex, snapshot.State.Span);
        _replayedIndex = _recoveredEnd = snapshot.LastIndex;
        _uncommitted.Clear();
        IsBeingReplaced = true;
    }

    internal void ReplacementIsDurable() => IsBeingReplaced = false;

    /// <summary>
    /// The state to save between two rolls, null when that is not due: a replica that is opened again, or truncates, reads its log from there on, and
    /// not from where a segment of a gigabyte began.
    /// </summary>
    /// <param name="isEnd">True for the last thing a group does in an orderly end.</param>
    internal LogSnapshot? TakeDueState(bool isEnd = false)
    {
        if (_bytesSinceState < Math.Max(isEnd ? _stateIntervalBytes / StateIntervalParts : _stateIntervalBytes, _state.SnapshotBytes)) return null;
        if (IsBeingReplaced || _replayedIndex != _log.LastIndex || _log.LastIndex < _log.FirstIndex) return null;
        var bytes = new ArrayBufferWriter<byte>();
        _state.WriteSnapshot(bytes);
        _bytesSinceState = 0;
        return _log.DescribeState(bytes.WrittenMemory);
    }

    /// <summary>
    /// Only committed entries are compacted, so a leader that contradicts one was elected after a loss (ADR 0006). It may still have records that went here
    /// for the sake of those that are lost: no part of this log is its log.
    /// </summary>
    private void RequireUncompacted(LogIndex from, ReadOnlySpan<LogEntry> replacements, Offset compactedEnd)
    {
        if (compactedEnd == Offset.Zero) return;

        // Rewritten segments beyond the compacted part were repaired, which changes no entry.
        var segments = _log.SegmentBoundaries;
        var last = Array.FindLastIndex(segments, segment => segment.IsRewritten && segment.BaseOffset < compactedEnd);
        var cutsRewritten = last >= 0 && last + 1 < segments.Length && from < segments[last + 1].FirstIndex;
        if (!cutsRewritten && (replacements.IsEmpty ? OffsetAt(from) : replacements[0].BaseOffset) >= compactedEnd) return;
        throw new LogCorruptException(new LogDamage(DamageKind.Overtaken, _log.Directory, 0, from, "the leader lacks entries that were compacted here"));
    }

    private Offset OffsetAt(LogIndex index)
    {
        using var lease = new EntryLease();
        return _log.ReadEntries(index, index, 1, lease) == LogReadStatus.Hit ? lease.Entries[0].BaseOffset : _log.EndOffset;
    }

    /// <summary>True when all that is before an entry may go for it, and takes more room than the snapshot that would take its place.</summary>
    private bool FreesTheLog(EntryKind kind, ReadOnlySpan<byte> payload, Offset endOffset) =>
        _state.ForgetsAll(kind, payload, endOffset) && _log.Bytes >= _state.SnapshotBytes;

    private static long? TimestampOf(EntryKind kind, ReadOnlySpan<byte> payload) =>
        kind == EntryKind.Data ? new RecordBatchHeader(payload).MaxTimestamp : null;

    private readonly record struct AppendedEntry(LogIndex LastIndex, Offset EndOffset);
}
