using RaftLog.Server.Cluster.Network;

namespace RaftLog.ClusterSimulator.Runtime;

/// <summary>
/// The network between hosts. A broker's host number is its id. As with TCP, a partition loses no bytes of an open
/// connection: they wait until the partition ends.
/// </summary>
internal sealed class Network(World world) : IPeerWire
{
    /// <summary>Stands for all hosts in <see cref="Stall"/>.</summary>
    internal const int AnyHost = -1;

    private const double LatencyMsMin = 0.05;

    private readonly Dictionary<(int From, int To), TimeSpan> _stalledUntil = [];
    private readonly Dictionary<(NodeId From, NodeId To), Link> _peerLinks = [];

    internal double LatencyMsMax { get; set; } = 1;

    public void Send(NodeId from, NodeId to, Action arrive)
    {
        if (!_peerLinks.TryGetValue((from, to), out var link))
            _peerLinks.Add((from, to), link = NewLink(from.Value, to.Value));
        link.Send(arrive);
    }

    public Task TravelAsync(NodeId from, NodeId to)
    {
        var arrived = new TaskCompletionSource();
        NewLink(from.Value, to.Value).Send(arrived.SetResult);
        return arrived.Task;
    }

    internal Link NewLink(int from, int to) => new(world, this, from, to);

    /// <summary>Holds back the traffic in one direction.</summary>
    internal void Stall(int from, int to, TimeSpan duration) =>
        _stalledUntil[(from, to)] = Later(_stalledUntil.GetValueOrDefault((from, to)), world.Now + duration);

    /// <summary>Holds back all traffic of a host.</summary>
    internal void Isolate(int host, TimeSpan duration)
    {
        Stall(host, AnyHost, duration);
        Stall(AnyHost, host, duration);
    }

    private static TimeSpan Later(TimeSpan a, TimeSpan b) => a > b ? a : b;

    private TimeSpan StalledUntil(int from, int to) =>
        Later(
            _stalledUntil.GetValueOrDefault((from, to)),
            Later(_stalledUntil.GetValueOrDefault((from, AnyHost)), _stalledUntil.GetValueOrDefault((AnyHost, to)))
        );

    /// <summary>One direction of a connection, which keeps its order.</summary>
    internal sealed class Link(World world, Network network, int from, int to)
    {
        private readonly Queue<Action> _inFlight = new();

        private TimeSpan Latency => world.RandomTime(LatencyMsMin, network.LatencyMsMax);

        internal void Send(Action arrive)
        {
            _inFlight.Enqueue(arrive);
            world.After(Latency, DeliverOldest);
        }

        private void DeliverOldest()
        {
            if (network.StalledUntil(from, to) - world.Now is { Ticks: > 0 } stall)
                world.After(stall + Latency, DeliverOldest);
            else
                _inFlight.Dequeue()();
        }
    }
}
