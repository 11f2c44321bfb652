namespace RaftLog.Chaos.Clusters;

/// <summary>Builds the Java programs in <c>Clients</c> against Kafka's client.</summary>
internal static class JavaPrograms
{
    /// <summary>Compiles a program and returns its command line; null if a prerequisite is missing.</summary>
    internal static string[]? Compile(string name, string folder)
    {
        if (KafkaInstallation.Default is not { Libs: var libs } || Programs.Find("javac") is null)
            return null;
        var classes = string.Join(
            Path.PathSeparator,
            [folder, .. Directory.GetFiles(libs, "kafka-clients-*.jar"), .. Directory.GetFiles(libs, "slf4j-api-*.jar")]
        );
        var source = Path.Combine(AppContext.BaseDirectory, "Clients", $"{name}.java");
        new ProcessCommand("javac", "-J-XX:TieredStopAtLevel=1", "-cp", classes, "-d", folder, source)
            .Run()
            .EnsureSuccess();
        return
        [
            "java",
            "-Xmx128m",
            "-XX:TieredStopAtLevel=1",
            "-XX:+UseSerialGC",
            "-XX:-UsePerfData",
            "-cp",
            classes,
            name,
        ];
    }
}
