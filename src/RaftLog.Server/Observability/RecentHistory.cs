using Microsoft.Extensions.Logging;
using RaftLog.Primitives;

namespace RaftLog.Server.Observability;

/// <summary>
/// What happened lately on this broker, in memory. Each kind has a ring of its own, so that a storm of elections or rebalances does not push out the
/// line that says why; so have its asides. Any thread.
/// </summary>
/// <param name="time">The broker's clock.</param>
internal sealed class RecentHistory(TimeProvider time)
{
    /// <summary>How many of each kind are kept.</summary>
    internal const int PerKindMax = 200;

    private readonly Lock _lock = new();
    private readonly Dictionary<(HappeningKind Kind, bool IsAside), Queue<Happening>> _rings = [];
    private long _count;

    /// <summary>When the broker started, in milliseconds since 1970.</summary>
    internal long StartedAtMs { get; } = time.GetUtcNow().ToUnixTimeMilliseconds();

    /// <summary>This broker has become the leader of a Raft group. A partition's first leader is no news.</summary>
    internal void Elected(RaftGroupId group, Term term)
    {
        if (term.Value > 1 || group == RaftGroupId.ClusterMetadata) Add(new Happening(HappeningKind.Election, LogLevel.Information) { Election = (group, term) });
    }

    /// <summary>Keeps something, under the next number and the present time.</summary>
    internal void Add(Happening happening)
    {
        lock (_lock)
        {
            var key = (happening.Kind, happening.IsAside);
            if (!_rings.TryGetValue(key, out var ring)) _rings.Add(key, ring = new());
            if (ring.Count == PerKindMax) ring.Dequeue();
            ring.Enqueue(happening with { Number = ++_count, TimeMs = time.GetUtcNow().ToUnixTimeMilliseconds() });
        }
    }

    /// <summary>All that is kept, in no particular order.</summary>
    internal List<Happening> List()
    {
        lock (_lock) return [.. _rings.Values.SelectMany(static ring => ring)];
    }
}
