namespace RaftLog.TestKit.Processes;

/// <summary>
/// One Apache Kafka node in combined broker and controller mode. Disposal kills it and deletes its data.
/// </summary>
internal sealed class KafkaProcess(KafkaInstallation kafka) : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("raftlog-kafka-");
    private ServerProcess? _server;

    /// <summary>Starts Kafka and waits until it accepts requests.</summary>
    /// <param name="listeners">All listeners except <c>CONTROLLER</c>.</param>
    /// <param name="properties">Further lines of <c>server.properties</c>.</param>
    /// <param name="formatting">Extra arguments for <c>kafka-storage format</c>.</param>
    internal async Task StartAsync(string listeners, IEnumerable<string> properties, params string[] formatting)
    {
        var (controller, path) = ($"127.0.0.1:{FreePorts.Take()}", Path.Combine(_folder.FullName, "server.properties"));
        await File.WriteAllLinesAsync(
            path,
            [
                "process.roles=broker,controller",
                "node.id=1",
                $"controller.quorum.voters=1@{controller}",
                "controller.listener.names=CONTROLLER",
                $"listeners={listeners},CONTROLLER://{controller}",
                $"log.dirs={_folder.FullName.Replace('\\', '/')}/data",
                "offsets.topic.replication.factor=1",
                "transaction.state.log.replication.factor=1",
                "transaction.state.log.min.isr=1",
                "transaction.state.log.num.partitions=1",
                "share.coordinator.state.topic.replication.factor=1",
                "share.coordinator.state.topic.min.isr=1",
                "share.coordinator.state.topic.num.partitions=1",
                .. properties,
            ]
        );
        await kafka.FormatAsync(path, formatting);
        _server = kafka.StartServer(path, "-Xmx512m");
        await _server.WaitUntilReadyAsync();
    }

    public void Dispose()
    {
        _server?.Dispose();
        _folder.Delete(recursive: true);
    }
}
