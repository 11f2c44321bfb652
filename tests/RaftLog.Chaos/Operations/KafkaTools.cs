namespace RaftLog.Chaos.Operations;

/// <summary>Creates wrapper scripts with the standard names of Kafka's tools, given only Kafka's jars.</summary>
internal static class KafkaTools
{
    private static readonly (string Script, string Class)[] Tools =
    [
        ("kafka-leader-election.sh", "org.apache.kafka.tools.LeaderElectionCommand"),
    ];

    /// <summary>
    /// Creates the scripts in <paramref name="folder"/>. Returns false if neither the jars nor the tools are available.
    /// </summary>
    internal static bool Provide(string folder)
    {
        if (Programs.Find("java") is null)
            return false;
        if (Environment.GetEnvironmentVariable("RAFTLOG_KAFKA") is not { Length: > 0 } kafka)
            return Programs.Find(Tools[0].Script) is not null;
        var classes = Path.Combine(folder, "classes.jsa");
        var logging = Path.Combine(folder, "log4j2.yaml");
        File.WriteAllText(logging, "Configuration:\n  status: error\n  Loggers:\n    Root: {level: ERROR}\n");
        foreach (var (script, type) in Tools)
        {
            var path = Path.Combine(folder, script);
            File.WriteAllText(
                path,
                $"""
                #!/bin/sh
                # The first tool leaves the classes that it has loaded: with them, the others start in half the time.
                classes='{classes}'
                if [ -e "$classes" ]; then share=-XX:SharedArchiveFile; else share='-Xlog:disable -XX:ArchiveClassesAtExit'; fi
                exec java $share="$classes" -Xmx256m -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -Dlog4j2.configurationFile='{logging}' \
                  -cp '{kafka}/libs/*' {type} "$@"

                """
            );
            if (!OperatingSystem.IsWindows())
                File.SetUnixFileMode(path, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
        }

        return true;
    }
}
