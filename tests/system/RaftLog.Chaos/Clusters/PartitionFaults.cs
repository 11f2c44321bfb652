using System.Diagnostics;

namespace RaftLog.Chaos.Clusters;

/// <summary>
/// Network partitions that isolate a leader from other brokers while clients can still reach every broker.
/// </summary>
internal sealed class PartitionFaults(ChaosCluster cluster, Random random)
{
    /// <summary>The fault kind that isolates a leader from all peers, but not from clients.</summary>
    internal const int FromAllPeers = 0;

    /// <summary>The kinds below this one cut links until <see cref="End"/>.</summary>
    internal const int LastingCuts = 4;

    private const int Kinds = 6;
    private bool _isFlapping;
    private int _victim;

    /// <summary>Starts a network fault.</summary>
    /// <returns>True if the fault makes the victim lose leadership.</returns>
    internal bool Begin(int number, int victim, out string what)
    {
        (_victim, _isFlapping) = (victim, false);
        var others = Enumerable.Range(0, cluster.Count).Where(i => i != victim).ToList();
        var other = others[random.Next(others.Count)];
        switch (number % Kinds)
        {
            case FromAllPeers:
                foreach (var peer in others)
                    Cut(victim, peer, both: true);
                what = $"broker {victim + 1} cut off from all others";
                return true;
            case 1:
                foreach (var peer in others)
                    Cut(victim, peer, both: false);
                what = $"nothing from broker {victim + 1} arrives";
                return true;
            case 2:
                foreach (var peer in others)
                    Cut(peer, victim, both: false);
                what = $"nothing arrives at broker {victim + 1}";
                return true;
            case 3:
                Cut(victim, other, both: true);
                what = $"brokers {victim + 1} and {other + 1} cut off from each other only";
                return false;
            case 4:
                _isFlapping = true;
                what = $"broker {victim + 1} cut off and back many times";
                return false;
            default:
                foreach (var peer in others)
                {
                    foreach (var link in (Proxies.Link[])[cluster.Mesh[victim, peer], cluster.Mesh[peer, victim]])
                    {
                        link.Delay = TimeSpan.FromMilliseconds(30);
                        link.BytesPerSecond = 2 << 20;
                    }
                }

                what = $"slow links of broker {victim + 1}";
                return false;
        }
    }

    internal void RunOn(TimeSpan time)
    {
        var clock = Stopwatch.StartNew();
        while (clock.Elapsed < time)
        {
            var until = clock.Elapsed + TimeSpan.FromMilliseconds(50 + random.Next(500));
            if (_isFlapping)
            {
                foreach (var peer in Enumerable.Range(0, cluster.Count).Where(i => i != _victim && random.Next(2) == 0))
                    Cut(_victim, peer, both: random.Next(2) == 0);
            }

            SpinWait.SpinUntil(() => clock.Elapsed > until);
            if (_isFlapping)
                cluster.Mesh.HealAll();
        }
    }

    /// <summary>
    /// Heals all links. Half of the time the held bytes are delivered late; otherwise the connections are reset.
    /// </summary>
    internal void End()
    {
        if (random.Next(2) == 0)
        {
            foreach (var peer in Enumerable.Range(0, cluster.Count).Where(i => i != _victim))
                cluster.Mesh.Reset(_victim, peer);
        }

        cluster.Mesh.HealAll();
    }

    private void Cut(int from, int to, bool both)
    {
        cluster.Mesh[from, to].Cut();
        if (both)
            cluster.Mesh[to, from].Cut();
    }
}
