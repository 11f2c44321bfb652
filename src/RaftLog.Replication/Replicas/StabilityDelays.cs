using System.Collections.Concurrent;
using RaftLog.Primitives;

namespace RaftLog.Replication.Replicas;

/// <summary>
/// Decides when a peer that has returned may get its preferred leaderships back. Some faults show only in a leader,
/// such as a path that drops large packets, so the delay doubles for a peer that is lost again soon after it.
/// </summary>
/// <remarks>Thread-safe. Times are in ticks.</remarks>
/// <param name="delay">The initial delay.</param>
internal sealed class StabilityDelays(long delay)
{
    /// <summary>With the default delay, about the five minutes between Kafka's leader imbalance checks.</summary>
    private const int FactorMax = 32;

    /// <summary>The number of initial delays for which a stable peer must stay to end the backoff.</summary>
    private const int BackoffResetFactor = 6;

    private readonly ConcurrentDictionary<NodeId, Delay> _peers = [];

    internal bool HasPassed(NodeId peer, long now) => !_peers.TryGetValue(peer, out var last) || now >= last.EndsAt;

    /// <summary>Starts the peer's delay again.</summary>
    internal void Restart(NodeId peer, long now) =>
        _peers.AddOrUpdate(peer, new Delay(now + delay, Factor: 1), (_, last) =>
            last with
            {
                EndsAt = now + (delay * last.Factor),
            }
        );

    /// <summary>Ends the backoff for a new process, which the operator may have repaired.</summary>
    internal void OnRestarted(NodeId peer, long now) => _peers[peer] = new(now + delay, Factor: 1);

    /// <summary>A loss during the delay has cost no leadership, and so keeps the delay's length.</summary>
    internal void OnLost(NodeId peer, long now)
    {
        if (!_peers.TryGetValue(peer, out var last) || now < last.EndsAt)
            return;
        var isLostAgain = now - last.EndsAt < delay * BackoffResetFactor;
        _peers[peer] = last with { Factor = isLostAgain ? Math.Min(last.Factor * 2, FactorMax) : 1 };
    }

    private readonly record struct Delay(long EndsAt, int Factor);
}
