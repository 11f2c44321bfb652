using RaftLog.Chaos.Clusters;
using RaftLog.Chaos.Proxies;

namespace RaftLog.Chaos.Transactions;

/// <summary>
/// A group of two workers for each installed client library. Each worker reaches the brokers through dedicated proxies
/// and listeners.
/// </summary>
internal sealed class WorkerGroups : IDisposable
{
    private const int WorkersOfGroup = 2;

    private readonly int _brokers;
    private readonly TextWriter _log;
    private readonly Dictionary<Worker, PeerMesh> _networks = [];

    /// <summary>
    /// Creates the workers without starting them. Adds listeners, so the cluster must not be running yet.
    /// </summary>
    internal WorkerGroups(ChaosCluster cluster, Verdict verdict)
    {
        _brokers = cluster.Count;
        _log = TextWriter.Synchronized(
            new StreamWriter(Path.Combine(cluster.Work, "workers.log")) { AutoFlush = true }
        );
        List<(string Group, string[] Command)> clients = [("confluent", [Programs.Self, ConfluentWorker.Mode])];
        if (JavaPrograms.Compile("JavaWorker", cluster.Work) is { } java)
            clients.Add(("java", java));
        else
            verdict.Skip(
                "workers with the Java client",
                "needs java, javac, and Apache Kafka's folder in RAFTLOG_KAFKA"
            );
        Groups = [.. clients.Select(static client => client.Group)];
        var listeners = new List<(int Broker, string Setting)>();
        foreach (var (group, command) in Enumerable.Repeat(clients, WorkersOfGroup).SelectMany(static all => all))
        {
            var (fronts, targets, number) = (FreePorts.Take(_brokers), FreePorts.Take(_brokers), Workers.Count + 1);
            var worker = new Worker(
                [.. command, string.Join(',', fronts.Select(static port => $"127.0.0.1:{port}"))],
                group,
                $"{group}{number}",
                _log
            );
            Workers.Add(worker);
            _networks[worker] = new PeerMesh(fronts, targets, processOf: null);
            listeners.AddRange(
                from broker in Enumerable.Range(0, _brokers)
                from setting in new[]
                {
                    $"name={worker.Name}",
                    "address=127.0.0.1",
                    $"port={targets[broker]}",
                    $"advertised=127.0.0.1:{fronts[broker]}",
                }
                select (broker, $"listeners.{number}.{setting}")
            );
        }

        cluster.OwnSettings = broker => listeners.Where(l => l.Broker == broker).Select(static l => l.Setting);
    }

    internal IReadOnlyList<string> Groups { get; }

    /// <summary>All workers, alternating between client libraries.</summary>
    internal List<Worker> Workers { get; } = [];

    /// <summary>Injects a fault into a worker and returns an action that ends the fault.</summary>
    internal Action Inflict(TransactionFaultKind harm, Worker worker, Random random)
    {
        switch (harm)
        {
            case TransactionFaultKind.Kill:
                worker.Kill();
                return worker.Start;
            case TransactionFaultKind.Freeze:
                worker.Pause();
                return worker.Resume;
            default:
                // Hold either the requests, which then arrive late, or the responses to requests that took effect.
                var (mesh, holdsRequests) = (_networks[worker], random.Next(2) == 0);
                for (var broker = 0; broker < _brokers; broker++)
                    (holdsRequests ? mesh[mesh.Client, broker] : mesh[broker, mesh.Client]).Cut();
                return () =>
                {
                    for (var broker = 0; broker < _brokers && !holdsRequests; broker++)
                        mesh.Reset(mesh.Client, broker);
                    mesh.HealAll();
                };
        }
    }

    public void Dispose()
    {
        foreach (var worker in Workers)
            worker.Dispose();
        foreach (var mesh in _networks.Values)
            mesh.Dispose();
        _log.Dispose();
    }
}
