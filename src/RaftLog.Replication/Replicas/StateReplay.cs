using System.Buffers;
using RaftLog.Primitives;
using RaftLog.Storage.Log;
using RaftLog.Storage.Log.Maintenance;
using RaftLog.Storage.Log.Reading;

namespace RaftLog.Replication.Replicas;

/// <summary>
/// Replays a state machine from a snapshot to the log end. If the state tolerates missing entries, corrupt ranges are
/// skipped and recorded on disk, so that the state and its snapshots are rebuilt after the repair. Blocks.
/// </summary>
internal sealed class StateReplay(PartitionLog log, IReplicatedState state)
{
    private readonly SortedSet<LogIndex> _skipped = [];

    /// <summary>Payload bytes since the last snapshot or saved state.</summary>
    internal long BytesReplayed { get; private set; }

    /// <summary>
    /// True if the state lacks corrupt entries between <paramref name="from"/> (inclusive) and <paramref name="end"/>
    /// (exclusive).
    /// </summary>
    internal bool LacksEntries(LogIndex from, LogIndex end) => _skipped.Any(index => index >= from && index < end);

    /// <summary>A copy of the indexes for <see cref="StateRepair.TrySaveSkipped"/>.</summary>
    internal IReadOnlyList<LogIndex> Skipped => [.. _skipped];

    /// <summary>
    /// Adds the ranges that the state itself shows as skipped. This is needed because the on-disk record of skipped
    /// entries may be lost, and release 0.1.0 did not write that record.
    /// </summary>
    internal void RecordUndecided(IEnumerable<LogCorruption> ranges) =>
        _skipped.UnionWith(
            ranges.Where(range => state.HasSkippedRecords(range.Offset)).Select(static range => range.Index)
        );

    /// <summary>
    /// Notes that a repair has put other entries at <paramref name="index"/> than the state may have replayed, so that
    /// the state is rebuilt. Does not block.
    /// </summary>
    internal void Invalidate(LogIndex index) => _skipped.Add(index);

    /// <summary>True if a repaired block has a marker that a discard may have written. Does not block.</summary>
    internal bool HasForcedAbort(EntryBlock block) =>
        state is ITransactionalState transactional
        && block.Entries.Any(each => transactional.IsForcedAbort(each.Entry, each.Payload.Span));

    /// <summary>
    /// Returns a second state that follows the entries of a segment's repaired copy; null without transactions.
    /// </summary>
    /// <param name="first">The segment's first index.</param>
    internal ITransactionalState? Follow(SegmentRepair repair, LogIndex first)
    {
        if ((state as ITransactionalState)?.CreateEmpty() is not { } follower)
            return null;
        var snapshot = SnapshotBefore(first, newerThan: LogIndex.Zero);
        var lastIndex = snapshot?.LastIndex ?? LogIndex.Zero;
        follower.Restore(lastIndex, snapshot is null ? default : snapshot.State.Span);
        repair.Observe(LogIndex.Max(lastIndex + 1, log.FirstIndex), follower.Replay);
        return follower;
    }

    /// <summary>Restores the state when the log is opened.</summary>
    /// <param name="snapshot">The newest readable snapshot.</param>
    /// <param name="corrupt">Receives the corrupt ranges that the state lacks.</param>
    /// <exception cref="LogCorruptException">The state needs a corrupt entry.</exception>
    internal void RestoreAtOpen(LogSnapshot? snapshot, List<LogCorruption> corrupt)
    {
        if (state.MayLackEntries)
            _skipped.UnionWith(
                log.Repairer.States.ReadSkipped().Where(index => index >= log.FirstIndex && index <= log.LastIndex)
            );
        var repaired = _skipped.Where(index => IsIntact(index, corrupt)).ToList();
        if (repaired.Count > 0 && TryRebuildSnapshots(repaired[0], corrupt))
            return;
        _skipped.ExceptWith(repaired);
        var saved = log.ReadSavedState();
        Restore(saved?.LastIndex > (snapshot?.LastIndex ?? LogIndex.Zero) ? saved : snapshot, corrupt);
    }

    /// <summary>Restores the state as of the end of the log, as after a truncation.</summary>
    /// <inheritdoc cref="RestoreAtOpen" path="/exception"/>
    internal void RestoreToLogEnd()
    {
        _skipped.RemoveWhere(index => index > log.LastIndex);
        var saved = log.ReadSavedState();
        Restore(SnapshotBefore(log.LastIndex + 1, newerThan: saved?.LastIndex ?? LogIndex.Zero) ?? saved, corrupt: []);
    }

    private void Restore(LogSnapshot? snapshot, List<LogCorruption> corrupt)
    {
        var known = _skipped.Count;
        Replay(snapshot, corrupt, beforeEntry: null);
        if (_skipped.Count > known)
            log.Repairer.States.TrySaveSkipped(Skipped);
    }

    /// <summary>
    /// Replays from the snapshot before a repaired entry, and rewrites every later snapshot. False if that snapshot is
    /// lost.
    /// </summary>
    private bool TryRebuildSnapshots(LogIndex repaired, List<LogCorruption> corrupt)
    {
        var snapshot = SnapshotBefore(repaired, newerThan: LogIndex.Zero);
        if (snapshot is null && log.FirstIndex.Value > 1)
            return false;
        var start = (snapshot?.LastIndex ?? LogIndex.Zero) + 1;
        var later = new Queue<LogIndex>(
            log.SegmentBoundaries.Where(segment => segment.HasSnapshot && segment.FirstIndex > start)
                .Select(static segment => segment.FirstIndex)
        );
        _skipped.RemoveWhere(index => index >= start);
        Replay(snapshot, corrupt, WriteSnapshotsUpTo);
        WriteSnapshotsUpTo(log.LastIndex + 1);
        log.Repairer.States.DeleteSavedStates();

        // Save this last, so that the rebuild is repeated after a crash.
        log.Repairer.States.TrySaveSkipped(Skipped);
        return true;

        void WriteSnapshotsUpTo(LogIndex index)
        {
            while (later.TryPeek(out var first) && first <= index)
            {
                var bytes = new ArrayBufferWriter<byte>();
                state.WriteSnapshot(bytes);
                log.Repairer.States.ReplaceSnapshotState(later.Dequeue(), bytes.WrittenMemory);
                BytesReplayed = 0;
            }
        }
    }

    private void Replay(LogSnapshot? snapshot, List<LogCorruption> corrupt, Action<LogIndex>? beforeEntry)
    {
        var lastIndex = snapshot?.LastIndex ?? LogIndex.Zero;
        BytesReplayed = 0;
        state.Restore(lastIndex, snapshot is null ? default : snapshot.State.Span);
        var end = log.Replay(lastIndex + 1, Visit, state.MayLackEntries ? Skip : null);
        Invariant.Check(end == log.LastIndex + 1);

        void Visit(in LogEntry entry, ReadOnlySpan<byte> payload)
        {
            beforeEntry?.Invoke(entry.Index);
            BytesReplayed += payload.Length;
            state.Replay(entry, payload);
        }

        void Skip(LogCorruption corruption)
        {
            beforeEntry?.Invoke(corruption.Index);
            corrupt.Add(corruption);
            _skipped.Add(corruption.Index);
            if (corruption.HidesRecords)
                state.OnRecordsSkipped(corruption.Offset);
        }
    }

    /// <summary>
    /// The newest readable snapshot that ends before <paramref name="index"/> and not before
    /// <paramref name="newerThan"/>.
    /// </summary>
    private LogSnapshot? SnapshotBefore(LogIndex index, LogIndex newerThan)
    {
        foreach (
            var segment in log
                .SegmentBoundaries.Reverse()
                .Where(segment => segment.FirstIndex <= index && segment.FirstIndex > newerThan)
        )
        {
            // The file may be left over from a truncated segment. A matching term proves that it is valid (log
            // matching).
            if (
                log.ReadSnapshot(segment.FirstIndex) is { } snapshot
                && snapshot.LastTerm == log.TermAt(snapshot.LastIndex)
            )
                return snapshot;
        }

        return null;
    }

    private bool IsIntact(LogIndex index, List<LogCorruption> corrupt)
    {
        using var lease = new EntryLease();
        try
        {
            return log.ReadEntries(index, index, 1, lease) == LogReadStatus.Hit;
        }
        catch (LogCorruptException e)
        {
            corrupt.Add(e.Corruption);
            return false;
        }
    }
}
