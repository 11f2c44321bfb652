namespace RaftLog.Storage.Node;

/// <summary>
/// Schedules fsyncs fairly between low-volume logs and logs with a backlog (ADR 0023). An fsync waits for all I/O
/// already queued on the device, from any file. So while low-volume logs are active, a backlog is written and synced in
/// slices, and the low-volume logs sync between the slices. Thread-safe.
/// </summary>
/// <remarks>
/// A slice is sized to sync within one turn, which is a small multiple of the fastest recent fsync. On a disk with high
/// fsync latency, slices therefore grow until most of a turn is spent transferring data.
/// </remarks>
/// <param name="time">Measures durations.</param>
/// <param name="onSliceSynced">Called after the fsync of each slice. Must not block or throw.</param>
/// <param name="sliceBytesMin">The smallest slice. The simulator lowers it to the size of its records.</param>
public sealed class FsyncScheduler(
    TimeProvider time,
    Action? onSliceSynced = null,
    int sliceBytesMin = FsyncScheduler.SliceBytesMin
)
{
    internal const int SliceBytesMin = 256 << 10;
    internal const int SliceBytesMax = 8 << 20;

    /// <summary>
    /// Backlogs are written in slices for this long after a low-volume log's fsync. The window is short, so that a
    /// rarely written log costs other logs little throughput.
    /// </summary>
    internal static readonly TimeSpan LowVolumeWindow = TimeSpan.FromMilliseconds(250);

    private const int SyncsPerSlice = 3;
    private static readonly TimeSpan SliceDurationMin = TimeSpan.FromMilliseconds(1);

    /// <summary>
    /// The fastest fsync measurement expires after this time, to adapt to a disk that has become slower.
    /// </summary>
    private static readonly TimeSpan FastestSyncAgeMax = TimeSpan.FromSeconds(5);

    private readonly object _gate = new();
    private readonly long _origin = time.GetTimestamp();
    private readonly int _sliceBytesMin = sliceBytesMin;
    private long _sharedUntilTicks;
    private long _lowVolumeBegun;
    private long _lowVolumeEnded;
    private int _waiters;
    private (TimeSpan Took, TimeSpan At)? _fastestSync;
    private volatile int _sliceBytes = sliceBytesMin;

    /// <summary>The maximum number of bytes that one fsync should currently cover.</summary>
    internal long SliceBytes => Now.Ticks < Volatile.Read(ref _sharedUntilTicks) ? _sliceBytes : long.MaxValue;

    /// <summary>Monotonic time since an arbitrary origin.</summary>
    internal TimeSpan Now => time.GetElapsedTime(_origin);

    private TimeSpan SliceDuration =>
        _fastestSync?.Took * SyncsPerSlice is { } turn && turn > SliceDurationMin ? turn : SliceDurationMin;

    /// <summary>Called when a low-volume log starts an fsync.</summary>
    internal void BeginLowVolumeSync() => Interlocked.Increment(ref _lowVolumeBegun);

    /// <summary>Called when a low-volume log finishes an fsync.</summary>
    internal void EndLowVolumeSync(TimeSpan began)
    {
        var now = Now;
        lock (_gate)
        {
            if (_fastestSync is not var (took, at) || now - began < took || now - at > FastestSyncAgeMax)
                _fastestSync = (now - began, now);
            Volatile.Write(ref _sharedUntilTicks, (now + LowVolumeWindow).Ticks);
            _lowVolumeEnded++;
            if (_waiters > 0)
                Monitor.PulseAll(_gate);
        }
    }

    /// <summary>
    /// Called before syncing a slice. Waits for the low-volume fsyncs already in progress, at most one turn for each.
    /// Later fsyncs queue behind the slice.
    /// </summary>
    internal void WaitForLowVolumeSyncs()
    {
        var begun = Interlocked.Read(ref _lowVolumeBegun);
        lock (_gate)
        {
            _waiters++;
            while (_lowVolumeEnded < begun && Monitor.Wait(_gate, (int)Math.Ceiling(SliceDuration.TotalMilliseconds)))
                continue;
            _waiters--;
        }
    }

    /// <summary>Adjusts the slice size according to the duration of a full slice's fsync.</summary>
    internal void RecordSliceDuration(TimeSpan duration)
    {
        onSliceSynced?.Invoke();
        lock (_gate)
            _sliceBytes = Math.Clamp(
                _sliceBytes + (duration < SliceDuration ? _sliceBytes / 16 : -_sliceBytes / 8),
                _sliceBytesMin,
                SliceBytesMax
            );
    }
}
