using System.Globalization;
using System.Net;
using System.Text;
using Microsoft.Extensions.Logging;
using RaftLog.Primitives;

namespace RaftLog.Server.Observability;

/// <summary>
/// Builds the deduplication key of a log line from its logger, event and identifying values, such as topics,
/// partitions, brokers and reasons. Values that vary each time are ignored: offsets, sizes, times and client ports.
/// </summary>
internal static class RepeatKey
{
    private const char Separator = '\u001f';

    internal static string Of<TState>(
        string category,
        EventId eventId,
        TState state,
        Exception? exception,
        Func<TState, Exception?, string> formatter
    )
    {
        var key = new StringBuilder(category).Append(Separator).Append(eventId.Id);
        if (state is IReadOnlyList<KeyValuePair<string, object?>> values)
        {
            for (var i = 0; i < values.Count; i++)
                key.Append(Separator)
                    .Append(CultureInfo.InvariantCulture, $"{KeyPartOf(values[i].Key, values[i].Value)}");
        }
        else
        {
            key.Append(Separator).Append(formatter(state, exception));
        }

        if (exception is not null)
            key.Append(Separator).Append(exception.GetType().Name).Append(Separator).Append(exception.Message);
        return key.ToString();
    }

    private static object? KeyPartOf(string name, object? value) =>
        value switch
        {
            IRepeatKeySource own => own.RepeatName,
            IPEndPoint remote => remote.Address,
            long or ulong or float or double or TimeSpan or DateTime or DateTimeOffset or Offset or LogIndex or Term =>
                null,
            string when name is "ConnectionId" or "TraceIdentifier" => null,
            _ => value,
        };
}

/// <summary>A log value that contributes only part of itself to the deduplication key.</summary>
internal interface IRepeatKeySource
{
    /// <summary>The part used in the key.</summary>
    string RepeatName { get; }
}
