using RaftLog.Chaos.Clusters;
using RaftLog.Chaos.Tiering;

namespace RaftLog.Chaos.Soak;

/// <summary>Injects one fault at a time. The first broker is never restarted, so that its leaks add up.</summary>
internal sealed class SoakFaults(SoakCluster cluster, Random random)
{
    internal const int Survivor = 0;

    private ChaosCluster Brokers => cluster.Brokers;

    /// <summary>Returns the fault's description when it is over.</summary>
    internal async Task<string> InjectAsync()
    {
        var (any, mortal) = (random.Next(Brokers.Count), 1 + random.Next(Brokers.Count - 1));
        var duration = TimeSpan.FromSeconds(1 + random.Next(12));
        switch (random.Next(8))
        {
            case 0:
                Brokers.Kill(mortal);
                await RestartAsync(Brokers, mortal, duration);
                return $"broker {mortal + 1} killed";
            case 1:
                await Brokers.StopAsync(mortal);
                await RestartAsync(Brokers, mortal, duration);
                return $"broker {mortal + 1} stopped";
            case 2:
                Brokers.Kill(mortal);
                Brokers.Wipe(mortal);
                await RestartAsync(Brokers, mortal, duration);
                return $"broker {mortal + 1} wiped";
            case 3:
                Brokers.ProcessOf(any).Pause();
                await Polling.HoldAsync(duration, CancellationToken.None);
                Brokers.ProcessOf(any).Resume();
                return $"broker {any + 1} paused";
            case 4:
                cluster.Source.Kill(0);
                await RestartAsync(cluster.Source, 0, duration);
                return "the mirror's source killed";
            case 5:
                var fault = cluster.Tiered.Proxy.Current = (StoreProxy.Fault)(1 + random.Next(3));
                await Polling.HoldAsync(duration, CancellationToken.None);
                cluster.Tiered.Proxy.Current = StoreProxy.Fault.None;
                return $"object store: {fault}";
            default:
                var network = new PartitionFaults(Brokers, random);
                network.Begin(random.Next(), any, out var what);
                network.RunOn(duration);
                network.End();
                return what;
        }
    }

    private static async Task RestartAsync(ChaosCluster brokers, int broker, TimeSpan after)
    {
        await Polling.HoldAsync(after, CancellationToken.None);
        await brokers.StartAsync(broker);
    }
}
