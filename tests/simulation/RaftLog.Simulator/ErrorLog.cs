using Microsoft.Extensions.Logging;

namespace RaftLog.Simulator;

/// <summary>Keeps the last error a node logged, so that a violation can say why a group failed.</summary>
internal sealed class ErrorLog : ILoggerFactory, ILogger
{
    internal string Last { get; private set; } = "";

    internal bool HasSeenCorruptTail { get; private set; }

    public void AddProvider(ILoggerProvider provider) { }

    public ILogger CreateLogger(string categoryName) => this;

    public void Dispose() { }

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Error;

    public void Log<TState>(
        LogLevel logLevel,
        EventId eventId,
        TState state,
        Exception? exception,
        Func<TState, Exception?, string> formatter
    )
    {
        // The upload scheduler survives a bug by retrying, which would hide it from the run.
        if (eventId.Name == "UploadFailedUnexpectedly")
            SynchronizationContext.Current?.Post(
                _ => throw new ViolationException("NothingThrows", $"{exception}"),
                null
            );
        HasSeenCorruptTail |= eventId.Name == "CorruptTailTruncated";
        if (IsEnabled(logLevel))
            Last = $"{formatter(state, exception)} {exception}";
    }
}
