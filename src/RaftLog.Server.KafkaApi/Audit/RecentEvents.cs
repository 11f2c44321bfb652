using System.Net;

namespace RaftLog.Server.KafkaApi.Audit;

/// <summary>Deduplicates repeated audit events. Thread-safe.</summary>
internal sealed class RecentEvents(TimeProvider time)
{
    private const int KeysMax = 10_000;

    private readonly Lock _lock = new();
    private readonly Dictionary<Key, long> _logged = [];

    /// <summary>True unless the same event was logged less than <paramref name="interval"/> ago.</summary>
    internal bool ShouldLog(in Key key, TimeSpan interval)
    {
        lock (_lock)
        {
            if (_logged.TryGetValue(key, out var last) && time.GetElapsedTime(last) < interval)
                return false;
            if (_logged.Count >= KeysMax)
                _logged.Clear(); // at worst, events are logged again
            _logged[key] = time.GetTimestamp();
            return true;
        }
    }

    /// <summary>The deduplication key. Excludes the client's port, which changes with each connection.</summary>
    internal readonly record struct Key(
        string Principal,
        IPAddress Address,
        string Listener,
        string ClientId,
        string What,
        string Resource
    );
}
