using Microsoft.Extensions.Logging;
using RaftLog.Primitives;

namespace RaftLog.Server.Cluster.Controller;

/// <summary>
/// Tracks wall-clock skew between brokers on the controller, using the time in each heartbeat. Thread-safe.
/// </summary>
/// <param name="time">The clock of this broker.</param>
/// <param name="sessionTimeout">
/// The time that skew must persist before it is logged, because a delayed heartbeat carries an old time. Also the age
/// at which a broker's sample expires.
/// </param>
internal sealed class BrokerClocks(TimeProvider time, TimeSpan sessionTimeout, ILogger logger)
{
    /// <summary>The skew above which a warning is logged.</summary>
    internal static readonly TimeSpan SkewMax = TimeSpan.FromMinutes(1);

    private readonly Lock _lock = new();
    private readonly Dictionary<NodeId, (TimeSpan Ahead, long HeardAt)> _clocks = [];
    private long? _skewedSince;
    private bool _isLogged;

    /// <summary>
    /// The largest skew between brokers with recent heartbeats. Zero without heartbeats, as on any broker but the
    /// controller.
    /// </summary>
    internal TimeSpan Skew
    {
        get
        {
            lock (_lock)
                return Extremes() is { } found ? found.First.Ahead - found.Last.Ahead : TimeSpan.Zero;
        }
    }

    internal void RecordClock(NodeId broker, DateTimeOffset clock)
    {
        lock (_lock)
        {
            _clocks[broker] = (clock - time.GetUtcNow(), time.GetTimestamp());
            LogSkewIfPersistent();
        }
    }

    /// <summary>Logs one warning per episode of excessive skew.</summary>
    private void LogSkewIfPersistent()
    {
        if (Extremes() is not { } found || found.First.Ahead - found.Last.Ahead <= SkewMax)
        {
            (_skewedSince, _isLogged) = (null, false);
            return;
        }

        _skewedSince ??= time.GetTimestamp();
        if (_isLogged || time.GetElapsedTime(_skewedSince.Value) < sessionTimeout)
            return;
        _isLogged = true;
        ControllerLog.ClocksDiffer(
            logger,
            found.First.Broker.Value,
            found.Last.Broker.Value,
            (long)(found.First.Ahead - found.Last.Ahead).TotalSeconds
        );
    }

    private ((NodeId Broker, TimeSpan Ahead) First, (NodeId Broker, TimeSpan Ahead) Last)? Extremes()
    {
        (NodeId Broker, TimeSpan Ahead)? first = null,
            last = null;
        foreach (var (broker, (ahead, receivedAt)) in _clocks)
        {
            if (time.GetElapsedTime(receivedAt) > sessionTimeout)
                continue;
            if (first is null || ahead > first.Value.Ahead)
                first = (broker, ahead);
            if (last is null || ahead < last.Value.Ahead)
                last = (broker, ahead);
        }

        return first is { } f && last is { } l ? (f, l) : null;
    }
}
