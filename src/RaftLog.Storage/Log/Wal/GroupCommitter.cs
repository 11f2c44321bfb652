using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using RaftLog.Primitives;
using RaftLog.Storage.Node;

namespace RaftLog.Storage.Log.Wal;

/// <summary>
/// Commits the small appends of all logs through the WAL. Each round writes the appends to their segment files, and
/// makes them durable as one frame. Appends that arrive meanwhile form the next round, so there is no timer.
/// </summary>
/// <remarks>A log is queued at most once, so the number of open logs bounds the queue.</remarks>
[SuppressMessage("Reliability", "CA1001", Justification = "The encoder only holds arrays, which it keeps for reuse.")]
internal sealed class GroupCommitter(WriteAheadLog wal, IFlushScheduler scheduler) : IFlushable, IBatchedSend
{
    private readonly ConcurrentQueue<LogWriteScheduler> _waiting = new();
    private readonly List<LogWriteScheduler> _round = [];
    private readonly List<WalSegment> _segments = [];
    private readonly WalFrame _frame = new();
    private readonly EntryEncoder _encoder = new();

    public FlushPriority Priority => FlushPriority.Urgent;

    public long BacklogBytes => 0;

    /// <summary>Queues a log for the next round. Thread-safe; never blocks.</summary>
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
                RunRound();
            }
            finally
            {
                foreach (var log in _round)
                    log.LeaveRound();
                _round.Clear();
                _segments.Clear();
                _frame.Clear();
                _encoder.Clear();
            }
        }

        return !_waiting.IsEmpty;
    }

    private void RunRound()
    {
        var isLowVolume = false;
        while (_frame.Length < WalFrame.BytesMax / 2 && _waiting.TryDequeue(out var log))
        {
            if (log.TryJoinRound(_frame, _encoder) is not { } segment)
                continue;
            _round.Add(log);
            _segments.Add(segment);
            isLowVolume |= log.Writer.IsLowVolume;
        }

        if (_round.Count == 0 || !TryCommit(isLowVolume ? scheduler.FsyncScheduler : null))
            return;

        // A report runs its log's pump, which may write to another log of this round. So update all logs first.
        foreach (var log in _round)
            log.Writer.CompleteWalWrite();
        foreach (var log in _round)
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
