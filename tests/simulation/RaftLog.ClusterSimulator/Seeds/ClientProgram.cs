using RaftLog.ClusterSimulator.Brokers;
using RaftLog.ClusterSimulator.Clients;

namespace RaftLog.ClusterSimulator.Seeds;

/// <summary>An instance of an application. Each of its runs has a new <see cref="KafkaClient"/>.</summary>
internal sealed class ClientProgram(
    SimulatedCluster cluster,
    string name,
    Application? application,
    Func<KafkaClient, Task> run
)
{
    private int _runs;

    /// <summary>Null for an idempotent producer.</summary>
    internal Application? Application => application;

    internal KafkaClient Client { get; private set; } = new(cluster, name);

    /// <summary>True for a producer that has not finished its writes.</summary>
    internal bool IsWriting => application is null or Seeds.Application.Transfers && !Run.IsCompleted;

    private Task Run { get; set; } = Task.CompletedTask;

    /// <summary>Kills the running instance, and starts the next.</summary>
    internal void Restart()
    {
        Client.Kill();
        var client = Client = new KafkaClient(cluster, $"{name}.{++_runs}");
        cluster.World.Start(() => Run = run(client));
    }

    public override string ToString() => $"{Client.Name} ({Client.LastError})";
}
