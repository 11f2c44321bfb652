namespace RaftLog.LoadGenerator.Systems;

/// <summary>The local paths of the systems, with instructions for installing a missing one.</summary>
/// <param name="RaftLog">Our broker's executable.</param>
/// <param name="Kafka">An unpacked Apache Kafka 4.x.</param>
/// <param name="Nats">A script that runs NATS (see bench/README.md).</param>
/// <param name="JRaft">A script that runs SOFAJRaft (see bench/README.md).</param>
/// <param name="Work">The folder for a running system's data.</param>
internal sealed record SystemPaths(string? RaftLog, string? Kafka, string? Nats, string? JRaft, string Work)
{
    /// <summary>The broker executable of the previous release.</summary>
    internal string? Previous { get; init; }

    /// <summary>Checks that the system's path is set. If not, <paramref name="help"/> has instructions.</summary>
    internal bool Has(SystemKind kind, out string help)
    {
        help = "";
        var (path, advice) = kind switch
        {
            SystemKind.RaftLog => (
                RaftLog,
                "--raftlog BROKER: `dotnet publish broker -c Release -o DIR` makes DIR/raftlog-broker."
            ),
            SystemKind.Previous => (Previous, "--previous BROKER: the raftlog-broker of an earlier release."),
            SystemKind.Kafka => (
                Kafka is null ? null : Path.Combine(Kafka, "libs"),
                "--kafka FOLDER: an unpacked Apache Kafka 4.x (the folder that has libs/), from https://kafka.apache.org/downloads. It needs Java 17 or newer."
            ),
            SystemKind.Nats => (
                Nats,
                "--nats bench/rivals/nats: needs nats-server and nats on PATH, from https://github.com/nats-io. See bench/README.md."
            ),
            SystemKind.SofaJRaft => (
                JRaft,
                "--jraft bench/rivals/jraft: needs a JDK, and the jars of com.alipay.sofa:jraft-core in the folder that JRAFT_LIBS names. See bench/README.md."
            ),
            SystemKind.Disk => (DiskLimit.FindFio(), "The disk's limit needs fio on PATH."),
            _ => (Environment.ProcessPath, ""),
        };
        if (path is not null && (File.Exists(path) || Directory.Exists(path)))
            return true;
        help = path is null ? advice : $"{path} does not exist. {advice}";
        return false;
    }

    /// <summary>Starts a system that the load generator drives over sockets.</summary>
    internal async Task<ServerCluster> StartAsync(SystemSpec spec) =>
        spec.Kind switch
        {
            SystemKind.RaftLog => await RaftLogCluster.StartAsync(RaftLog!, spec.Brokers, Work, spec.IsTls),
            SystemKind.Previous => await RaftLogCluster.StartAsync(Previous!, spec.Brokers, Work, spec.IsTls),
            SystemKind.Kafka => await KafkaCluster.StartAsync(Kafka!, spec, Work),
            _ => throw new ArgumentException($"{spec} brings its own load.", nameof(spec)),
        };
}
