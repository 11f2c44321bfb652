using System.Diagnostics;
using System.Text;
using RaftLog.Records;

namespace RaftLog.Client.Telemetry;

/// <summary>Propagates trace context in record headers, using the application's propagator (W3C by default).</summary>
internal static class TraceContext
{
    /// <summary>Adds trace headers to a record, unless it already has them.</summary>
    /// <param name="existing">The record's headers, which are not modified.</param>
    /// <param name="span">The span to propagate; null for the current span, if any.</param>
    internal static IReadOnlyList<RecordHeader>? AddTo(IReadOnlyList<RecordHeader>? existing, Activity? span)
    {
        span ??= Activity.Current;
        if (span is null || Of(existing ?? []) != default)
            return existing;
        List<RecordHeader> headers = [.. existing ?? []];
        DistributedContextPropagator.Current.Inject(
            // The carrier is not null: it is the header list that is passed to Inject.
            span,
            headers,
            static (carrier, name, value) =>
                ((List<RecordHeader>)carrier!).Add(new RecordHeader(name, Encoding.UTF8.GetBytes(value)))
        );
        return headers;
    }

    /// <summary>
    /// Extracts a record's trace context. Returns the default value if the context is missing or malformed.
    /// </summary>
    internal static ActivityContext Of(IReadOnlyList<RecordHeader> headers)
    {
        if (headers.Count == 0)
            return default;
        DistributedContextPropagator.Current.ExtractTraceIdAndState(headers, ReadHeader, out var parent, out var state);
        return ActivityContext.TryParse(parent, state, isRemote: true, out var context) ? context : default;
    }

    /// <summary>Copies a record's baggage to the span that processes the record.</summary>
    internal static void CopyBaggage(IReadOnlyList<RecordHeader> headers, Activity span)
    {
        foreach (var (key, value) in DistributedContextPropagator.Current.ExtractBaggage(headers, ReadHeader) ?? [])
            span.SetBaggage(key, value);
    }

    private static void ReadHeader(object? carrier, string name, out string? value, out IEnumerable<string>? values)
    {
        (value, values) = (null, null);
        // The carrier is not null: it is the header list that was passed to the propagator.
        foreach (var header in (IReadOnlyList<RecordHeader>)carrier!)
        {
            if (header.Key == name && header.Value is not null)
                value = Encoding.UTF8.GetString(header.Value);
        }
    }
}
