namespace RaftLog.LoadGenerator.Systems;

/// <summary>
/// One or three Apache Kafka nodes in combined mode, with the heap and GC settings of Kafka's start script. All
/// settings are defaults for this cluster size, except that deleted logs are removed after 1 s instead of 60, so one
/// run does not slow the next.
/// </summary>
internal sealed class KafkaCluster : ServerCluster
{
    private const string ServerOptions =
        "-Xms1g -Xmx1g -server -XX:+UseG1GC -XX:MaxGCPauseMillis=20 -XX:InitiatingHeapOccupancyPercent=35 -XX:+ExplicitGCInvokesConcurrent -Djava.awt.headless=true";

    private KafkaCluster(SystemSpec spec, string directory, IEnumerable<int> ports)
        : base(spec, directory, ports) { }

    internal static async Task<KafkaCluster> StartAsync(string kafka, SystemSpec spec, string workDirectory)
    {
        var ports = FreePorts.Take(3 * spec.Brokers).Chunk(spec.Brokers).ToArray();
        var cluster = new KafkaCluster(spec, NewFolder(workDirectory, "kafka"), ports[0]);
        await cluster.BeginAsync(() => cluster.StartAsync(new KafkaInstallation(kafka), ports[0], ports[1], ports[2]));
        return cluster;
    }

    private async Task StartAsync(KafkaInstallation kafka, int[] clients, int[] controllers, int[] peers)
    {
        var brokers = clients.Length;
        var voters = string.Join(',', controllers.Select(static (p, i) => $"{i + 1}@127.0.0.1:{p}"));
        var nodes = Enumerable
            .Range(0, brokers)
            .Select(i => Configure(i + 1, brokers, clients[i], controllers[i], peers[i], voters))
            .ToList();
        await Task.WhenAll(nodes.Select(properties => kafka.FormatAsync(properties)));
        foreach (var properties in nodes)
            Processes.Add(kafka.StartServer(properties, ServerOptions.Split(' ')));
    }

    private string Configure(int id, int brokers, int clientPort, int controllerPort, int peerPort, string voters)
    {
        var (replication, inSync) = brokers >= 3 ? (3, 2) : (1, 1);
        var path = Path.Combine(Folder, $"{id}.properties");
        File.WriteAllLines(
            path,
            [
                "process.roles=broker,controller",
                $"node.id={id}",
                $"controller.quorum.voters={voters}",
                $"listeners=CLIENTS://127.0.0.1:{clientPort},BROKERS://127.0.0.1:{peerPort},CONTROLLER://127.0.0.1:{controllerPort}",
                $"advertised.listeners=CLIENTS://127.0.0.1:{clientPort},BROKERS://127.0.0.1:{peerPort}",
                "controller.listener.names=CONTROLLER",
                $"listener.security.protocol.map=CONTROLLER:PLAINTEXT,BROKERS:PLAINTEXT,CLIENTS:{(Certificate is null ? "PLAINTEXT" : "SSL")}",
                "inter.broker.listener.name=BROKERS",
                "ssl.keystore.type=PEM",
                $"ssl.keystore.location={Certificate}",
                $"log.dirs={Folder}/{id}",
                $"default.replication.factor={replication}",
                $"min.insync.replicas={inSync}",
                $"offsets.topic.replication.factor={replication}",
                $"transaction.state.log.replication.factor={replication}",
                $"transaction.state.log.min.isr={inSync}",
                "log.segment.delete.delay.ms=1000",
            ]
        );
        return path;
    }
}
