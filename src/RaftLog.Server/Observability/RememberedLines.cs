using Microsoft.Extensions.Logging;
using RaftLog.Protocol;

namespace RaftLog.Server.Observability;

/// <summary>Copies the broker's own log lines into its <see cref="RecentHistory"/>, from the level of information on, whatever the host writes.</summary>
/// <param name="inner">The host's factory. It is not disposed with this one.</param>
/// <param name="history">Where the lines go.</param>
internal sealed class RememberedLines(ILoggerFactory inner, RecentHistory history) : ILoggerFactory
{
    private const int TextCharsMax = 1000;

    /// <inheritdoc/>
    public ILogger CreateLogger(string categoryName) =>
        categoryName.StartsWith("raft", StringComparison.OrdinalIgnoreCase) ? new Logger(inner.CreateLogger(categoryName), history) : inner.CreateLogger(categoryName);

    /// <inheritdoc/>
    public void AddProvider(ILoggerProvider provider) => inner.AddProvider(provider);

    /// <inheritdoc/>
    public void Dispose()
    {
        // Nothing is held.
    }

    /// <summary>By the ranges that event ids are given from.</summary>
    private static HappeningKind KindOf(int eventId) => eventId switch
    {
        >= 2000 and < 3000 => HappeningKind.Storage,
        >= 3000 and < 4100 => HappeningKind.Cluster,
        >= 4200 and < 4250 => HappeningKind.Group,
        >= 4300 and < 4400 => HappeningKind.Topic,
        >= 5150 and < 5200 => HappeningKind.Audit,
        _ => HappeningKind.Other,
    };

    /// <summary>The routine, and what another line tells, too. A warning is never one when it comes first.</summary>
    private static bool IsAside(int eventId, LogLevel level, object? state) => eventId switch
    {
        // Connections between brokers. Those to one that is away fail again and again, and the controller tells when it is back.
        >= 3000 and < 3100 => level == LogLevel.Information || (level == LogLevel.Warning && ValueIn(state, "Repeated") is not null),
        _ when level > LogLevel.Information => false,

        // A round of compaction; the steps of a start; a coordinator that follows an election; the keys for tokens, read again.
        2100 or 4002 or 4010 or 4011 or 4021 or 4041 or 4200 or 4201 or 5100 => true,

        // The audit trail. The controller tells of topics that come, grow and go; Metadata is audited where it creates one.
        5150 => ValueIn(state, "Action") is "Login" or nameof(ApiKey.CreateTopics) or nameof(ApiKey.Metadata) or nameof(ApiKey.CreatePartitions) or nameof(ApiKey.DeleteTopics),
        _ => false,
    };

    private static object? ValueIn(object? state, string name) => (state as IEnumerable<KeyValuePair<string, object?>>)?.FirstOrDefault(value => value.Key == name).Value;

    private sealed class Logger(ILogger inner, RecentHistory history) : ILogger
    {
        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => inner.BeginScope(state);

        public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Information || inner.IsEnabled(logLevel);

        public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
        {
            if (logLevel >= LogLevel.Information)
            {
                var kind = KindOf(eventId.Id);
                var text = exception is null ? formatter(state, null) : $"{formatter(state, exception)} ({exception.Message})";
                history.Add(new Happening(kind, logLevel)
                {
                    EventId = eventId.Id,
                    IsAside = IsAside(eventId.Id, logLevel, state),
                    Text = text.Length <= TextCharsMax ? text : text[..TextCharsMax] + "...",
                    Topic = ValueIn(state, "Topic") as string,
                    ConsumerGroup = kind == HappeningKind.Group ? ValueIn(state, "Group") as string : null,
                });
            }

            if (inner.IsEnabled(logLevel)) inner.Log(logLevel, eventId, state, exception, formatter);
        }
    }
}
