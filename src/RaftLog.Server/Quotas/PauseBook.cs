using RaftLog.Server.Connections;

namespace RaftLog.Server.Quotas;

/// <summary>Who was kept waiting by which quota, and for how long. Written only when somebody is. Any thread.</summary>
internal sealed class PauseBook
{
    /// <summary>Strangers choose the names. When the book is full, those go who do not wait now.</summary>
    internal const int CountMax = 1000;

    private readonly Lock _lock = new();
    private readonly Dictionary<Paused, (double Rate, TimeSpan Total, TimeSpan Until)> _pauses = [];
    private TimeSpan _fullUntil;

    /// <summary>Somebody is to wait from now on. Time for which they wait already, on this connection or another, counts once.</summary>
    internal void Add(Paused who, double rate, TimeSpan pause, TimeSpan now)
    {
        lock (_lock)
        {
            if (!_pauses.TryGetValue(who, out var known) && !TryMakeRoom(now)) return;
            var (from, until) = (known.Until > now ? known.Until : now, now + pause);
            if (until > from) _pauses[who] = (rate, known.Total + (until - from), until);
        }
    }

    /// <summary>All are let go.</summary>
    internal void Clear()
    {
        lock (_lock) _pauses.Clear();
    }

    /// <summary>For each the quota's rate, and how long they have waited up to now.</summary>
    internal Dictionary<Paused, (double Rate, TimeSpan Waited)> Read(TimeSpan now)
    {
        lock (_lock)
        {
            return _pauses.ToDictionary(
                static each => each.Key, each => (each.Value.Rate, each.Value.Until > now ? each.Value.Total - (each.Value.Until - now) : each.Value.Total));
        }
    }

    private bool TryMakeRoom(TimeSpan now)
    {
        if (_pauses.Count < CountMax) return true;
        if (now < _fullUntil) return false;
        _fullUntil = now + TimeSpan.FromSeconds(1);
        foreach (var (who, pause) in _pauses)
        {
            if (pause.Until <= now) _pauses.Remove(who);
        }

        return _pauses.Count < CountMax;
    }

    /// <summary>A client and the quota that holds it back.</summary>
    internal readonly record struct Paused(ClientQuota Quota, string Principal, ClientName Client);
}
