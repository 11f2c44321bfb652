using Microsoft.Extensions.Logging;

namespace RaftLog.Simulator.Backups;

/// <summary>The clock, scheduler and log of one run of a broker. Nothing of it runs after it has ended.</summary>
internal sealed class BrokerProcess : SynchronizationContext, ILoggerFactory, ILogger
{
    private readonly EventLoop _loop;
    private readonly string _name;

    internal BrokerProcess(EventLoop loop, string name) => (_loop, _name, Time) = (loop, name, new Clock(this));

    internal TimeProvider Time { get; }

    internal bool HasEnded { get; set; }

    /// <summary>Does the work of the broker's own threads after each event.</summary>
    internal Action? AfterEvent { get; set; }

    public override void Post(SendOrPostCallback d, object? state) =>
        _loop.Add(new(this, () => d(state)), TimeSpan.Zero);

    public void AddProvider(ILoggerProvider provider) { }

    public ILogger CreateLogger(string categoryName) => this;

    public void Dispose() { }

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public bool IsEnabled(LogLevel logLevel) =>
        logLevel >= (_loop.Trace is null ? LogLevel.Warning : LogLevel.Information);

    public void Log<TState>(
        LogLevel logLevel,
        EventId eventId,
        TState state,
        Exception? exception,
        Func<TState, Exception?, string> formatter
    )
    {
        if (eventId.Name is "UploadFailedUnexpectedly" or "EscapedException")
            _loop.Fail("NothingThrows", $"{exception}");
        _loop.Trace?.WriteLine($"           {_name} logs: {formatter(state, exception)}");
    }

    internal void Run(Action action)
    {
        var outer = Current;
        SetSynchronizationContext(this);
        try
        {
            action();
            AfterEvent?.Invoke();
        }
        finally
        {
            SetSynchronizationContext(outer);
        }
    }

    private sealed class Clock(BrokerProcess process) : TimeProvider
    {
        public override long TimestampFrequency => TimeSpan.TicksPerSecond;

        public override DateTimeOffset GetUtcNow() => EventLoop.Epoch + process._loop.Now;

        public override long GetTimestamp() => process._loop.Now.Ticks;

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            var timer = new Timer(process, callback, state);
            timer.Change(dueTime, period);
            return timer;
        }
    }

    private sealed class Timer(BrokerProcess process, TimerCallback callback, object? state) : ITimer
    {
        private int _version;

        public bool Change(TimeSpan dueTime, TimeSpan period)
        {
            var version = ++_version;
            if (dueTime >= TimeSpan.Zero)
                process._loop.Add(new(process, () => Fire(period), () => version != _version), dueTime);
            return true;
        }

        public void Dispose() => _version++;

        public ValueTask DisposeAsync()
        {
            Dispose();
            return ValueTask.CompletedTask;
        }

        private void Fire(TimeSpan period)
        {
            if (period > TimeSpan.Zero)
                Change(period, period);
            callback(state);
        }
    }
}
