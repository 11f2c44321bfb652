namespace RaftLog.Client;

/// <summary>
/// The client's instrumentation names, for OpenTelemetry's <c>AddSource</c> and <c>AddMeter</c>. Spans, metrics and
/// attributes follow the OpenTelemetry messaging conventions, which are not yet stable. The overhead without listeners
/// is negligible.
/// </summary>
public static class RaftLogTelemetry
{
    /// <summary>The name of the <see cref="System.Diagnostics.ActivitySource"/>.</summary>
    public const string ActivitySourceName = "RaftLog.Client";

    /// <summary>The name of the <see cref="System.Diagnostics.Metrics.Meter"/>.</summary>
    public const string MeterName = "RaftLog.Client";
}
