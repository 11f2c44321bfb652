using Prometheus;

namespace RaftLog.Server.Observability;

/// <summary>A labeled gauge that removes any series not set between <c>Begin</c> and <c>End</c>.</summary>
internal sealed class ExpiringGaugeSeries(Gauge gauge)
{
    private Dictionary<string, string[]> _published = new(StringComparer.Ordinal);
    private Dictionary<string, string[]> _next = new(StringComparer.Ordinal);

    internal int Count => _next.Count;

    internal void Begin() => _next.Clear();

    internal void Set(double value, params string[] labels)
    {
        _next[string.Join('\n', labels)] = labels;
        gauge.WithLabels(labels).Set(value);
    }

    internal void End()
    {
        foreach (var (key, labels) in _published)
        {
            if (!_next.ContainsKey(key))
                gauge.RemoveLabelled(labels);
        }

        (_published, _next) = (_next, _published);
    }
}
