namespace RaftLog.TestKit.Processes;

/// <summary>Runs the server and the tools of Apache Kafka from its jars.</summary>
/// <param name="folder">The folder that contains <c>libs/</c>.</param>
internal sealed class KafkaInstallation(string folder)
{
    internal const string SkipReason = "needs Java, and Apache Kafka's folder in RAFTLOG_KAFKA";

    /// <summary>Shortens the startup of a short-lived JVM.</summary>
    private const string QuickJit = "-XX:TieredStopAtLevel=1";

    /// <summary>Log4j's default, which prints only errors, and the logger of the server's ready line.</summary>
    private const string ServerLogging = """
        appender.console.type=Console
        appender.console.name=console
        rootLogger=ERROR, console
        logger.ready.name=kafka.server.KafkaRaftServer
        logger.ready.level=INFO
        """;

    /// <summary>The installation that <c>RAFTLOG_KAFKA</c> names; null if there is none, or no Java.</summary>
    internal static KafkaInstallation? Default { get; } =
        Environment.GetEnvironmentVariable("RAFTLOG_KAFKA") is { Length: > 0 } named
        && Programs.Find("java") is not null
            ? new(named)
            : null;

    internal string Libs { get; } = Path.GetFullPath(Path.Combine(folder, "libs"));

    /// <summary>Returns <see cref="Default"/>, or skips the current test.</summary>
    internal static KafkaInstallation Require()
    {
        Assert.SkipWhen(Default is null, SkipReason);
        return Default;
    }

    /// <summary>Returns a tool's command, given its class name relative to <c>org.apache.kafka.tools</c>.</summary>
    internal ProcessCommand Tool(string tool, string bootstrap, params IEnumerable<string> arguments) =>
        Java(
            ["-Xmx128m", QuickJit, "-Dfile.encoding=UTF-8", "-Dstdout.encoding=UTF-8"],
            [$"org.apache.kafka.tools.{tool}", "--bootstrap-server", bootstrap, .. arguments]
        );

    /// <summary>Runs <c>kafka-storage format</c> for the node of a <c>server.properties</c> file.</summary>
    internal async Task FormatAsync(string properties, params string[] arguments)
    {
        var format = Java(
            [QuickJit],
            ["kafka.tools.StorageTool", "format", "-t", "MkU3OEVBNTcwNTJENDM2Qg", "-c", properties, .. arguments]
        );
        (await format.RunAsync()).EnsureSuccess();
    }

    /// <summary>Starts a formatted node. It is ready once it is unfenced and accepts requests.</summary>
    internal ServerProcess StartServer(string properties, params string[] jvmOptions)
    {
        var logging = Path.ChangeExtension(properties, "log4j2.properties");
        File.WriteAllText(logging, ServerLogging);
        return new ServerProcess(
            Java([.. jvmOptions, $"-Dlog4j2.configurationFile={logging}"], ["kafka.Kafka", properties]),
            "Kafka Server started"
        );
    }

    private ProcessCommand Java(string[] options, string[] main) =>
        new(["java", .. options, "-cp", Path.Combine(Libs, "*"), .. main]);
}
