using Microsoft.Extensions.Logging;

namespace RaftLog.Cli;

/// <summary>Writes client or broker logs to stderr.</summary>
internal sealed class TerminalLog(Terminal terminal, LogLevel minimumLevel, string prefix = "")
    : ILoggerFactory,
        ILogger
{
    private volatile LogLevel _minimumLevel = minimumLevel;

    /// <summary>Stops writing the events below a level.</summary>
    internal void RaiseMinimumLevel(LogLevel level) => _minimumLevel = level > _minimumLevel ? level : _minimumLevel;

    public ILogger CreateLogger(string categoryName) =>
        categoryName.StartsWith("Microsoft.", StringComparison.Ordinal) && _minimumLevel < LogLevel.Warning
            ? new TerminalLog(terminal, LogLevel.Warning, prefix)
            : this;

    public void AddProvider(ILoggerProvider provider) => throw new NotSupportedException();

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public bool IsEnabled(LogLevel logLevel) => logLevel >= _minimumLevel;

    public void Log<TState>(
        LogLevel logLevel,
        EventId eventId,
        TState state,
        Exception? exception,
        Func<TState, Exception?, string> formatter
    )
    {
        if (!IsEnabled(logLevel))
            return;
        var level = logLevel >= LogLevel.Warning ? $"{logLevel.ToString().ToLowerInvariant()}: " : "";
        terminal.WriteLines(
            $"{prefix}{level}{formatter(state, exception)}{(exception is null ? "" : $" ({exception.Message})")}"
        );
    }

    public void Dispose()
    {
        // Nothing is buffered.
    }
}
