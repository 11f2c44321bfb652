using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using RaftLog.Primitives;
using RaftLog.Storage.Node;

namespace RaftLog.Storage.Log.Wal;

/// <summary>
/// Commits the small appends of all logs through the WAL. A commit writes the appends to their segment files, and
/// makes them durable as one frame. Appends that arrive meanwhile form the next commit, so there is no timer.
/// </summary>
/// <remarks>A log is queued at most once, so the number of open logs bounds the queue.</remarks>
[SuppressMessage("Reliability", "CA1001", Justification = "The encoder only holds arrays, which it keeps for reuse.")]
internal sealed class GroupCommitter(WriteAheadLog wal, IFlushScheduler scheduler) : IFlushable, IBatchedSend
{
    private readonly ConcurrentQueue<LogWriteScheduler> _waiting = new();
    private readonly List<LogWriteScheduler> _logsInFrame = [];
    private readonly List<WalSegment> _segments = [];
    private readonly WalFrame _frame = new();
    private readonly EntryEncoder _encoder = new();

    public FlushPriority Priority => FlushPriority.Urgent;

    public long BacklogBytes => 0;

    /// <summary>Queues a log for the next commit. Thread-safe; never blocks.</summary>
    internal void Add(LogWriteScheduler log)
    {
        _waiting.Enqueue(log);
        if (!SendBatch.TryDeferOnce(this))
            scheduler.Schedule(this);
    }

    void IBatchedSend.Send() => scheduler.Schedule(this);

    public bool Flush()
    {
        using (SendBatch.Begin())
        {
            try
            {
                RunGroupCommit();
            }
            finally
            {
                foreach (var log in _logsInFrame)
                    log.LeaveGroupCommit();
                _logsInFrame.Clear();
                _segments.Clear();
                _frame.Clear();
                _encoder.Clear();
            }
        }

        return !_waiting.IsEmpty;
    }

    private void RunGroupCommit()
    {
        var isLowVolume = false;
        while (_frame.Length < WalFrame.BytesMax / 2 && _waiting.TryDequeue(out var log))
        {
            if (log.TryJoinGroupCommit(_frame, _encoder) is not { } segment)
                continue;
            _logsInFrame.Add(log);
            _segments.Add(segment);
            isLowVolume |= log.Writer.IsLowVolume;
        }

        if (_logsInFrame.Count == 0 || !TryCommit(isLowVolume ? scheduler.FsyncScheduler : null))
            return;

        // A report runs its log's pump, which may write to another log of this frame. So update all logs first.
        foreach (var log in _logsInFrame)
            log.Writer.CompleteWalWrite();
        foreach (var log in _logsInFrame)
            log.Writer.ReportAckable();
    }

    private bool TryCommit(FsyncScheduler? priority)
    {
        var began = priority?.Now ?? default;
        priority?.BeginLowVolumeSync();
        var isCommitted = wal.TryCommit(_frame, _segments);
        priority?.EndLowVolumeSync(began);
        return isCommitted;
    }
}
