using RaftLog.Storage.Disks;

namespace RaftLog.Storage.Node;

/// <summary>
/// Predicts whether a small write to the page cache would block, in which case pumps leave the write to a flusher
/// thread. Linux throttles writers when there are too many dirty pages, and a file system blocks writers when its
/// journal waits for a stalled disk.
/// </summary>
/// <param name="pages">The kernel's dirty page counters.</param>
/// <param name="clock">A monotonic clock, in milliseconds.</param>
/// <param name="threads">The number of flusher threads.</param>
internal sealed class WriteStallPredictor(DirtyPages pages, Func<long> clock, int threads)
{
    /// <summary>
    /// A flush that lasts this long suggests a stalled disk. A file system journal absorbs a few seconds of changes
    /// before it blocks writers.
    /// </summary>
    private const int HangingAfterMs = 250;

    /// <summary>
    /// A write that lasts this long has blocked. Page cache writes take microseconds, and preemption on busy CPUs adds
    /// less than this.
    /// </summary>
    private const int SlowWriteMs = 50;

    private const int SuspensionMs = 1000;
    private const int PollIntervalMs = 100;

    private readonly long[] _busySince = new long[threads];
    private long _suspendedUntil = long.MinValue;
    private long _nextPoll = long.MinValue;

    /// <summary>Called when a flusher thread starts a flush.</summary>
    public void FlushStarted(int thread) => Volatile.Write(ref _busySince[thread], clock() + 1);

    /// <summary>Called when a flusher thread finishes a flush.</summary>
    public void FlushEnded(int thread) => Volatile.Write(ref _busySince[thread], 0);

    /// <summary>Records the duration of a pump's inline write.</summary>
    public void RecordWrite(TimeSpan time)
    {
        if (time.TotalMilliseconds >= SlowWriteMs)
            SuspendInlineWrites(clock());
    }

    /// <summary>True if a small write is unlikely to block. Thread-safe; never blocks.</summary>
    public bool IsFast()
    {
        var now = clock();
        if (now < Volatile.Read(ref _suspendedUntil))
            return false;
        foreach (ref var busySince in _busySince.AsSpan())
        {
            var since = Volatile.Read(ref busySince);
            if (since != 0 && now - since >= HangingAfterMs)
                return false;
        }

        var nextPoll = Volatile.Read(ref _nextPoll);
        if (now < nextPoll || Interlocked.CompareExchange(ref _nextPoll, now + PollIntervalMs, nextPoll) != nextPoll)
            return true;
        if (!pages.IsAboveThreshold())
            return true;
        SuspendInlineWrites(now);
        return false;
    }

    private void SuspendInlineWrites(long now) => Volatile.Write(ref _suspendedUntil, now + SuspensionMs);
}
