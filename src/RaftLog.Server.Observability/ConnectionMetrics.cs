using Prometheus;

namespace RaftLog.Server.Observability;

/// <summary>Client connections.</summary>
public sealed class ConnectionMetrics
{
    /// <summary>
    /// Limits label cardinality, since clients choose their software name and version. Further pairs are counted as
    /// "other".
    /// </summary>
    private const int SoftwarePairsMax = 64;

    private static readonly (string Name, string Version) OtherSoftware = ("other", "other");

    private readonly Gauge _open;
    private readonly Counter _opened;
    private readonly Counter _rejected;
    private readonly Counter _aborted;
    private readonly Gauge _software;
    private readonly Dictionary<(string Name, string Version), int> _softwareCounts = [];

    /// <summary>The open connections of the pairs that count as "other".</summary>
    private readonly Dictionary<(string Name, string Version), int> _otherCounts = [];
    private readonly Lock _softwareGuard = new();

    internal ConnectionMetrics(MetricFactory factory)
    {
        _open = factory.CreateGauge(
            "raftlog_kafka_connections",
            "Client connections that are open, by listener.",
            "listener"
        );
        _opened = factory.CreateCounter(
            "raftlog_kafka_connections_opened_total",
            "Client connections accepted, by listener. A high rate means clients that connect for every request.",
            "listener"
        );
        _rejected = factory.CreateCounter(
            "raftlog_kafka_connections_refused_total",
            "Client connections rejected by a connection limit, such as connectionsMax or connectionsPerIpMax.",
            "listener",
            "limit"
        );
        _aborted = factory.CreateCounter(
            "raftlog_kafka_connections_aborted_total",
            "Client connections closed by the broker, by reason: protocol (a protocol violation), idle, "
                + "request_failed (an error without a response, as with acks=0), login (failed authentication), "
                + "stalled_reader (an unread response held memory that others needed), "
                + "stale_metadata (the broker has no controller or a failed disk, and sent the client to another broker), internal (the log says more).",
            "listener",
            "cause"
        );
        _software = factory.CreateGauge(
            "raftlog_kafka_client_software",
            "Open connections by the client library that they report (KIP-511). Libraries beyond the first 64 count as 'other'.",
            "name",
            "version"
        );
    }

    /// <summary>
    /// Initializes a listener's series to 0 before it accepts connections, so that alerts catch the first rejected or
    /// aborted connection.
    /// </summary>
    public void Listening(string listener)
    {
        _open.WithLabels(listener);
        _opened.WithLabels(listener);
        foreach (var limit in (string[])["connectionsMax", "connectionsPerIpMax"])
            _rejected.WithLabels(listener, limit);
        foreach (
            var cause in (string[])
                ["protocol", "idle", "request_failed", "login", "stale_metadata", "stalled_reader", "internal"]
        )
            _aborted.WithLabels(listener, cause);
    }

    /// <summary>A connection was accepted on a listener.</summary>
    public void Opened(string listener)
    {
        _opened.WithLabels(listener).Inc();
        _open.WithLabels(listener).Inc();
    }

    /// <summary>A connection reported to <see cref="Opened"/> was closed.</summary>
    public void Closed(string listener) => _open.WithLabels(listener).Dec();

    /// <summary>A connection was rejected. It is not counted as opened.</summary>
    /// <param name="listener">The listener's name.</param>
    /// <param name="limit">The option that set the limit: <c>connectionsMax</c> or <c>connectionsPerIpMax</c>.</param>
    public void Refused(string listener, string limit) => _rejected.WithLabels(listener, limit).Inc();

    /// <summary>The broker closed an open connection; <see cref="Closed"/> is reported as well.</summary>
    /// <param name="listener">The listener's name.</param>
    /// <param name="cause">
    /// <c>protocol</c>, <c>idle</c>, <c>request_failed</c>, <c>login</c>, <c>stale_metadata</c>, <c>stalled_reader</c>
    /// or <c>internal</c>.
    /// </param>
    public void Aborted(string listener, string cause) => _aborted.WithLabels(listener, cause).Inc();

    /// <summary>
    /// A connection reported its client library. Call <see cref="SoftwareGone"/> with the same arguments when it
    /// closes.
    /// </summary>
    /// <param name="name">The library's name, checked against KIP-511's pattern by the caller.</param>
    /// <param name="version">The library's version, also checked by the caller.</param>
    public void SoftwareSeen(string name, string version) => CountSoftware((name, version), 1);

    /// <summary>A connection reported to <see cref="SoftwareSeen"/> was closed.</summary>
    public void SoftwareGone(string name, string version) => CountSoftware((name, version), -1);

    /// <summary>Returns the number of open connections per listener.</summary>
    internal IEnumerable<(string Listener, double Open)> Sample() =>
        _open.GetAllLabelValues().Select(labels => (labels[0], _open.WithLabels(labels).Value));

    private void CountSoftware((string Name, string Version) pair, int change)
    {
        lock (_softwareGuard)
        {
            if (_otherCounts.TryGetValue(pair, out var others) || !(_softwareCounts.ContainsKey(pair) || TryMakeRoom()))
            {
                if ((_otherCounts[pair] = others + change) <= 0)
                    _otherCounts.Remove(pair);
                pair = OtherSoftware;
            }

            var count = _softwareCounts.GetValueOrDefault(pair) + change;
            _softwareCounts[pair] = count;
            _software.WithLabels(pair.Name, pair.Version).Set(count);
        }
    }

    /// <summary>At the limit, removes the series of a pair that has no connection.</summary>
    private bool TryMakeRoom()
    {
        if (_softwareCounts.Count(static each => each.Key != OtherSoftware) < SoftwarePairsMax)
            return true;
        foreach (var (pair, _) in _softwareCounts.Where(static each => each.Value == 0 && each.Key != OtherSoftware))
        {
            _software.RemoveLabelled(pair.Name, pair.Version);
            return _softwareCounts.Remove(pair);
        }

        return false;
    }
}
