using Microsoft.Extensions.Time.Testing;

namespace RaftLog.Replication.Tests;

/// <summary>
/// A clock whose wall time can jump independently of its monotonic time, as when an operator or NTP sets it.
/// </summary>
internal sealed class SplitClock(FakeTimeProvider monotonic) : TimeProvider
{
    internal TimeSpan WallOffset { get; set; }

    /// <summary>When set, the next read of the wall time throws.</summary>
    internal bool FailsOnce { get; set; }

    public override long TimestampFrequency => monotonic.TimestampFrequency;

    public override DateTimeOffset GetUtcNow()
    {
        if (!FailsOnce)
            return monotonic.GetUtcNow() + WallOffset;
        FailsOnce = false;
        throw new InvalidOperationException("The clock is broken.");
    }

    public override long GetTimestamp() => monotonic.GetTimestamp();

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
        monotonic.CreateTimer(callback, state, dueTime, period);
}
