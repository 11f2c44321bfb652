namespace RaftLog.Storage.Node;

/// <summary>
/// Shares a disk between logs that write little and logs that write all they can (ADR 0023). A sync waits for whatever the device was given before it,
/// whoever that belongs to. So while modest logs are written, a backlog goes to the disk in slices, each with a sync of its own, and modest logs
/// go between the slices. Any thread.
/// </summary>
/// <remarks>
/// A slice is as large as the disk can sync in a turn, and a turn lasts a few of the disk's quickest syncs. So slices grow on a disk whose syncs are slow
/// by themselves, and most of a turn is spent on bytes.
/// </remarks>
/// <param name="time">Measures durations.</param>
public sealed class DiskTurns(TimeProvider time)
{
    internal const int SliceBytesMin = 256 << 10;
    internal const int SliceBytesMax = 8 << 20;

    /// <summary>For so long after a modest log was written, another is expected. One that is written seldom costs the others little.</summary>
    internal static readonly TimeSpan Expectation = TimeSpan.FromMilliseconds(250);

    private const int SyncsPerTurn = 3;
    private static readonly TimeSpan TurnMin = TimeSpan.FromMilliseconds(1);

    /// <summary>A disk that has become slower is believed after this.</summary>
    private static readonly TimeSpan QuickestAgeMax = TimeSpan.FromSeconds(5);

    private readonly object _gate = new();
    private readonly long _origin = time.GetTimestamp();
    private long _sharedUntilTicks;
    private long _modestBegun;
    private long _modestEnded;
    private (TimeSpan Took, TimeSpan At)? _quickest;
    private volatile int _sliceBytes = SliceBytesMin;

    /// <summary>The most that one sync should cover now.</summary>
    internal long SliceBytes => Now.Ticks < Volatile.Read(ref _sharedUntilTicks) ? _sliceBytes : long.MaxValue;

    /// <summary>The time since any moment.</summary>
    internal TimeSpan Now => time.GetElapsedTime(_origin);

    private TimeSpan Turn => _quickest?.Took * SyncsPerTurn is { } turn && turn > TurnMin ? turn : TurnMin;

    /// <summary>A modest log begins to sync.</summary>
    internal void BeginModest() => Interlocked.Increment(ref _modestBegun);

    /// <summary>It is done.</summary>
    internal void EndModest(TimeSpan began)
    {
        var now = Now;
        lock (_gate)
        {
            if (_quickest is not var (took, at) || now - began < took || now - at > QuickestAgeMax) _quickest = (now - began, now);
            Volatile.Write(ref _sharedUntilTicks, (now + Expectation).Ticks);
            _modestEnded++;
            Monitor.PulseAll(_gate);
        }
    }

    /// <summary>Before a slice is synced: waits for the modest logs that are at the disk now, a turn at most for each. Those that come later wait for the slice.</summary>
    internal void GiveWay()
    {
        var begun = Interlocked.Read(ref _modestBegun);
        lock (_gate)
        {
            while (_modestEnded < begun && Monitor.Wait(_gate, (int)Math.Ceiling(Turn.TotalMilliseconds))) continue;
        }
    }

    /// <summary>A whole slice was synced: the next one is a little larger or smaller.</summary>
    internal void SliceTook(TimeSpan duration)
    {
        lock (_gate) _sliceBytes = Math.Clamp(_sliceBytes + (duration < Turn ? _sliceBytes / 16 : -_sliceBytes / 8), SliceBytesMin, SliceBytesMax);
    }
}
