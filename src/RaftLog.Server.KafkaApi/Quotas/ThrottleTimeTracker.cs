using RaftLog.Server.KafkaApi.Requests;

namespace RaftLog.Server.KafkaApi.Quotas;

/// <summary>
/// Tracks total throttle time per client and quota. Updated only when a client is throttled. Thread-safe.
/// </summary>
internal sealed class ThrottleTimeTracker
{
    /// <summary>
    /// Bounds the table, because clients choose the keys. When it is full, clients that are not currently throttled are
    /// evicted.
    /// </summary>
    internal const int CountMax = 1000;

    private readonly Lock _lock = new();
    private readonly Dictionary<ThrottledClient, (double Rate, TimeSpan Total, TimeSpan Until)> _throttleTimes = [];
    private TimeSpan _fullUntil;

    /// <summary>
    /// Records a throttle that starts now. Overlapping throttles, on any of the client's connections, count once.
    /// </summary>
    internal void Add(ThrottledClient client, double rate, TimeSpan throttleTime, TimeSpan now)
    {
        lock (_lock)
        {
            if (!_throttleTimes.TryGetValue(client, out var known) && !TryMakeRoom(now))
                return;
            var (from, until) = (known.Until > now ? known.Until : now, now + throttleTime);
            if (until > from)
                _throttleTimes[client] = (rate, known.Total + (until - from), until);
        }
    }

    internal void Clear()
    {
        lock (_lock)
            _throttleTimes.Clear();
    }

    /// <summary>Returns each entry's quota rate and the throttle time elapsed so far.</summary>
    internal Dictionary<ThrottledClient, (double Rate, TimeSpan Waited)> Read(TimeSpan now)
    {
        lock (_lock)
        {
            return _throttleTimes.ToDictionary(
                static each => each.Key,
                each =>
                    (
                        each.Value.Rate,
                        each.Value.Until > now ? each.Value.Total - (each.Value.Until - now) : each.Value.Total
                    )
            );
        }
    }

    private bool TryMakeRoom(TimeSpan now)
    {
        if (_throttleTimes.Count < CountMax)
            return true;
        if (now < _fullUntil)
            return false;
        _fullUntil = now + TimeSpan.FromSeconds(1);
        foreach (var (client, throttleTime) in _throttleTimes)
        {
            if (throttleTime.Until <= now)
                _throttleTimes.Remove(client);
        }

        return _throttleTimes.Count < CountMax;
    }

    /// <summary>A client and the quota that throttles it.</summary>
    internal readonly record struct ThrottledClient(ClientQuota Quota, string Principal, ClientName Client);
}
