using System.Diagnostics.CodeAnalysis;
using RaftLog.Primitives;
using RaftLog.Storage.Disks;
using RaftLog.Storage.Log.Caching;
using RaftLog.Storage.Log.Reading;
using RaftLog.Storage.Log.Writing;
using RaftLog.Storage.Node;

namespace RaftLog.Storage.Log.Maintenance;

/// <summary>
/// The log operations for compaction: reading closed segments and replacing them with smaller ones
/// (docs/internals/log-format.md, Rewritten segments). The caller decides which entries to keep. Must not be called on
/// the pump, unless noted otherwise.
/// </summary>
/// <remarks>Lock order: <see cref="StepGate"/>, the log's flush lock, then <c>LogState.Gate</c>.</remarks>
[SuppressMessage("Reliability", "CA1001", Justification = "The caller owns the pass; closing the log only aborts it.")]
public sealed class LogRewriter
{
    private readonly PartitionLog _log;
    private readonly LogState _state;
    private readonly SegmentFiles _files;
    private readonly LogReader _reader;
    private readonly LogWriter _writer;
    private readonly TailCacheAccount _tail;
    private readonly IoLock _flushGate;
    private readonly LogServices _services;
    private LogRewrite? _pass;
    private long _resetsAtBegin;
    private bool _isStopped;

    internal LogRewriter(
        PartitionLog log,
        LogState state,
        SegmentFiles files,
        LogReader reader,
        LogWriter writer,
        TailCacheAccount tail,
        IoLock flushGate,
        LogServices services
    ) =>
        (_log, _state, _files, _reader, _writer, _tail, _flushGate, _services) = (
            log,
            state,
            files,
            reader,
            writer,
            tail,
            flushGate,
            services
        );

    /// <summary>
    /// Held during a step, so that no step touches the folder after the log has closed. Another log may own the folder
    /// by then.
    /// </summary>
    internal IoLock StepGate { get; } = new();

    /// <summary>True while a full disk prevents the last swap from completing.</summary>
    internal bool HasPendingSwap => _files.IsSwapping;

    /// <summary>
    /// Returns the exclusive end of the rewritable segments, or the log's first index if there are none. A segment is
    /// rewritable if it is closed, synced, committed and followed by a snapshot, so that recovery never replays it.
    /// Thread-safe; never blocks.
    /// </summary>
    /// <param name="committed">The last index that is known to be committed.</param>
    public LogIndex RewritableEnd(LogIndex committed)
    {
        lock (_state.Gate)
        {
            var next = Array.FindLast(_state.Segments, segment =>
                segment.HasSnapshot && segment.IsOnDisk && segment.FirstIndex - 1 <= committed
            );
            return next?.FirstIndex ?? _state.FirstIndex;
        }
    }

    /// <summary>
    /// Visits about <paramref name="bytesMax"/> bytes of written entries, starting at <paramref name="from"/>. Skips
    /// trimmed entries.
    /// </summary>
    /// <param name="from">The first index.</param>
    /// <param name="end">The exclusive end.</param>
    /// <param name="bytesMax">A soft limit.</param>
    /// <param name="scanner">Visits an entry; returns false to stop before it.</param>
    /// <param name="skips">Visits a corrupt range in the same way. If null, corruption throws.</param>
    /// <returns>
    /// The index at which to continue; at least <paramref name="end"/> if the scan is complete or the log is closed.
    /// </returns>
    /// <exception cref="LogCorruptException">An entry is corrupt.</exception>
    /// <exception cref="StorageFailedException">An I/O error.</exception>
    public LogIndex Scan(
        LogIndex from,
        LogIndex end,
        long bytesMax,
        EntryScanner scanner,
        Func<LogCorruption, bool>? skips = null
    )
    {
        using (StepGate.EnterScope())
            return _isStopped || from >= end ? end : _reader.Scan(from, end, bytesMax, scanner, skips);
    }

    /// <inheritdoc cref="RewriteSpace.DraftBytesMax"/>
    public long DraftBytesMax(long draftBytes = 0) => RewriteSpace.DraftBytesMax(_files.Disk, _services, draftBytes);

    /// <summary>Begins a pass over the segments that hold a range of entries. Ends any previous pass.</summary>
    /// <param name="from">The first index to filter.</param>
    /// <param name="end">
    /// The exclusive end of the range; at most <see cref="RewritableEnd"/>. Entries outside the range are kept.
    /// </param>
    /// <param name="filter">Filters batches and commands. Configurations are always kept; no-ops become gaps.</param>
    /// <param name="mergeSpanMs">The maximum timestamp span of adjacent segments that may be merged.</param>
    /// <param name="segmentSkipped">
    /// Reports a corrupt segment, which the pass leaves unchanged. The filter may then see some earlier entries again.
    /// If null, corruption throws.
    /// </param>
    public LogRewrite Begin(
        LogIndex from,
        LogIndex end,
        EntryFilter filter,
        long mergeSpanMs = long.MaxValue,
        Action<LogCorruption>? segmentSkipped = null
    )
    {
        using (StepGate.EnterScope())
        {
            _pass?.Dispose();
            lock (_state.Gate)
                _resetsAtBegin = _state.Resets;
            return _pass = new LogRewrite(this, from, end, filter, mergeSpanMs, segmentSkipped);
        }
    }

    /// <summary>
    /// Saves compaction progress in a sidecar file, best effort. The file is deleted when closed segments are truncated
    /// or the log is reset.
    /// </summary>
    /// <param name="generation">
    /// The <see cref="PartitionLog.Generation"/> that the content describes. If that generation is stale, nothing is
    /// saved.
    /// </param>
    public void SaveProgress(ReadOnlySpan<byte> content, long generation) =>
        TrySave(SidecarFile.Progress, content, generation);

    /// <summary>
    /// Reads the compaction progress file. Returns null if the file is missing, corrupt or about to be deleted.
    /// </summary>
    public byte[]? ReadProgress() => Read(SidecarFile.Progress);

    /// <summary>
    /// Like <see cref="SaveProgress"/>, but writes the origin file, which holds the compaction progress of the logs
    /// that this log was copied from. Only a log reset deletes the origin file.
    /// </summary>
    /// <returns>True if the file is durable.</returns>
    public bool TrySaveOrigin(ReadOnlySpan<byte> content, long generation) =>
        TrySave(SidecarFile.Origin, content, generation);

    /// <summary>Like <see cref="ReadProgress"/>, but for the origin file.</summary>
    /// <exception cref="StorageFailedException">An I/O error. The file may exist.</exception>
    public byte[]? ReadOrigin() => Read(SidecarFile.Origin);

    /// <summary>Stops all rewriting before the log closes. Waits for a running step.</summary>
    internal void End()
    {
        using (StepGate.EnterScope())
        {
            _isStopped = true;
            _pass?.Dispose();
        }
    }

    internal void EndPass()
    {
        using (StepGate.EnterScope())
            _pass?.Dispose();
    }

    /// <summary>
    /// Drops the reference to an ended pass, whose filter holds compaction's key map. The caller holds
    /// <see cref="StepGate"/>.
    /// </summary>
    internal void Forget(LogRewrite pass)
    {
        if (_pass == pass)
            _pass = null;
    }

    internal SegmentMerge NewMerge() => new(_files, _log.Group, _log.Options, _services);

    /// <inheritdoc cref="RewriteSpace.FitsRepair"/>
    internal bool FitsRepair(long bytes) => RewriteSpace.FitsRepair(_files.Disk, _services, bytes);

    /// <inheritdoc cref="DiskReserve.Reclaim"/>
    internal void ReclaimReserve() => _services.Reserve?.Reclaim(long.MaxValue);

    /// <summary>
    /// Returns the segment that holds an index (or else the first segment) and its successor. Returns null if the
    /// segment is not closed, or the log is unusable, under repair or was reset during the pass.
    /// </summary>
    internal (Segment Source, Segment Next)? FindClosed(LogIndex index)
    {
        lock (_state.Gate)
        {
            if (_isStopped || _log.Repairer.IsRepairing || !_state.IsHealthy || _state.Resets != _resetsAtBegin)
                return null;
            var at = LogState.FindSegment(_state.Segments, index);
            return _state.Segments.AsSpan(at) is [var source, { IsOnDisk: true } next, ..] ? (source, next) : null;
        }
    }

    /// <summary>True while the sources of a merge are closed segments of the log.</summary>
    internal bool Holds(SegmentMerge merge)
    {
        lock (_state.Gate)
            return _state.PositionOf(merge) >= 0;
    }

    /// <summary>Replaces the source segments with a sealed draft.</summary>
    internal RewriteStatus Swap(ISegmentReplacement merge)
    {
        using (_flushGate.EnterScope())
        {
            if (!_writer.TrySwap(merge))
                return RewriteStatus.LogChanged;
        }

        _tail.EvictBelow(merge.Next.FirstIndex);
        if (_log.Failure is not null)
            return RewriteStatus.LogChanged;
        if (!HasPendingSwap)
            return RewriteStatus.Done;
        _log.RetryAfterDiskFull();
        return RewriteStatus.NoSpace;
    }

    private bool TrySave(SidecarFile file, ReadOnlySpan<byte> content, long generation)
    {
        using (_flushGate.EnterScope())
            return GenerationOfFolder() == generation && file.TryWrite(_files, content);
    }

    private byte[]? Read(SidecarFile file) => GenerationOfFolder() is null ? null : file.TryRead(_files);

    /// <summary>
    /// Returns the log's generation; null if the folder no longer belongs to this log, or a reset is about to empty the
    /// folder.
    /// </summary>
    private long? GenerationOfFolder()
    {
        lock (_state.Gate)
            return _state.IsClosed || _state.Queue.TruncationFloor == LogIndex.Zero ? null : _state.Generation;
    }
}
