using System.Diagnostics;
using System.Threading.Channels;

namespace RaftLog.Client.Tests.Brokers;

/// <summary>
/// Kafka's console consumer in a process of its own, from the folder that <c>RAFTLOG_KAFKA</c> names.
/// </summary>
internal sealed class JavaConsumer : IAsyncDisposable
{
    private readonly Process _process;
    private readonly Channel<string> _lines = Channel.CreateUnbounded<string>();

    private JavaConsumer(ProcessStartInfo start)
    {
        _process = Process.Start(start)!; // not null without UseShellExecute
        _process.OutputDataReceived += (_, line) =>
        {
            if (line.Data is { } text)
                _lines.Writer.TryWrite(text);
            else
                _lines.Writer.TryComplete();
        };
        _process.BeginOutputReadLine();
        _process.BeginErrorReadLine();
    }

    /// <summary>The values that it reads.</summary>
    internal ChannelReader<string> Values => _lines.Reader;

    /// <summary>Starts a consumer with the classic protocol. Skips the test if Kafka is not installed.</summary>
    internal static JavaConsumer Start(string servers, string group, string topic, string assignor)
    {
        var kafka = Environment.GetEnvironmentVariable("RAFTLOG_KAFKA");
        Assert.SkipWhen(string.IsNullOrEmpty(kafka), "needs Java, and Apache Kafka's folder in RAFTLOG_KAFKA");
        return new JavaConsumer(
            new ProcessStartInfo(
                "java",
                [
                    "-XX:TieredStopAtLevel=1",
                    "-Xmx128m",
                    "-cp",
                    Path.Combine(kafka, "libs", "*"),
                    "org.apache.kafka.tools.consumer.ConsoleConsumer",
                    "--bootstrap-server",
                    servers,
                    "--topic",
                    topic,
                    "--group",
                    group,
                    "--from-beginning",
                    "--command-property",
                    "group.protocol=classic",
                    "--command-property",
                    $"partition.assignment.strategy=org.apache.kafka.clients.consumer.{assignor}",
                    "--command-property",
                    "heartbeat.interval.ms=300",
                ]
            )
            {
                RedirectStandardOutput = true,
                RedirectStandardError = true,
            }
        );
    }

    public async ValueTask DisposeAsync()
    {
        if (!_process.HasExited)
            _process.Kill();
        await _process.WaitForExitAsync();
        _process.Dispose();
    }
}
