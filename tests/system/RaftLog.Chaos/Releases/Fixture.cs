using System.Formats.Tar;
using System.Globalization;
using System.IO.Compression;

namespace RaftLog.Chaos.Releases;

/// <summary>
/// The files that a release left on disk, in <c>PATH.tar.gz</c>, and the release's own <see cref="Inventory"/> of them,
/// in <c>PATH.txt</c>. The archive has the folders <c>data-N</c> for broker N, and <c>bucket</c>.
/// </summary>
/// <param name="Path">The path of both files, without their endings.</param>
/// <param name="FormatLevel">The release's format level.</param>
/// <param name="RecordedAt">The time at which the brokers stopped.</param>
/// <param name="Expected">The inventory.</param>
internal sealed record Fixture(string Path, int FormatLevel, DateTimeOffset RecordedAt, IReadOnlyList<string> Expected)
{
    internal static Fixture Load(string path)
    {
        var lines = File.ReadAllLines($"{path}.txt");
        var header = lines[0].Split(' ');
        return new(
            path,
            int.Parse(header[2], CultureInfo.InvariantCulture),
            DateTimeOffset.Parse(header[^1], CultureInfo.InvariantCulture),
            lines[1..]
        );
    }

    internal void SaveInventory() =>
        File.WriteAllLines($"{Path}.txt", [$"format level {FormatLevel} recorded at {RecordedAt:O}", .. Expected]);

    /// <summary>
    /// Archives the subfolders, without two files that a broker never reads and creates again: the disk reserve is
    /// large, and <c>meta.properties</c> has the folder's absolute path.
    /// </summary>
    internal void Pack(string folder)
    {
        using var archive = new TarWriter(new GZipStream(File.Create($"{Path}.tar.gz"), CompressionLevel.SmallestSize));
        var entries = Directory
            .GetDirectories(folder)
            .SelectMany(static top => Directory.GetFileSystemEntries(top, "*", SearchOption.AllDirectories))
            .Where(static entry => System.IO.Path.GetFileName(entry) is not ("disk.reserve" or "meta.properties"));
        foreach (var entry in entries.Order(StringComparer.Ordinal))
        {
            // An entry that is built by hand has no owner's name.
            using var content = File.Exists(entry) ? File.OpenRead(entry) : null;
            var type = content is null ? TarEntryType.Directory : TarEntryType.RegularFile;
            var header = new GnuTarEntry(type, System.IO.Path.GetRelativePath(folder, entry))
            {
                ModificationTime = File.GetLastWriteTimeUtc(entry),
            };
            if (content is not null)
                header.DataStream = content;
            archive.WriteEntry(header);
        }
    }

    internal void Unpack(string folder)
    {
        using var archive = new GZipStream(File.OpenRead($"{Path}.tar.gz"), CompressionMode.Decompress);
        TarFile.ExtractToDirectory(archive, folder, overwriteFiles: false);
    }
}
