namespace RaftLog.Exchange;

/// <summary>Kafka's command-line tools: <c>RAFTLOG_KAFKA</c> names a folder with their jars in libs/.</summary>
internal static class KafkaTools
{
    private static readonly string Folder = Environment.GetEnvironmentVariable("RAFTLOG_KAFKA") ?? "";

    /// <summary>The reason that the tools are unavailable on this machine; null if they are available.</summary>
    internal static string? Lacks =>
        Folder.Length == 0 || Tool.Find("java") is null
            ? "needs Java, and Apache Kafka's folder in RAFTLOG_KAFKA"
            : null;

    /// <summary>
    /// Returns the <c>java</c> arguments for a tool, given its class name relative to <c>org.apache.kafka.tools</c>.
    /// </summary>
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
