using RaftLog.Server.Hosting;
using RaftLog.Storage.Node;

namespace RaftLog.Server.Configuration.DropIn;

/// <summary>
/// The volumes that compose files mount for Kafka's images. Those keep their data there without being told. Ours would keep them in a volume without a name,
/// which the next <c>compose up</c> after a <c>down</c> does not get.
/// </summary>
/// <param name="root">Where absolute paths begin: empty, but for tests.</param>
internal sealed class KafkaVolumes(string root = "")
{
    private const string Key = "node.dataDir";
    private const string ImageVolume = "/var/lib/raftlog";

    /// <summary>What <c>clients/packing/image/broker.yaml</c> says. Any other folder is somebody's choice.</summary>
    private const string ImageDataDir = $"{ImageVolume}/data";

    /// <summary>Where volumes are mounted, and the folder in each that our image gives to its user.</summary>
    private static readonly (string Mount, string Folder)[] Usual =
    [
        ("/var/lib/kafka/data", "/var/lib/kafka/data"),
        ("/var/lib/kafka", "/var/lib/kafka/data"),
        ("/bitnami/kafka/data", "/bitnami/kafka/data"),
        ("/bitnami/kafka", "/bitnami/kafka"),
        ("/bitnami", "/bitnami/kafka"),
    ];

    /// <summary>Adds what is wrong with the place of the data. It only reads.</summary>
    internal BrokerConfiguration Judge(BrokerConfiguration configuration)
    {
        var dataDir = configuration.Options.Node.DataDir;
        var (isNew, isChosen) = (!Has(dataDir, DataDirectory.MetaPath), dataDir != ImageDataDir);
        var own = isChosen ? dataDir : ImageVolume;
        if (isNew && HasDataOfKafka(own)) return Refused(Foreign(own));
        var mounts = ReadMounts();
        if (isChosen)
        {
            var isInVolume = mounts.Any(each => $"{Path.GetFullPath(dataDir)}/".StartsWith($"{each}/", StringComparison.Ordinal));
            return mounts.Contains(ImageVolume) && !isInVolume && !configuration.Options.Node.IsInMemory
                ? Warned($"the data are in {dataDir}, which is in no volume, and go with the container; leave KAFKA_LOG_DIRS or {Key} out to keep them in the volume at {ImageVolume}")
                : configuration;
        }

        if (Array.Find(Usual, usual => mounts.Contains(usual.Mount)) is not ({ } mount, var folder)) return configuration;
        if (isNew)
        {
            return Refused(HasDataOfKafka(folder)
                ? Foreign(folder)
                : $"a volume is mounted at {mount}, and the data would go to {dataDir} instead; set KAFKA_LOG_DIRS={folder} to keep them in that volume, or take it away");
        }

        return Warned($"the volume at {mount} is not used: the data are in {dataDir}, and outlive the container only if a volume with a name is mounted at {ImageVolume}");

        BrokerConfiguration Warned(string warning) => configuration with { Warnings = [.. configuration.Warnings, warning] };

        BrokerConfiguration Refused(string problem) => configuration with { Errors = [.. configuration.Errors, new ConfigError(null, Key, problem)] };
    }

    private static string Foreign(string folder) =>
        $"{folder} holds data of Apache Kafka, which this broker cannot read and leaves alone; mount a new volume at {ImageVolume} in its place, "
        + "without KAFKA_LOG_DIRS, and bring the records over from a running Kafka with 'raftlog topic copy'";

    /// <summary>Bitnami's are one folder down. Ours have the same file, beside others.</summary>
    private bool HasDataOfKafka(string folder) => Array.Exists(
        [folder, $"{folder}/data"], each => Has(each, MetaProperties.FileName) && !Has(each, DataDirectory.MetaPath) && !Has(each, StateJournal.Path));

    private bool Has(string folder, string file) => File.Exists($"{root}{folder}/{file}");

    /// <summary>Empty where the system does not tell.</summary>
    private HashSet<string> ReadMounts()
    {
        try
        {
            // The fifth word of a line is the mount point: proc_pid_mountinfo(5).
            return [.. File.ReadLines($"{root}/proc/self/mountinfo").Select(static line => line.Split(' ').ElementAtOrDefault(4)).OfType<string>()];
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return [];
        }
    }
}
