using System.Diagnostics;

namespace RaftLog.TestKit;

/// <summary>
/// An Apache Kafka process in combined broker and controller mode. Disposing stops it and deletes its data.
/// </summary>
/// <param name="kafka">The Kafka installation directory, which contains <c>libs/</c>.</param>
internal sealed class KafkaProcess(string kafka) : IAsyncDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("raftlog-kafka-");
    private Process? _broker;

    internal bool IsRunning => _broker is { HasExited: false };

    /// <summary>Starts Kafka, which accepts requests a few seconds later.</summary>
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
                $"log.dirs={_folder.FullName}/data",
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
        using var format = Start(
            "-XX:TieredStopAtLevel=1",
            ["kafka.tools.StorageTool", "format", "-t", "MkU3OEVBNTcwNTJENDM2Qg", "-c", path, .. formatting]
        );
        await format.WaitForExitAsync();
        Assert.Equal(0, format.ExitCode);
        _broker = Start("-Xmx512m", "kafka.Kafka", path);
    }

    public async ValueTask DisposeAsync()
    {
        if (_broker is not null)
        {
            _broker.Kill();
            await _broker.WaitForExitAsync();
            _broker.Dispose();
        }

        _folder.Delete(recursive: true);
    }

    private Process Start(string option, params string[] arguments)
    {
        var start = new ProcessStartInfo("java", [option, "-cp", Path.Combine(kafka, "libs", "*"), .. arguments])
        {
            WorkingDirectory = _folder.FullName,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        var process = Process.Start(start)!; // null only with UseShellExecute
        process.BeginOutputReadLine();
        process.BeginErrorReadLine();
        return process;
    }
}
