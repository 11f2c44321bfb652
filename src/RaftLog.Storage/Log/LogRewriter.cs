using System.Diagnostics.CodeAnalysis;
using RaftLog.Primitives;
using RaftLog.Storage.Node;

namespace RaftLog.Storage.Log;

/// <summary>
/// What compaction needs of a log: to read its closed segments, and to put shorter ones in their place (docs/internals/log-format.md, Rewritten segments). What stays
/// is the caller's decision. Any thread but the pump, unless a member says otherwise.
/// </summary>
/// <remarks>Locks are taken in this order: <see cref="StepGate"/>, the log's flush gate, the gate of its state.</remarks>
[SuppressMessage("Reliability", "CA1001", Justification = "A pass is its caller's; the end of the log only cuts it short.")]
public sealed class LogRewriter
{
    private readonly PartitionLog _log;
    private readonly LogState _state;
    private readonly SegmentFiles _files;
    private readonly LogReader _reader;
    private readonly LogWriter _writer;
    private readonly Lock _flushGate;
    private readonly LogServices _services;
    private LogRewrite? _pass;
    private long _resetsAtBegin;
    private bool _isOver;

    internal LogRewriter(PartitionLog log, LogState state, SegmentFiles files, LogReader reader, LogWriter writer, Lock flushGate, LogServices services) =>
        (_log, _state, _files, _reader, _writer, _flushGate, _services) = (log, state, files, reader, writer, flushGate, services);

    /// <summary>Held during a step, so that nothing touches the folder once the log is closed: it may be another log's by then.</summary>
    internal Lock StepGate { get; } = new();

    /// <summary>True while a full disk keeps the last new segment from getting its name.</summary>
    internal bool OwesSwap => _files.IsSwapping;

    /// <summary>
    /// The exclusive end of what may be rewritten: closed, synced and committed, and followed by a snapshot, so that no start has to replay it.
    /// The log's first index when there is nothing. Any thread; never blocks.
    /// </summary>
    /// <param name="committed">The last index that is known to be committed.</param>
    public LogIndex RewritableEnd(LogIndex committed)
    {
        lock (_state.Gate)
        {
            var next = Array.FindLast(_state.Segments, segment => segment.HasSnapshot && segment.IsOnDisk && segment.FirstIndex - 1 <= committed);
            return next?.FirstIndex ?? _state.FirstIndex;
        }
    }

    /// <summary>Visits written entries from <paramref name="from"/> on, until about <paramref name="bytesMax"/> bytes were read. Skips what was trimmed.</summary>
    /// <param name="from">The first index.</param>
    /// <param name="end">The exclusive end.</param>
    /// <param name="bytesMax">A soft limit.</param>
    /// <param name="scanner">Visits an entry; returns false to stop before it.</param>
    /// <param name="skips">Visits a corrupt range in the same way. If null, corruption throws.</param>
    /// <returns>Where to go on; at least <paramref name="end"/> (exclusive) when there is no more, or the log is closed.</returns>
    /// <exception cref="LogCorruptException">An entry does not read back as written.</exception>
    /// <exception cref="StorageFailedException">The disk refused the read.</exception>
    public LogIndex Scan(LogIndex from, LogIndex end, long bytesMax, EntryScanner scanner, Func<LogDamage, bool>? skips = null)
    {
        lock (StepGate) return _isOver || from >= end ? end : _reader.Scan(from, end, bytesMax, scanner, skips);
    }

    /// <summary>Begins a pass over the segments that hold a range of entries, and ends the pass before it.</summary>
    /// <param name="from">The first entry to judge.</param>
    /// <param name="end">The exclusive end of those; at most <see cref="RewritableEnd"/>. Other entries of the same segments stay.</param>
    /// <param name="filter">Judges batches and commands. Configurations stay; no-ops become gaps.</param>
    /// <param name="mergeSpanMs">Neighbours are merged only while their records span at most so much time.</param>
    /// <param name="segmentSkipped">
    /// Reports a corrupt segment, which the pass leaves unchanged. The filter may then see some earlier entries again. If null, corruption throws.
    /// </param>
    public LogRewrite Begin(LogIndex from, LogIndex end, EntryFilter filter, long mergeSpanMs = long.MaxValue, Action<LogDamage>? segmentSkipped = null)
    {
        lock (StepGate)
        {
            _pass?.Dispose();
            lock (_state.Gate) _resetsAtBegin = _state.Resets;
            return _pass = new LogRewrite(this, from, end, filter, mergeSpanMs, segmentSkipped);
        }
    }

    /// <summary>Keeps a few bytes that say how far compaction has come, as well as the disk lets it. They go when closed segments are cut or reset.</summary>
    /// <param name="note">The bytes.</param>
    /// <param name="generation">The <see cref="PartitionLog.Generation"/> that they speak of; with any other, nothing is saved.</param>
    public void SaveNote(ReadOnlySpan<byte> note, long generation) => TrySave(RewriteNote.Progress, note, generation);

    /// <summary>What was saved last; null when it is gone, about to go, or does not read back.</summary>
    public byte[]? ReadNote() => Read(RewriteNote.Progress);

    /// <summary>As <see cref="SaveNote"/>, for a few bytes that say what the log was copied from. Only a reset deletes them.</summary>
    /// <returns>True when they are durable.</returns>
    public bool TrySaveOrigin(ReadOnlySpan<byte> note, long generation) => TrySave(RewriteNote.Origin, note, generation);

    /// <summary>As <see cref="ReadNote"/>, for those bytes.</summary>
    /// <exception cref="StorageFailedException">The disk refused, so there may be some.</exception>
    public byte[]? ReadOrigin() => Read(RewriteNote.Origin);

    /// <summary>The log is about to be closed. Waits for a step under way.</summary>
    internal void End()
    {
        lock (StepGate)
        {
            _isOver = true;
            _pass?.Dispose();
        }
    }

    /// <summary>Ends the pass in progress, if there is one.</summary>
    internal void EndPass()
    {
        lock (StepGate) _pass?.Dispose();
    }

    internal SegmentMerge NewMerge() => new(_files, _log.Group, _log.Options, _services.Pool);

    /// <summary>True when the broker would still take produces with so many bytes more on its disk.</summary>
    internal bool HasRoomFor(long bytes)
    {
        var space = _files.Disk.GetSpace();
        return space.Free - bytes >= new DiskSpaceMonitor(_services.FreeDiskBytesMin).ResumeFrom(space.Total);
    }

    /// <summary>The segment that holds an index, or else the first, and the one behind it; null unless it is closed, and the log as the pass knows it.</summary>
    internal (Segment Source, Segment Next)? FindClosed(LogIndex index)
    {
        lock (_state.Gate)
        {
            if (_isOver || _log.Repairer.IsRepairing || !_state.IsSound || _state.Resets != _resetsAtBegin) return null;
            var at = LogState.FindSegment(_state.Segments, index);
            return _state.Segments.AsSpan(at) is [var source, { IsOnDisk: true } next, ..] ? (source, next) : null;
        }
    }

    /// <summary>True while the sources of a merge are closed segments of the log.</summary>
    internal bool Holds(SegmentMerge merge)
    {
        lock (_state.Gate) return _state.PositionOf(merge) >= 0;
    }

    /// <summary>Puts a sealed draft in the place of its sources.</summary>
    internal RewriteStatus Swap(ISegmentReplacement merge)
    {
        lock (_flushGate)
        {
            if (!_writer.TrySwap(merge)) return RewriteStatus.Overtaken;
        }

        _log.EvictTailBelow(merge.Next.FirstIndex);
        if (_log.Failure is not null) return RewriteStatus.Overtaken;
        if (!OwesSwap) return RewriteStatus.Done;
        _log.RetryAfterDiskFull();
        return RewriteStatus.NoRoom;
    }

    private bool TrySave(RewriteNote file, ReadOnlySpan<byte> note, long generation)
    {
        lock (_flushGate) return GenerationOfFolder() == generation && file.TryWrite(_files, note);
    }

    private byte[]? Read(RewriteNote file) => GenerationOfFolder() is null ? null : file.TryRead(_files);

    /// <summary>Null when the folder is no longer this log's, or a reset is about to empty it.</summary>
    private long? GenerationOfFolder()
    {
        lock (_state.Gate) return _state.IsClosed || _state.Queue.TruncationFloor == LogIndex.Zero ? null : _state.Generation;
    }
}
