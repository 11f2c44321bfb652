namespace RaftLog.Storage.Node;

/// <summary>
/// Bounds the bytes that large flushes have in progress (ADR 0023). An fsync waits for everything that the device has
/// queued, from any file, so a backlog must wait in the broker instead. The window is as large as the disk can store in
/// <paramref name="delayTarget"/>.
/// </summary>
/// <remarks>The flusher calls this under its lock. Only <see cref="FlushBytesMax"/> is thread-safe.</remarks>
/// <param name="time">Measures the flushes.</param>
/// <param name="delayTarget">The work that the disk's queue may hold.</param>
/// <param name="onDelayed">Called for each flush that has waited for room. Must not block or throw.</param>
public sealed class FlushWindow(TimeProvider time, TimeSpan delayTarget, Action? onDelayed = null)
{
    /// <summary>Smaller flushes bypass the window. The number of flusher threads bounds their bytes.</summary>
    internal const int LargeBytesMin = 256 << 10;

    /// <summary>The smallest window's size for each millisecond of the target.</summary>
    private const int BytesMinPerMs = (4 << 20) / 20;

    private const int BytesMax = 64 << 20;

    private readonly Dictionary<IFlushable, (long Bytes, long StartedAt)> _running = new(
        ReferenceEqualityComparer.Instance
    );
    private volatile int _bytes = BytesMinFor(delayTarget);
    private long _runningBytes;

    /// <summary>The smallest window. It preserves throughput on a disk whose every fsync exceeds the target.</summary>
    internal int BytesMin { get; } = BytesMinFor(delayTarget);

    /// <summary>Half of the window, so that one slow flush cannot stop all others.</summary>
    internal long FlushBytesMax => Math.Min(_bytes / 2, IFlushScheduler.FlushBytesLimit);

    internal bool HasRoom => _runningBytes < _bytes;

    internal void Enter(IFlushable flushable, bool hasWaited)
    {
        var bytes = Math.Min(flushable.BacklogBytes, FlushBytesMax);
        _running.Add(flushable, (bytes, time.GetTimestamp()));
        _runningBytes += bytes;
        if (hasWaited)
            onDelayed?.Invoke();
    }

    /// <summary>Frees the flush's room, if it has any, and adapts the window to its duration.</summary>
    internal void Leave(IFlushable flushable)
    {
        if (!_running.Remove(flushable, out var flush))
            return;
        if (time.GetElapsedTime(flush.StartedAt) > delayTarget)
            _bytes = Math.Max(BytesMin, _bytes - (_bytes / 8));
        else if (_runningBytes >= FlushBytesMax)
            _bytes = Math.Min(BytesMax, _bytes + (_bytes / 16));
        _runningBytes -= flush.Bytes;
    }

    private static int BytesMinFor(TimeSpan target) =>
        (int)Math.Clamp(target.TotalMilliseconds * BytesMinPerMs, 2 * LargeBytesMin, BytesMax);
}
