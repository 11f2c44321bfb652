using RaftLog.Storage.Node;

namespace RaftLog.Server.Configuration.DropIn;

/// <summary>
/// Checks the volumes that compose files mount for Kafka images, which store their data there by default. The RaftLog
/// image would use an anonymous volume instead, which <c>compose up</c> does not reattach after <c>down</c>.
/// </summary>
/// <param name="root">A prefix for absolute paths; empty except in tests.</param>
internal sealed class KafkaVolumes(string root = "")
{
    private const string Key = "node.dataDir";
    private const string ImageVolume = "/var/lib/raftlog";

    /// <summary>
    /// The default in <c>clients/packing/image/broker.yaml</c>. Any other folder was chosen by the operator.
    /// </summary>
    private const string ImageDataDir = $"{ImageVolume}/data";

    /// <summary>The usual mount points, each with the folder in it that the RaftLog image's user owns.</summary>
    private static readonly (string Mount, string Folder)[] KnownMounts =
    [
        ("/var/lib/kafka/data", "/var/lib/kafka/data"),
        ("/var/lib/kafka", "/var/lib/kafka/data"),
        ("/bitnami/kafka/data", "/bitnami/kafka/data"),
        ("/bitnami/kafka", "/bitnami/kafka"),
        ("/bitnami", "/bitnami/kafka"),
    ];

    /// <summary>Adds errors and warnings about the data directory's location. It writes nothing to disk.</summary>
    internal BrokerConfiguration Validate(BrokerConfiguration configuration)
    {
        var dataDir = configuration.Options.Node.DataDir;
        var (isNew, isChosen) = (!Has(dataDir, DataDirectory.MetaPath), dataDir != ImageDataDir);
        var own = isChosen ? dataDir : ImageVolume;
        if (isNew && HasKafkaData(own))
            return WithError(KafkaDataError(own));
        var mounts = ReadMounts();
        if (isChosen)
        {
            var isInVolume = mounts.Any(each =>
                $"{Path.GetFullPath(dataDir)}/".StartsWith($"{each}/", StringComparison.Ordinal)
            );
            return mounts.Contains(ImageVolume) && !isInVolume && !configuration.Options.Node.IsInMemory
                ? WithWarning(
                    $"the data in {dataDir} is not on a volume, and is deleted with the container; unset KAFKA_LOG_DIRS or {Key} to store it in the volume at {ImageVolume}"
                )
                : configuration;
        }

        if (Array.Find(KnownMounts, usual => mounts.Contains(usual.Mount)) is not ({ } mount, var folder))
            return configuration;
        if (isNew)
        {
            return WithError(
                HasKafkaData(folder)
                    ? KafkaDataError(folder)
                    : $"a volume is mounted at {mount}, but the data would go to {dataDir} instead; set KAFKA_LOG_DIRS={folder} to use that volume, or remove the mount"
            );
        }

        return WithWarning(
            $"the volume at {mount} is not used: the data is in {dataDir}, and outlives the container only if a named volume is mounted at {ImageVolume}"
        );

        BrokerConfiguration WithWarning(string warning) =>
            configuration with
            {
                Warnings = [.. configuration.Warnings, warning],
            };

        BrokerConfiguration WithError(string problem) =>
            configuration with
            {
                Errors = [.. configuration.Errors, new ConfigError(null, Key, problem)],
            };
    }

    private static string KafkaDataError(string folder) =>
        $"{folder} contains Apache Kafka data, which this broker cannot read and does not modify; mount a new volume at {ImageVolume} in its place, "
        + "without KAFKA_LOG_DIRS, and copy the topics from a running Kafka with 'raftlog mirror start'";

    /// <summary>
    /// Detects Kafka data in the folder, or in its <c>data</c> subfolder, which Bitnami uses. RaftLog also writes
    /// meta.properties, so a folder counts as Kafka's only if RaftLog's other files are absent.
    /// </summary>
    private bool HasKafkaData(string folder) =>
        Array.Exists([folder, $"{folder}/data"], each =>
            Has(each, MetaProperties.FileName) && !Has(each, DataDirectory.MetaPath) && !Has(each, StateJournal.Path)
        );

    private bool Has(string folder, string file) => File.Exists($"{root}{folder}/{file}");

    /// <summary>Returns the mount points, or an empty set if the system does not expose them.</summary>
    private HashSet<string> ReadMounts()
    {
        try
        {
            // The fifth field of a line is the mount point: proc_pid_mountinfo(5).
            return
            [
                .. File.ReadLines($"{root}/proc/self/mountinfo")
                    .Select(static line => line.Split(' ').ElementAtOrDefault(4))
                    .OfType<string>(),
            ];
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return [];
        }
    }
}
