using System.Collections.Concurrent;

namespace RaftLog.Server.KafkaApi.Quotas;

/// <summary>
/// The token buckets, by quota, user and client id. Their number is bounded because clients choose the keys. If all
/// buckets were recently active, new clients share one overflow bucket. Thread-safe.
/// </summary>
internal sealed class QuotaBuckets
{
    internal const int CountMax = 10_000;

    /// <summary>The maximum length of a user name or client id in a bucket's key. Longer names are truncated.</summary>
    private const int NameCharsMax = 256;

    private static readonly TimeSpan PruneInterval = TimeSpan.FromSeconds(1);

    private readonly ConcurrentDictionary<(ClientQuota Quota, string? User, string? ClientId), TokenBucket> _buckets =
        new();
    private readonly Lock _lock = new();
    private TimeSpan _prunedAt = -PruneInterval;

    internal int Count => _buckets.Count;

    internal TokenBucket Of(ClientQuota quota, string? user, string? clientId, TimeSpan now)
    {
        var key = (quota, Truncate(user), Truncate(clientId));
        return _buckets.TryGetValue(key, out var bucket) ? bucket : Add(key, now);
    }

    private TokenBucket Add((ClientQuota Quota, string? User, string? ClientId) key, TimeSpan now)
    {
        lock (_lock)
        {
            if (_buckets.Count >= CountMax && now - _prunedAt >= PruneInterval)
                Prune(now);
            return _buckets.GetOrAdd(
                _buckets.Count < CountMax ? key : (key.Quota, null, null),
                static _ => new TokenBucket()
            );
        }
    }

    private void Prune(TimeSpan now)
    {
        _prunedAt = now;
        foreach (var (key, bucket) in _buckets)
        {
            if (bucket.IsFull(now))
                _buckets.TryRemove(key, out _);
        }
    }

    private static string? Truncate(string? name) => name is { Length: > NameCharsMax } ? name[..NameCharsMax] : name;
}
