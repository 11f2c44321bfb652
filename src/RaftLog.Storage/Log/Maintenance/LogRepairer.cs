using RaftLog.Primitives;
using RaftLog.Storage.Disks;
using RaftLog.Storage.Log.Format;
using RaftLog.Storage.Log.Reading;
using RaftLog.Storage.Log.Scanning;

namespace RaftLog.Storage.Log.Maintenance;

/// <summary>
/// Finds the corrupt ranges of a log and replaces their segments (docs/internals/log-format.md, Rewritten segments). It
/// also works on a log that was closed with <see cref="CloseLog"/>. Calls block unless stated otherwise.
/// </summary>
public sealed class LogRepairer
{
    private readonly PartitionLog _log;
    private readonly LogState _state;
    private readonly SegmentFiles _files;
    private readonly PayloadPool _pool;
    private volatile SegmentRepair? _repair;
    private volatile bool _isStopped;

    internal LogRepairer(PartitionLog log, LogState state, SegmentFiles files, LiveOptions options, PayloadPool pool)
    {
        (_log, _state, _files, _pool) = (log, state, files, pool);
        Reader = new LogReader(state, files, options, pool) { ReadsCorruptLog = true };
        States = new StateRepair(log, files);
    }

    /// <summary>
    /// True from <see cref="Begin"/> to the end of that repair. Compaction waits meanwhile. Never blocks.
    /// </summary>
    public bool IsRepairing => _repair is not null;

    /// <summary>False once the log is closed, unless it was closed for a repair. Never blocks.</summary>
    public bool IsAvailable => !_isStopped;

    /// <summary>The stored state machine snapshots, which a repair may make stale.</summary>
    public StateRepair States { get; }

    internal LogReader Reader { get; }

    /// <summary>The lock that repair shares with compaction, because both write the same draft file.</summary>
    internal IoLock Gate => _log.Rewriter.StepGate;

    /// <summary>
    /// Reads about <paramref name="bytesMax"/> bytes starting at <paramref name="from"/>, and adds the corrupt ranges
    /// that it meets.
    /// </summary>
    /// <returns>The index at which to continue; at least <paramref name="end"/> when there is no more.</returns>
    /// <exception cref="StorageFailedException">No file descriptor is available.</exception>
    /// <exception cref="LogCorruptException">An entry has a later format.</exception>
    public LogIndex FindCorruption(LogIndex from, LogIndex end, long bytesMax, ICollection<LogCorruption> ranges)
    {
        using (Gate.EnterScope())
        {
            return _isStopped
                ? end
                : Reader.Scan(
                    from,
                    end,
                    bytesMax,
                    static (in _, _) => true,
                    range =>
                    {
                        ranges.Add(range);
                        return true;
                    }
                );
        }
    }

    /// <summary>
    /// Returns the first readable entry starting at <paramref name="from"/>, or <paramref name="end"/> if the disk has
    /// none before that index.
    /// </summary>
    /// <inheritdoc cref="FindCorruption" path="/exception"/>
    public LogIndex FindIntact(LogIndex from, LogIndex end)
    {
        using (Gate.EnterScope())
            return _isStopped || from >= end
                ? end
                : Reader.Scan(from, end, 0, static (in _, _) => false, static _ => true);
    }

    /// <summary>
    /// Begins to repair the segment that holds <paramref name="index"/>, and ends a compaction pass in progress.
    /// </summary>
    /// <returns>
    /// Null if the segment is gone or still active, or if copying it would leave too little free disk space.
    /// </returns>
    /// <exception cref="StorageFailedException">An I/O error.</exception>
    public SegmentRepair? Begin(LogIndex index)
    {
        using (Gate.EnterScope())
        {
            _repair?.End();
            Segment? previous,
                next;
            Segment source;
            SparseRow? end;
            lock (_state.Gate)
            {
                var (segments, at) = (_state.Segments, LogState.FindSegment(_state.Segments, index));
                (previous, source, next) = (
                    segments.ElementAtOrDefault(at - 1),
                    segments[at],
                    segments.ElementAtOrDefault(at + 1)
                );
                end = _state.EndOf(source);
            }

            if (index < source.FirstIndex || end is null || !Holds(source, next) || _files.IsSwapping)
                return null;
            try
            {
                if (!_log.Rewriter.FitsRepair(source.WrittenBytes))
                    return null;
                _log.Rewriter.EndPass();
                var draft = new SegmentDraft(
                    _files,
                    source,
                    ReadHeader(source) ?? RebuildHeader(source, previous),
                    _log.Options.IndexIntervalBytes
                );
                return _repair = new SegmentRepair(this, source, next, end.Value, draft);
            }
            catch (DiskException e)
            {
                throw new StorageFailedException(e.Path, "a segment cannot be repaired", e);
            }
        }
    }

    /// <summary>
    /// As <see cref="PartitionLog.Discard"/>, but repairs stay possible until the log is closed or discarded again.
    /// </summary>
    public void CloseLog(LogCorruption corruption)
    {
        _log.Discard();
        _log.MarkCorrupt(corruption);
        _isStopped = false;
    }

    /// <summary>
    /// Cancels any repair in progress and prevents new repairs, because another log may soon reuse the folder.
    /// </summary>
    internal void End()
    {
        using (Gate.EnterScope())
        {
            _isStopped = true;
            _repair?.End();
            if (_state.IsClosed)
                _files.Dispose();
        }
    }

    internal void Ended(SegmentRepair repair)
    {
        if (_repair == repair)
            _repair = null;
    }

    /// <summary>True while the segment is part of the log, and nothing can be appended to it.</summary>
    internal bool Holds(Segment source, Segment? next)
    {
        lock (_state.Gate)
        {
            var at = Array.IndexOf(_state.Segments, source);
            if (_isStopped || at < 0 || _state.Segments.ElementAtOrDefault(at + 1) != next)
                return false;
            return _state.IsClosed ? source.IsOnDisk : _state.IsHealthy && next is { IsOnDisk: true };
        }
    }

    internal RewriteStatus Swap(ISegmentReplacement replacement)
    {
        if (!_state.IsClosed)
            return _log.Rewriter.Swap(replacement);

        // After the swap, the in-memory state describes the old file, so the log must be reopened.
        _isStopped = true;
        _files.Dispose();
        replacement.Draft.DetachFile().Dispose();
        _files.RevokeWalRecords();
        SegmentSwap.Execute(_files, replacement.Draft.Segment.FirstIndex, replacement.Draft.Content.LastIndex + 1);
        return RewriteStatus.Done;
    }

    private SegmentHeader? ReadHeader(Segment segment)
    {
        try
        {
            using var file = _files.Acquire(segment);
            return SegmentHeader.TryRead(file.File, _log.Group, out _, out _);
        }
        catch (DiskException e) when (e.IsFileUnusable)
        {
            return null;
        }
    }

    private SegmentHeader RebuildHeader(Segment segment, Segment? previous) =>
        new()
        {
            Group = _log.Group,
            FirstIndex = segment.FirstIndex,
            BaseOffset = segment.BaseOffset,
            PreviousTerm = segment.PreviousTerm,
            PreviousChain = previous is null ? 0 : LastChainOf(previous, segment),
            CreatedTimeMs = segment.CreatedTimeMs,
            PreviousBytes = previous?.WrittenBytes ?? 0,
            PreviousMaxTimestampMs = previous?.MaxTimestampMs ?? -1,
            PreviousLastAppendMs = previous?.LastAppendTimeMs ?? -1,
            PreviousLastUntimedMs = previous?.LastUntimedMs ?? -1,
            IsWithoutSnapshot = previous is not null && !segment.HasSnapshot,
        };

    private uint LastChainOf(Segment segment, Segment next)
    {
        if (SegmentScan.LoadIndexFiles(_files, segment) is { } hints && hints.Bytes == segment.WrittenBytes)
            return hints.Chain;
        using var file = _files.Acquire(segment);
        return SegmentScan
            .LoadWhole(
                _files,
                _pool,
                _log.Options,
                segment,
                file.File,
                next.Start with
                {
                    Position = segment.WrittenBytes,
                },
                _log.Epochs
            )
            .Chain;
    }
}
