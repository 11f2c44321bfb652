using System.Runtime.CompilerServices;
using Prometheus;

namespace RaftLog.Server.Observability;

/// <summary>Registers callbacks that live only as long as their registry.</summary>
/// <remarks>
/// prometheus-net keeps callbacks in thread-local storage until the registry is collected. A callback that can reach
/// its registry, as one that reads the broker can, would keep a stopped broker in memory until that thread exits.
/// </remarks>
internal static class ScrapeCallbacks
{
    private static readonly ConditionalWeakTable<CollectorRegistry, List<Delegate>> Owned = [];

    internal static void BeforeScrape(this CollectorRegistry registry, Action callback)
    {
        var find = Own(registry, callback);
        registry.AddBeforeCollectCallback(() => find()?.Invoke());
    }

    internal static void BeforeScrape(this CollectorRegistry registry, Func<CancellationToken, Task> callback)
    {
        var find = Own(registry, callback);
        registry.AddBeforeCollectCallback(token => find()?.Invoke(token) ?? Task.CompletedTask);
    }

    private static Func<T?> Own<T>(CollectorRegistry registry, T callback)
        where T : Delegate
    {
        var callbacks = Owned.GetValue(registry, static _ => []);
        lock (callbacks)
            callbacks.Add(callback);
        var weak = new WeakReference<T>(callback);
        return () => weak.TryGetTarget(out var target) ? target : null;
    }
}
