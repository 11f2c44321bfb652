using Microsoft.Extensions.Logging;
using RaftLog.Admin.Models;
using RaftLog.Protocol;

namespace RaftLog.Server.Observability;

/// <summary>
/// Copies the broker's log lines at Information level and above into its <see cref="RecentHistory"/>, regardless of the
/// host's log level.
/// </summary>
/// <param name="inner">The host's factory, which this class does not dispose.</param>
/// <param name="history">Receives the lines.</param>
internal sealed class EventHistoryLogger(ILoggerFactory inner, RecentHistory history) : ILoggerFactory
{
    private const int TextCharsMax = 1000;

    public ILogger CreateLogger(string categoryName) =>
        categoryName.StartsWith("raft", StringComparison.OrdinalIgnoreCase)
            ? new Logger(inner.CreateLogger(categoryName), history)
            : inner.CreateLogger(categoryName);

    public void AddProvider(ILoggerProvider provider) => inner.AddProvider(provider);

    public void Dispose()
    {
        // Nothing to release.
    }

    /// <summary>Classifies a line by its event id range.</summary>
    private static BrokerEventKind KindOf(int eventId) =>
        eventId switch
        {
            >= 2000 and < 3000 => BrokerEventKind.Storage,
            (>= 3000 and < 4100) or (>= 6100 and < 6200) => BrokerEventKind.Cluster,
            >= 4200 and < 4250 => BrokerEventKind.Group,
            >= 4300 and < 4400 => BrokerEventKind.Topic,
            >= 5150 and < 5200 => BrokerEventKind.Audit,
            _ => BrokerEventKind.Other,
        };

    /// <summary>
    /// True for routine lines and lines that duplicate another event. The first occurrence of a warning is never
    /// routine.
    /// </summary>
    private static bool IsRoutine(int eventId, LogLevel level, object? state) =>
        eventId switch
        {
            // Inter-broker connections. They fail repeatedly while a broker is down, and the controller already logs
            // when that broker is back.
            >= 3000 and < 3100 => level == LogLevel.Information
                || (level == LogLevel.Warning && ValueIn(state, "Repeated") is not null),
            _ when level > LogLevel.Information => false,

            // Compaction passes, startup steps, coordinator changes after an election, and JWKS reloads.
            2100 or 4002 or 4010 or 4011 or 4021 or 4041 or 4200 or 4201 or 5100 => true,

            // The balancer's individual reassignments.
            6102 => true,

            // Audit events. The controller already logs topic creation, expansion and deletion. A Metadata request is
            // audited when it auto-creates a topic.
            5150 => ValueIn(state, "Action")
                is "Login"
                    or nameof(ApiKey.CreateTopics)
                    or nameof(ApiKey.Metadata)
                    or nameof(ApiKey.CreatePartitions)
                    or nameof(ApiKey.DeleteTopics),
            _ => false,
        };

    /// <summary>
    /// Replaces the outcome of an audit line, where Kafka's name for success reads like a missing value.
    /// </summary>
    private static string NameSuccess(string line)
    {
        const string Outcome = $": {nameof(ErrorCode.None)}";
        var at = line.LastIndexOf(Outcome, StringComparison.Ordinal);
        return at < 0 ? line : $"{line[..at]}: succeeded{line[(at + Outcome.Length)..]}";
    }

    private static object? ValueIn(object? state, string name) =>
        (state as IEnumerable<KeyValuePair<string, object?>>)?.FirstOrDefault(value => value.Key == name).Value;

    private sealed class Logger(ILogger inner, RecentHistory history) : ILogger
    {
        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => inner.BeginScope(state);

        public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Information || inner.IsEnabled(logLevel);

        public void Log<TState>(
            LogLevel logLevel,
            EventId eventId,
            TState state,
            Exception? exception,
            Func<TState, Exception?, string> formatter
        )
        {
            if (logLevel >= LogLevel.Information)
            {
                var kind = KindOf(eventId.Id);
                var text = exception is null
                    ? formatter(state, null)
                    : $"{formatter(state, exception)} ({exception.Message})";
                if (kind == BrokerEventKind.Audit && ValueIn(state, "Outcome") is ErrorCode.None)
                    text = NameSuccess(text);
                history.Add(
                    new BrokerEvent(kind, logLevel)
                    {
                        EventId = eventId.Id,
                        IsRoutine = IsRoutine(eventId.Id, logLevel, state),
                        Text = text.Length <= TextCharsMax ? text : text[..TextCharsMax] + "...",
                        Topic = ValueIn(state, "Topic") as string,
                        ConsumerGroup = kind == BrokerEventKind.Group ? ValueIn(state, "Group") as string : null,
                    }
                );
            }

            if (inner.IsEnabled(logLevel))
                inner.Log(logLevel, eventId, state, exception, formatter);
        }
    }
}
