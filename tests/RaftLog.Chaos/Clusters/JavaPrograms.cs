namespace RaftLog.Chaos.Clusters;

/// <summary>Builds the Java programs in <c>Clients</c> against Kafka's client.</summary>
internal static class JavaPrograms
{
    private static readonly TimeSpan CompileMax = TimeSpan.FromMinutes(2);

    /// <summary>Compiles a program and returns its command line; null if a prerequisite is missing.</summary>
    internal static string[]? Compile(string name, string folder)
    {
        if (Environment.GetEnvironmentVariable("RAFTLOG_KAFKA") is not { Length: > 0 } kafka)
            return null;
        if (Programs.Find("java") is not { } java || Programs.Find("javac") is not { } javac)
            return null;
        var libs = Path.Combine(kafka, "libs");
        var classes = string.Join(
            Path.PathSeparator,
            [folder, .. Directory.GetFiles(libs, "kafka-clients-*.jar"), .. Directory.GetFiles(libs, "slf4j-api-*.jar")]
        );
        using var compiler = ClientProcess.Start(
            javac,
            [
                "-J-XX:TieredStopAtLevel=1",
                "-cp",
                classes,
                "-d",
                folder,
                Path.Combine(AppContext.BaseDirectory, "Clients", $"{name}.java"),
            ]
        );
        if (!compiler.WaitForEnd(CompileMax))
            throw new TimeoutException("javac does not end.");
        return compiler.Succeeded
            ?
            [
                java,
                "-Xmx128m",
                "-XX:TieredStopAtLevel=1",
                "-XX:+UseSerialGC",
                "-XX:-UsePerfData",
                "-cp",
                classes,
                name,
            ]
            : throw new InvalidOperationException($"{name}.java does not compile: {compiler.Outcome}");
    }
}
