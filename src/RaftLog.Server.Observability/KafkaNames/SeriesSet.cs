using System.Globalization;
using Prometheus;

namespace RaftLog.Server.Observability.KafkaNames;

/// <summary>Labeled gauges that are updated together in one pass. Series not set during a pass are removed.</summary>
internal sealed class SeriesSet(MetricFactory factory)
{
    private readonly List<ExpiringGaugeSeries> _all = [];

    internal static string Label(int number) => number.ToString(CultureInfo.InvariantCulture);

    /// <summary>Converts a boolean to 1 or 0, because Kafka's metrics have no boolean values.</summary>
    internal static int Flag(bool condition) => condition ? 1 : 0;

    internal ExpiringGaugeSeries Add(string name, string help, params string[] labels)
    {
        var series = new ExpiringGaugeSeries(factory.CreateGauge(name, help, labels));
        _all.Add(series);
        return series;
    }

    internal void Begin() => _all.ForEach(static series => series.Begin());

    internal void End() => _all.ForEach(static series => series.End());
}
