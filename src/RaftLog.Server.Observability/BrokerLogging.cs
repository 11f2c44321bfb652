using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Console;
using Microsoft.Extensions.Options;
using RaftLog.Server.Configuration;

namespace RaftLog.Server.Observability;

/// <summary>
/// Creates the broker executable's logger factory. A host that embeds a broker supplies its own factory.
/// </summary>
public static class BrokerLogging
{
    private const string FormatterName = "raftlog";

    /// <summary>Creates a factory that writes to stderr from a dedicated thread, in the configured format.</summary>
    /// <param name="options">The <c>logging</c> section.</param>
    /// <param name="nodeId">The broker's <c>node.id</c>, which every line carries.</param>
    /// <param name="time">The clock for log timestamps.</param>
    /// <returns>The factory. Disposing it flushes queued lines.</returns>
    public static ILoggerFactory CreateFactory(LoggingOptions options, int nodeId, TimeProvider time)
    {
        var consoleOptions = new ConsoleLoggerOptions
        {
            FormatterName = FormatterName,
            LogToStandardErrorThreshold = LogLevel.Trace,

            // A full stderr pipe must not block the threads that log.
            QueueFullMode = ConsoleLoggerQueueFullMode.DropWrite,
        };
        var provider = new ConsoleLoggerProvider(
            new Fixed<ConsoleLoggerOptions>(consoleOptions),
            [CreateFormatter(options.Format, nodeId, time)]
        );
        var filter = new LoggerFilterOptions { MinLevel = options.Level };

        // Kestrel's info-level events are useful only for debugging.
        if (options.Level is LogLevel.Information)
            filter.Rules.Add(new LoggerFilterRule(null, "Microsoft.*", LogLevel.Warning, null));

        // The factory would not dispose a provider that is passed to its constructor.
        var factory = new LoggerFactory([], filter);
        factory.AddProvider(provider);
        return factory;
    }

    /// <summary>Resolves <see cref="LogFormat.Auto"/> for this process. Other formats are returned unchanged.</summary>
    public static LogFormat Resolve(LogFormat format)
    {
        if (format != LogFormat.Auto)
            return format;
        if (JournalStream.IsStandardError())
            return LogFormat.Systemd;
        return Console.IsErrorRedirected ? LogFormat.Json : LogFormat.Text;
    }

    private static ConsoleFormatter CreateFormatter(LogFormat format, int nodeId, TimeProvider time)
    {
        var resolved = Resolve(format);
        return resolved == LogFormat.Json
            ? new JsonLogFormatter(FormatterName, nodeId, time)
            : new TextLogFormatter(FormatterName, nodeId, time, forSystemd: resolved == LogFormat.Systemd);
    }

    /// <summary>Options that never change.</summary>
    private sealed class Fixed<
        [DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicParameterlessConstructor)] T
    >(T value) : IOptionsMonitor<T>
    {
        public T CurrentValue => value;

        public T Get(string? name) => value;

        public IDisposable? OnChange(Action<T, string?> listener) => null;
    }
}
