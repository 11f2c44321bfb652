using Microsoft.Extensions.Logging;

namespace RaftLog.Server.Observability;

/// <summary>
/// Rate-limits identical log lines to one per minute, so that clients, peers and failing disks cannot fill a disk with
/// logs. The first occurrence is written immediately. Repeats are counted, and the count is logged within a minute or
/// at shutdown.
/// </summary>
/// <remarks>
/// <see cref="RepeatKey"/> defines which lines are identical. Debug and trace lines are never suppressed, because an
/// operator who enables them wants every line. Neither are audited successes, because a count would lose the order of
/// changes that undo each other.
/// </remarks>
/// <param name="inner">The host's factory, which this class does not dispose.</param>
/// <param name="time">The clock for the interval.</param>
internal sealed class RateLimitedLogger(ILoggerFactory inner, TimeProvider time) : ILoggerFactory
{
    /// <summary>The category of the audit log, which logs successes as information.</summary>
    internal const string AuditCategory = "RaftLog.Audit";

    /// <summary>The minimum time between identical lines.</summary>
    internal static readonly TimeSpan Interval = TimeSpan.FromMinutes(1);

    /// <summary>The maximum number of tracked lines. The oldest is evicted first.</summary>
    internal const int LinesMax = 1000;

    private readonly Lock _lock = new();
    private readonly Dictionary<string, TrackedLogLine> _lines = [];
    private ITimer? _timer;
    private long _suppressedCount;
    private bool _isDisposed;

    public ILogger CreateLogger(string categoryName) =>
        new Logger(this, categoryName, inner.CreateLogger(categoryName));

    public void AddProvider(ILoggerProvider provider) => inner.AddProvider(provider);

    /// <summary>
    /// Flushes suppressed lines early, since the process may exit before they are due. Later repeats are still
    /// suppressed.
    /// </summary>
    internal void FlushSuppressed() => FlushWhere(static (_, _) => true);

    /// <summary>Flushes suppressed lines and disables further suppression.</summary>
    public void Dispose()
    {
        List<TrackedLogLine> rest;
        lock (_lock)
        {
            _isDisposed = true;
            _timer?.Dispose();
            rest = TakeSuppressed(static _ => true);
        }

        Write(rest);
    }

    /// <summary>
    /// Returns true if <paramref name="line"/> should be written now; otherwise records it as suppressed.
    /// </summary>
    private bool ShouldWrite(string key, SuppressedLogEntry line)
    {
        TrackedLogLine? evicted = null;
        lock (_lock)
        {
            if (_isDisposed)
                return true;
            var now = time.GetTimestamp();
            if (
                _lines.TryGetValue(key, out var known)
                && (known.Repeats > 0 || time.GetElapsedTime(known.Since, now) < Interval)
            )
            {
                known.Suppress(line, ++_suppressedCount);
                if (known.Repeats == 1)
                    ScheduleFlush();
                return false;
            }

            if (known is null && _lines.Count >= LinesMax)
                evicted = EvictOne(now);
            _lines[key] = new TrackedLogLine(key, now);
        }

        if (evicted is not null)
            Write([evicted]);
        return true;
    }

    /// <summary>
    /// Evicts entries to make room. Returns an evicted entry whose suppressed repeats must be written, if any.
    /// </summary>
    private TrackedLogLine? EvictOne(long now)
    {
        foreach (
            var old in _lines
                .Values.Where(l => l.Repeats == 0 && time.GetElapsedTime(l.Since, now) >= Interval)
                .ToList()
        )
            _lines.Remove(old.Key);
        if (_lines.Count < LinesMax)
            return null;
        // MinBy does not return null: the table is full.
        var first = _lines.Values.MinBy(static l => l.Since)!;
        _lines.Remove(first.Key);
        return first.Repeats > 0 ? first : null;
    }

    /// <summary>
    /// Sets the timer for the earliest suppressed line. The timer runs only while lines are suppressed.
    /// </summary>
    private void ScheduleFlush()
    {
        var since = _lines.Values.Where(static l => l.Repeats > 0).Min(static l => l.Since);
        var due = Interval - time.GetElapsedTime(since);
        if (due < TimeSpan.Zero)
            due = TimeSpan.Zero;
        if (_timer is null)
            _timer = time.CreateTimer(
                static state => ((RateLimitedLogger)state!).WriteDue(),
                this,
                due,
                Timeout.InfiniteTimeSpan
            );
        else
            _timer.Change(due, Timeout.InfiniteTimeSpan);
    }

    private void WriteDue() => FlushWhere((line, now) => time.GetElapsedTime(line.Since, now) >= Interval);

    private void FlushWhere(Func<TrackedLogLine, long, bool> areDue)
    {
        List<TrackedLogLine> due;
        lock (_lock)
        {
            if (_isDisposed)
                return;
            var now = time.GetTimestamp();
            due = TakeSuppressed(line => areDue(line, now));
            foreach (var line in due)
                _lines[line.Key] = new TrackedLogLine(line.Key, now);
            if (_lines.Values.Any(static l => l.Repeats > 0))
                ScheduleFlush();
        }

        Write(due);
    }

    private List<TrackedLogLine> TakeSuppressed(Func<TrackedLogLine, bool> isTaken)
    {
        var taken = _lines.Values.Where(l => l.Repeats > 0 && isTaken(l)).ToList();
        foreach (var line in taken)
            _lines.Remove(line.Key);
        return taken;
    }

    /// <summary>Writes the lines in order of their last occurrence, so that the latest state appears last.</summary>
    private void Write(List<TrackedLogLine> lines)
    {
        foreach (var line in lines.OrderBy(static l => l.Last))
        {
            try
            {
                line.Suppressed!.WriteSummary(line.Repeats, time.GetElapsedTime(line.Since));
            }
            catch (Exception)
            {
                // The host's logger failed, so the error cannot be logged. Rethrowing would crash the process on the
                // timer thread, or abort a shutdown.
            }
        }
    }

    /// <summary>A written line and its suppressed repeats.</summary>
    private sealed class TrackedLogLine(string key, long since)
    {
        internal string Key => key;

        internal long Since => since;

        /// <summary>The sequence number of this line's latest repeat, used to sort the suppressed lines.</summary>
        internal long Last { get; private set; }

        internal int Repeats { get; private set; }

        internal SuppressedLogEntry? Suppressed { get; private set; }

        internal void Suppress(SuppressedLogEntry line, long sequence) =>
            (Suppressed, Last, Repeats) = (line, sequence, Repeats + 1);
    }

    private sealed class Logger(RateLimitedLogger lines, string category, ILogger inner) : ILogger
    {
        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => inner.BeginScope(state);

        public bool IsEnabled(LogLevel logLevel) => inner.IsEnabled(logLevel);

        public void Log<TState>(
            LogLevel logLevel,
            EventId eventId,
            TState state,
            Exception? exception,
            Func<TState, Exception?, string> formatter
        )
        {
            if (!inner.IsEnabled(logLevel))
                return;
            var passes =
                logLevel < LogLevel.Information
                || (logLevel == LogLevel.Information && category == AuditCategory)
                || lines.ShouldWrite(
                    RepeatKey.Of(category, eventId, state, exception, formatter),
                    new SuppressedLogEntry(inner, logLevel, eventId, formatter(state, exception), state, exception)
                );
            if (!passes)
                return;
            try
            {
                inner.Log(logLevel, eventId, state, exception, formatter);
            }
            catch (Exception)
            {
                // As with suppressed lines, a failure in the host's logger must not affect the broker.
            }
        }
    }
}
