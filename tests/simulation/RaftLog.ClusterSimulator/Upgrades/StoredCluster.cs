using System.Formats.Tar;
using System.Globalization;
using System.IO.Compression;
using System.Text.RegularExpressions;
using RaftLog.ClusterSimulator.Brokers;
using RaftLog.ClusterSimulator.Runtime;
using RaftLog.Configs;
using RaftLog.Storage.Disks;
using RaftLog.Storage.Objects;

namespace RaftLog.ClusterSimulator.Upgrades;

/// <summary>The records that a release served in a partition.</summary>
/// <param name="Name">The partition.</param>
/// <param name="StableEnd">The last stable offset.</param>
/// <param name="End">The high watermark.</param>
/// <param name="Committed">The number of records below <paramref name="StableEnd"/> that read_committed shows.</param>
/// <param name="All">The number of records that read_uncommitted shows.</param>
internal sealed record StoredPartition(TopicPartition Name, long StableEnd, long End, int Committed, int All);

/// <summary>
/// A fixture of <c>RaftLog.Upgrade.Tests</c>: the files that a release left, and its inventory of them.
/// </summary>
internal sealed partial class StoredCluster
{
    private static readonly string Folder = Path.Combine(AppContext.BaseDirectory, "Fixtures");

    private readonly string _inventory;

    private StoredCluster(string name) =>
        (Name, _inventory) = (name, File.ReadAllText(Path.Combine(Folder, $"{name}.txt")));

    /// <summary>The fixtures that need an offline upgrade, oldest first.</summary>
    internal static IReadOnlyList<StoredCluster> Outdated { get; } =
    [
        .. Directory
            .GetFiles(Folder, "*.txt", SearchOption.AllDirectories)
            .Select(static file => Path.ChangeExtension(Path.GetRelativePath(Folder, file), null))
            .Order(StringComparer.Ordinal)
            .Select(static name => new StoredCluster(name))
            .Where(static each => each.FormatLevel < ClusterFeatures.FormatLevelMin),
    ];

    internal string Name { get; }

    internal bool IsStandalone => Path.GetFileName(Name) == "standalone";

    internal int FormatLevel => (int)Number(Header().Match(_inventory), "level");

    /// <summary>The skew that sets a simulated clock to the time at which the brokers stopped.</summary>
    internal TimeSpan ClockSkew =>
        DateTimeOffset.Parse(Header().Match(_inventory).Groups["time"].Value, CultureInfo.InvariantCulture)
        - World.Epoch;

    /// <summary>The partitions that are not compacted.</summary>
    internal IEnumerable<StoredPartition> Partitions =>
        from line in Records().Matches(_inventory)
        let open = OpenTransactions().Matches(_inventory).FirstOrDefault(each => PartitionOf(each) == PartitionOf(line))
        select new StoredPartition(
            PartitionOf(line),
            Number(open ?? line, "end"),
            Number(line, "end"),
            (int)Number(line, "committed"),
            (int)Number(line, "all")
        );

    internal IEnumerable<(string Group, TopicPartition Partition, long Offset)> Offsets =>
        Commits()
            .Matches(_inventory)
            .Select(static line => (line.Groups["group"].Value, PartitionOf(line), Number(line, "offset")));

    /// <summary>
    /// Puts the data directories on the machines' disks, as for an upgrade in place, and fills the bucket.
    /// </summary>
    internal void Install(SimulatedCluster cluster, MemoryObjectStore bucket)
    {
        using var archive = new TarReader(
            new GZipStream(File.OpenRead(Path.Combine(Folder, $"{Name}.tar.gz")), CompressionMode.Decompress)
        );
        while (archive.GetNextEntry() is { } entry)
        {
            // This file would show that the directory is a copy.
            if (entry.Name.Split('/', 2) is not [var top, var path and not "age.json"])
                continue;
            var content = new byte[entry.Length];
            entry.DataStream?.ReadExactly(content);
            var isFile = entry.EntryType == TarEntryType.RegularFile;
            if (top != "bucket")
                Add(
                    cluster[int.Parse(top["data-".Length..], CultureInfo.InvariantCulture)].Disk,
                    path,
                    isFile ? content : null
                );
            else if (isFile)
                bucket.Objects[path] = content;
        }

        foreach (var machine in cluster.Machines)
            machine.WallClockSkew = ClockSkew;
    }

    /// <summary>Durably adds a file, or a directory if there is no content.</summary>
    private static void Add(SimulatedDisk disk, string path, byte[]? content)
    {
        if (content is null)
        {
            disk.CreateDirectory(path);
        }
        else
        {
            using var file = disk.Open(path, DiskOpenMode.CreateNew);
            file.Write(content, 0);
            file.SyncData();
        }

        disk.SyncDirectory(path[..Math.Max(0, path.LastIndexOf('/'))]);
    }

    private static long Number(Match line, string name) =>
        long.Parse(line.Groups[name].Value, CultureInfo.InvariantCulture);

    private static TopicPartition PartitionOf(Match line) =>
        new(line.Groups["topic"].Value, (int)Number(line, "index"));

    [GeneratedRegex(@"^format level (?<level>\d+) recorded at (?<time>\S+)")]
    private static partial Regex Header();

    [GeneratedRegex(
        @"records (?<topic>\S+)-(?<index>\d+) \d+\.\.(?<end>\d+): (?<committed>\d+) \S+ read_committed, (?<all>\d+)"
    )]
    private static partial Regex Records();

    [GeneratedRegex(@"producer \d+ of (?<topic>\S+)-(?<index>\d+) .*, in a transaction since (?<end>\d+)")]
    private static partial Regex OpenTransactions();

    [GeneratedRegex(@"group (?<group>\S+) is at (?<offset>\d+) in (?<topic>\S+)-(?<index>\d+)")]
    private static partial Regex Commits();
}
