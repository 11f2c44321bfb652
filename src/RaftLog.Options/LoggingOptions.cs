using Microsoft.Extensions.Logging;

namespace RaftLog.Server.Configuration;

/// <summary>
/// The <c>logging</c> section. Logs go to stderr; stdout carries only the line that reports that the broker is ready.
/// </summary>
public sealed class LoggingOptions
{
    /// <summary>The minimum log level.</summary>
    public LogLevel Level { get; set; } = LogLevel.Information;

    /// <summary>The log line format.</summary>
    public LogFormat Format { get; set; } = LogFormat.Auto;
}

/// <summary>The format of log lines.</summary>
public enum LogFormat
{
    /// <summary>
    /// <see cref="Systemd"/> where stderr is systemd's journal, <see cref="Text"/> on a terminal, <see cref="Json"/>
    /// otherwise.
    /// </summary>
    Auto,

    /// <summary>Human-readable text: <c>12:04:31.120 INF raft[3] became leader term=7</c>.</summary>
    Text,

    /// <summary>One JSON object per line.</summary>
    Json,

    /// <summary>Like <see cref="Text"/>, with the journal's priority prefix instead of a timestamp.</summary>
    Systemd,
}
