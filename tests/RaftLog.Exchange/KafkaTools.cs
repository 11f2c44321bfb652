namespace RaftLog.Exchange;

/// <summary>Kafka's command-line tools: <c>RAFTLOG_KAFKA</c> names a folder with their jars in libs/.</summary>
internal static class KafkaTools
{
    private static readonly string Folder = Environment.GetEnvironmentVariable("RAFTLOG_KAFKA") ?? "";

    /// <summary>Why they can't be used on this machine; null when they can.</summary>
    internal static string? Lacks =>
        Folder.Length == 0 || Tool.Find("java") is null
            ? "needs Java, and Apache Kafka's folder in RAFTLOG_KAFKA"
            : null;

    /// <summary>What <c>java</c> takes to run one, named by its class below <c>org.apache.kafka.tools</c>.</summary>
    internal static string[] Arguments(string tool, string bootstrap, params string[] arguments) =>
        [
            "-Xmx128m",
            "-XX:TieredStopAtLevel=1",
            "-Dfile.encoding=UTF-8",
            "-Dstdout.encoding=UTF-8",
            "-cp",
            Path.Combine(Folder, "libs", "*"),
            $"org.apache.kafka.tools.{tool}",
            "--bootstrap-server",
            bootstrap,
            .. Login.ToolArguments,
            .. arguments,
        ];
}
