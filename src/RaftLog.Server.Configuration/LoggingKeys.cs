using Microsoft.Extensions.Logging;
using static RaftLog.Server.Configuration.Keys<RaftLog.Server.Configuration.LoggingOptions>;

namespace RaftLog.Server.Configuration;

/// <summary>The keys of <c>logging</c>.</summary>
internal static class LoggingKeys
{
    internal static SectionKey<BrokerOptions, LoggingOptions> Section() =>
        new(
            "logging",
            o => o.Logging,
            "Logs, which go to stderr.",
            Key(
                "level",
                new OneOf<LogLevel>(
                    ("trace", LogLevel.Trace),
                    ("debug", LogLevel.Debug),
                    ("info", LogLevel.Information),
                    ("warn", LogLevel.Warning),
                    ("error", LogLevel.Error),
                    ("none", LogLevel.None)
                ),
                o => o.Level,
                (o, v) => o.Level = v,
                "The lowest level that is written."
            ),
            Key(
                "format",
                new OneOf<LogFormat>(
                    ("auto", LogFormat.Auto),
                    ("text", LogFormat.Text),
                    ("json", LogFormat.Json),
                    ("systemd", LogFormat.Systemd)
                ),
                o => o.Format,
                (o, v) => o.Format = v,
                "`auto` is `systemd` where stderr is systemd's journal, `text` on a terminal and `json` otherwise."
            )
        );
}
