using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using System.Runtime.InteropServices;
using RaftLog.Primitives;
using RaftLog.Storage.Log.Format;
using RaftLog.Storage.Node;

namespace RaftLog.Storage.Log.Wal;

/// <summary>
/// Commits the small appends of all logs through the WAL. A commit writes the appends to their segment files, and
/// makes them durable as one frame. Appends that arrive meanwhile form the next commit, so there is no timer.
/// </summary>
/// <remarks>
/// A log is queued at most once, so the number of open logs bounds the queue. A commit with many logs is divided into
/// parts. Other flusher threads write the parts' segment files and run their pumps, while the committing thread holds
/// the flush locks. Only the frame's write and fsync remain on one thread.
/// </remarks>
internal sealed class GroupCommitter(WriteAheadLog wal, IFlushScheduler scheduler, int threadsMax)
    : IFlushable,
        IBatchedSend
{
    /// <summary>The work for fewer logs does not pay for waking a thread.</summary>
    internal const int LogsPerPartMin = 16;

    /// <summary>An estimate of a record's header and path.</summary>
    private const int RecordOverheadBytes = 128;

    private readonly ConcurrentQueue<IGroupCommitLog> _waiting = new();
    private readonly List<IGroupCommitLog> _logs = [];
    private readonly Part[] _parts = [.. Enumerable.Range(0, threadsMax).Select(static _ => new Part())];

    /// <summary>The segment of each of <see cref="_logs"/>; null if the log has added nothing to the frame.</summary>
    private readonly List<WalSegment?> _written = [];
    private readonly List<WalSegment> _segments = [];
    private bool _isScheduled;

    public FlushPriority Priority => FlushPriority.Urgent;

    public long BacklogBytes => 0;

    private int PartCount => Math.Clamp(_logs.Count / LogsPerPartMin, 1, _parts.Length);

    private Action<int> WritePartAction => field ??= WritePart;

    private Action<int> ReportPartAction => field ??= ReportPart;

    /// <summary>Queues a log for the next commit. Thread-safe; never blocks.</summary>
    internal void Add(IGroupCommitLog log)
    {
        _waiting.Enqueue(log);
        if (!SendBatch.TryDeferOnce(this))
            Schedule();
    }

    void IBatchedSend.Send() => Schedule();

    public bool Flush()
    {
        Interlocked.Exchange(ref _isScheduled, false);
        using (SendBatch.Begin())
        {
            try
            {
                RunGroupCommit();
            }
            finally
            {
                foreach (var log in _logs)
                    log.LeaveGroupCommit();
                _logs.Clear();
                _written.Clear();
                _segments.Clear();
            }
        }

        return !_waiting.IsEmpty;
    }

    /// <summary>Takes the flusher's lock once for each commit, and not for each append.</summary>
    private void Schedule()
    {
        if (!Interlocked.Exchange(ref _isScheduled, true))
            scheduler.Schedule(this);
    }

    private void RunGroupCommit()
    {
        for (var bytes = 0L; bytes < WalFrame.BytesMax / 2 && _waiting.TryDequeue(out var log); )
        {
            if (!log.TryEnterGroupCommit())
                continue;
            _logs.Add(log);
            _written.Add(null);
            bytes += RecordOverheadBytes + (log.CandidateBytes ?? 0);
        }

        var (parts, frame) = (PartCount, _parts[0].Frame);
        FlushLoop.Run(scheduler, FlushPriority.Urgent, parts, parts, WritePartAction);
        ReleaseUnwritten();
        for (var i = 1; i < parts; i++)
        {
            if (!frame.TryAddAll(_parts[i].Frame))
                return;
        }

        if (_logs.Count == 0 || !wal.TryCommit(frame, _segments))
            return;
        foreach (var log in _logs)
            log.CompleteWrite();
        FlushLoop.Run(scheduler, FlushPriority.Urgent, PartCount, PartCount, ReportPartAction);
    }

    private void WritePart(int index)
    {
        var part = _parts[index];
        var (start, end) = BoundsOf(index);
        part.Frame.Clear();

        // The appends may have grown since they were counted.
        for (var i = start; i < end && part.Frame.Length < WalFrame.BytesMax / 4 * 3; i++)
            CollectionsMarshal.AsSpan(_written)[i] = _logs[i].TryWriteForGroupCommit(part.Frame, part.Encoder);
        part.Encoder.Clear();
    }

    private void ReportPart(int index)
    {
        using var batch = SendBatch.Begin();
        var (start, end) = BoundsOf(index);
        for (var i = start; i < end; i++)
            _logs[i].ReportAckable();
    }

    private (int Start, int End) BoundsOf(int part) =>
        (_logs.Count * part / PartCount, _logs.Count * (part + 1) / PartCount);

    private void ReleaseUnwritten()
    {
        for (var i = 0; i < _logs.Count; i++)
        {
            if (_written[i] is { } segment)
            {
                _logs[_segments.Count] = _logs[i];
                _segments.Add(segment);
            }
            else
            {
                _logs[i].AbandonGroupCommit();
            }
        }

        CollectionsMarshal.SetCount(_logs, _segments.Count);
    }

    [SuppressMessage("Reliability", "CA1001", Justification = "The encoder only holds arrays, which it reuses.")]
    private sealed class Part
    {
        internal WalFrame Frame { get; } = new();

        internal EntryEncoder Encoder { get; } = new();
    }
}
