using System.Collections;
using Microsoft.Extensions.Logging;

namespace RaftLog.Server.Observability;

/// <summary>
/// A suppressed log line that may be written later. It snapshots its values, because the original objects may change in
/// the meantime.
/// </summary>
internal sealed class SuppressedLogEntry(
    ILogger logger,
    LogLevel level,
    EventId eventId,
    string text,
    object? state,
    Exception? exception
)
{
    private readonly KeyValuePair<string, object?>[] _values =
    [
        .. (state as IEnumerable<KeyValuePair<string, object?>> ?? []).Select(static v => new KeyValuePair<
            string,
            object?
        >(v.Key, Snapshot(v.Value))),
    ];

    internal void WriteSummary(int times, TimeSpan within)
    {
        var span = Units.FormatMilliseconds(Math.Max(1, (long)Math.Round(within.TotalSeconds)) * 1000);
        var repeated = new Repeated(
            $"{text} ({times} more {(times == 1 ? "time" : "times")} within {span})",
            [.. _values, new("Repeated", times)]
        );
        logger.Log(level, eventId, repeated, exception, static (entry, _) => entry.ToString());
    }

    private static object? Snapshot(object? value) =>
        value switch
        {
            null or bool or IFormattable => value,
            _ => value.ToString(),
        };

    /// <summary>The line's structured values, followed by <c>Repeated</c>.</summary>
    private sealed class Repeated(string text, KeyValuePair<string, object?>[] values)
        : IReadOnlyList<KeyValuePair<string, object?>>
    {
        public int Count => values.Length;

        public KeyValuePair<string, object?> this[int index] => values[index];

        public IEnumerator<KeyValuePair<string, object?>> GetEnumerator() => values.AsEnumerable().GetEnumerator();

        IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

        public override string ToString() => text;
    }
}
