using System.Collections.Concurrent;

namespace RaftLog.Client.SchemaRegistry;

/// <summary>
/// Caches registry lookups. Concurrent callers share one lookup, and a failure is not kept. Thread-safe.
/// </summary>
internal sealed class AsyncCache<TKey, TValue>(Func<TKey, Task<TValue>> load)
    where TKey : notnull
{
    private const int EntriesMax = 10_000;

    private readonly ConcurrentDictionary<TKey, Lazy<Task<TValue>>> _entries = new();

    /// <summary>Cancellation ends only this caller's wait.</summary>
    internal Task<TValue> GetAsync(TKey key, CancellationToken ct) =>
        (
            _entries.TryGetValue(key, out var entry) && entry.Value is { IsFaulted: false, IsCanceled: false }
                ? entry
                : Start(key, entry)
        ).Value.WaitAsync(ct);

    private Lazy<Task<TValue>> Start(TKey key, Lazy<Task<TValue>>? failed)
    {
        if (failed is not null)
            _entries.TryRemove(new(key, failed));
        if (_entries.Count >= EntriesMax)
            _entries.Clear();
        return _entries.GetOrAdd(key, new Lazy<Task<TValue>>(async () => await load(key).ConfigureAwait(false)));
    }
}
