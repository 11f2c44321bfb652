using System.Collections.Concurrent;

namespace RaftLog.Server.SchemaRegistry;

/// <summary>A cache that drops all entries when their total weight exceeds its limit. Thread-safe.</summary>
internal sealed class BoundedCache<TKey, TValue>(long weightMax, IEqualityComparer<TKey>? comparer = null)
    where TKey : notnull
    where TValue : class
{
    private const int EntryWeight = 256;

    private readonly ConcurrentDictionary<TKey, (TValue Value, long Weight)> _entries = new(comparer);
    private readonly Lock _lock = new();
    private long _weight;

    internal TValue? Find(TKey key) => _entries.TryGetValue(key, out var entry) ? entry.Value : null;

    internal TValue Set(TKey key, TValue value, long weight)
    {
        lock (_lock)
        {
            weight += EntryWeight;
            _weight += weight - _entries.GetValueOrDefault(key).Weight;
            if (_weight > weightMax)
            {
                _entries.Clear();
                _weight = weight;
            }

            _entries[key] = (value, weight);
            return value;
        }
    }

    internal void Remove(TKey key)
    {
        lock (_lock)
        {
            if (_entries.TryRemove(key, out var entry))
                _weight -= entry.Weight;
        }
    }
}
