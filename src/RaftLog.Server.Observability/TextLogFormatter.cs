using System.Globalization;
using System.Text;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Logging.Console;

namespace RaftLog.Server.Observability;

/// <summary>
/// Formats human-readable log lines: <c>12:04:31.120 INF raft[3] became leader term=7</c>, where 3 is the node id.
/// </summary>
/// <param name="formatterName">The name registered with the console provider.</param>
/// <param name="nodeId">The broker's <c>node.id</c>.</param>
/// <param name="time">The clock and time zone for timestamps.</param>
/// <param name="forSystemd">
/// Starts a line with the journal's priority (<c>&lt;6&gt;</c>) and leaves the time to the journal.
/// </param>
internal sealed class TextLogFormatter(string formatterName, int nodeId, TimeProvider time, bool forSystemd)
    : ConsoleFormatter(formatterName)
{
    public override void Write<TState>(
        in LogEntry<TState> logEntry,
        IExternalScopeProvider? scopeProvider,
        TextWriter textWriter
    )
    {
        var message = logEntry.Formatter(logEntry.State, logEntry.Exception);
        var line = new StringBuilder(message.Length + 64);
        if (forSystemd)
            line.Append('<').Append(PriorityOf(logEntry.LogLevel)).Append('>');
        else
            line.Append(time.GetLocalNow().ToString("HH:mm:ss.fff", CultureInfo.InvariantCulture)).Append(' ');

        line.Append(ShortNameOf(logEntry.LogLevel))
            .Append(' ')
            .Append(LogArea.Of(logEntry.Category))
            .Append('[')
            .Append(nodeId)
            .Append("] ")
            .Append(UserText.Escape(message));
        textWriter.WriteLine(line.ToString());
        if (logEntry.Exception is not null)
            WriteIndented(textWriter, logEntry.Exception, PrefixOf(logEntry.LogLevel));
    }

    private static void WriteIndented(TextWriter writer, Exception exception, string prefix)
    {
        foreach (var line in exception.ToString().AsSpan().EnumerateLines())
        {
            writer.Write(prefix);
            writer.Write("    ");
            writer.WriteLine(UserText.Escape(line.ToString()));
        }
    }

    private string PrefixOf(LogLevel level) => forSystemd ? $"<{PriorityOf(level)}>" : "";

    private static string ShortNameOf(LogLevel level) =>
        level switch
        {
            LogLevel.Trace => "TRC",
            LogLevel.Debug => "DBG",
            LogLevel.Information => "INF",
            LogLevel.Warning => "WRN",
            LogLevel.Error => "ERR",
            _ => "CRT",
        };

    /// <summary>The priorities of syslog: 2 critical, 3 error, 4 warning, 6 informational, 7 debug.</summary>
    private static int PriorityOf(LogLevel level) =>
        level switch
        {
            LogLevel.Trace or LogLevel.Debug => 7,
            LogLevel.Information => 6,
            LogLevel.Warning => 4,
            LogLevel.Error => 3,
            _ => 2,
        };
}
