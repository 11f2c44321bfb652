using RaftLog.ClusterSimulator.Brokers;
using RaftLog.ClusterSimulator.Clients;
using RaftLog.ClusterSimulator.Runtime;

namespace RaftLog.ClusterSimulator.Seeds;

/// <summary>An instance of an application. Each of its runs has a new <see cref="KafkaClient"/>.</summary>
internal sealed class ClientProgram(
    Func<SimulatedCluster> cluster,
    string name,
    Application? application,
    Func<KafkaClient, Task> run
)
{
    private readonly List<(Network Network, int Id)> _hosts = [];

    /// <summary>Null for an idempotent producer.</summary>
    internal Application? Application => application;

    internal KafkaClient Client { get; private set; } = new(cluster(), name);

    /// <summary>True for a producer that has not finished its writes.</summary>
    internal bool IsWriting =>
        application is null or Seeds.Application.Transfers or Seeds.Application.Schemas && !Run.IsCompleted;

    internal bool IsStopped { get; private set; }

    private Task Run { get; set; } = Task.CompletedTask;

    /// <summary>Kills the running instance, and starts the next.</summary>
    internal void Restart()
    {
        if (IsStopped)
            return;
        Client.Kill();
        var client = Client = new KafkaClient(cluster(), $"{name}.{_hosts.Count + 1}") { RecordAge = Swarm.RecordAge };
        _hosts.Add((client.Cluster.Network, client.Host));
        client.World.Start(() => Run = run(client));
    }

    /// <summary>Stops the program until <see cref="Resume"/>. Its delayed requests never arrive.</summary>
    internal void Stop()
    {
        IsStopped = true;
        Client.Kill();
        _hosts.ForEach(static host => host.Network.Isolate(host.Id, TimeSpan.FromDays(1)));
    }

    internal void Resume()
    {
        IsStopped = false;
        Restart();
    }

    public override string ToString() => $"{Client.Name} ({Client.LastError})";
}
