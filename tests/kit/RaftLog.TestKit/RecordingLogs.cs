using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;

namespace RaftLog.TestKit;

/// <summary>Keeps log lines for assertions.</summary>
internal sealed class RecordingLogs : ILoggerFactory, ILoggerProvider, ILogger
{
    private readonly ConcurrentQueue<(LogLevel Level, int Event, string Text)> _lines = new();

    /// <summary>Called after each line.</summary>
    internal Action? Written { get; set; }

    internal (LogLevel Level, int Event, string Text)[] Lines => [.. _lines];

    internal string[] Of(LogLevel level) =>
        [.. _lines.Where(line => line.Level == level).Select(static line => line.Text)];

    /// <summary>Returns true if this exact line was logged, given as <c>Level: text</c>.</summary>
    internal bool Has(string expected) => _lines.Any(line => $"{line.Level}: {line.Text}" == expected);

    public ILogger CreateLogger(string categoryName) => this;

    public void AddProvider(ILoggerProvider provider) => throw new NotSupportedException();

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public bool IsEnabled(LogLevel logLevel) => true;

    public void Log<TState>(
        LogLevel logLevel,
        EventId eventId,
        TState state,
        Exception? exception,
        Func<TState, Exception?, string> formatter
    )
    {
        _lines.Enqueue((logLevel, eventId.Id, formatter(state, exception)));
        Written?.Invoke();
    }

    public void Dispose()
    {
        // Nothing to dispose.
    }
}
