namespace RaftLog.Replication;

/// <summary>
/// Detects wall-clock jumps by comparing with the monotonic clock, so that a wrong clock does not immediately delete
/// data. Age-based deletion is suspended until the clock jumps back, or has run steadily for the settling time (as
/// after a correction or a system suspend). After a large forward jump, which could expire all data, the settling time
/// is a day so that an operator can notice. Not thread-safe.
/// </summary>
internal sealed class ClockGuard(TimeProvider time, TimeSpan deviationMax, TimeSpan settlingTime)
{
    /// <summary>The tolerated skew between clocks; Kafka's default for <c>message.timestamp.after.max.ms</c>.</summary>
    internal const long SkewMsMax = 3600 * 1000;

    /// <summary>The threshold for a large forward jump, and also the minimum settling time after such a jump.</summary>
    internal static readonly TimeSpan LargeJump = TimeSpan.FromDays(1);

    private volatile bool _isSteady = true;
    private volatile bool _isDisputed;
    private Reading _trusted = Reading.Of(time);

    /// <summary>The reading after the last jump; null while the clock is steady.</summary>
    private Reading? _jumped;

    /// <summary>Nothing may be deleted by age while false. Thread-safe.</summary>
    internal bool IsTrusted => _isSteady && !_isDisputed;

    /// <summary>The result of the last <see cref="Observe"/>. Thread-safe.</summary>
    internal bool IsSteady => _isSteady;

    /// <summary>True while the clocks of the other brokers contradict this clock. Thread-safe.</summary>
    internal bool IsDisputed
    {
        get => _isDisputed;
        set => _isDisputed = value;
    }

    /// <summary>The amount by which the wall clock is ahead of the time that the monotonic clock predicts.</summary>
    internal TimeSpan Deviation => _trusted.Deviation(time);

    /// <summary>The time for which the clock must run steadily after the last jump.</summary>
    internal TimeSpan SettlingTime =>
        _jumped is { } jumped && _trusted.Deviation(time, jumped) > LargeJump && settlingTime < LargeJump
            ? LargeJump
            : settlingTime;

    /// <summary>The time since the last jump; zero while the clock is steady.</summary>
    internal TimeSpan SteadyTime => _jumped is { } jumped ? time.GetElapsedTime(jumped.Timestamp) : TimeSpan.Zero;

    /// <summary>
    /// Continues an earlier run's pause after a forward jump, unless the clock has been set back since.
    /// </summary>
    /// <param name="jump">That run's <see cref="Deviation"/>.</param>
    /// <param name="steadyTime">That run's <see cref="SteadyTime"/>.</param>
    /// <param name="downtime">The wall-clock time since those values were read.</param>
    internal void ResumePause(TimeSpan jump, TimeSpan steadyTime, TimeSpan downtime)
    {
        if (jump <= deviationMax || downtime < -deviationMax)
            return;
        var now = Reading.Of(time);
        var jumped = new Reading(
            now.Date - steadyTime,
            now.Timestamp - (long)(steadyTime.TotalSeconds * time.TimestampFrequency)
        );
        (_trusted, _jumped, _isSteady) = (jumped with { Date = jumped.Date - jump }, jumped, false);
    }

    /// <summary>Samples both clocks. Returns false during the pause after a jump.</summary>
    internal bool Observe() => _isSteady = Sample();

    /// <summary>Returns the time, or null while the wall clock is not trusted. Thread-safe.</summary>
    internal long? IfTrusted(long nowMs) => IsTrusted ? nowMs : null;

    private bool Sample()
    {
        if (IsStable(_trusted))
        {
            _jumped = null;
            return true;
        }

        if (_jumped is not { } jumped || !IsStable(jumped))
        {
            _jumped = Reading.Of(time);
            return false;
        }

        if (time.GetElapsedTime(jumped.Timestamp) < SettlingTime)
            return false;
        (_trusted, _jumped) = (jumped, null);
        return true;
    }

    private bool IsStable(in Reading since) => since.Deviation(time).Duration() <= deviationMax;

    /// <summary>Both clocks at one moment.</summary>
    private readonly record struct Reading(DateTimeOffset Date, long Timestamp)
    {
        internal static Reading Of(TimeProvider time) => new(time.GetUtcNow(), time.GetTimestamp());

        internal TimeSpan Deviation(TimeProvider time) => Deviation(time, Of(time));

        internal TimeSpan Deviation(TimeProvider time, in Reading later) =>
            later.Date - Date - time.GetElapsedTime(Timestamp, later.Timestamp);
    }
}
