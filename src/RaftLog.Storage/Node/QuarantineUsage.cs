using RaftLog.Storage.Disks;

namespace RaftLog.Storage.Node;

/// <summary>Measures the quarantine. Its folders never grow, so each is read once. Not thread-safe.</summary>
public sealed class QuarantineUsage(IDisk disk)
{
    private const string Folder = DataDirectory.QuarantineDirectory;

    private Dictionary<string, (long Bytes, long Files)> _folders = [];

    /// <summary>Omits files that cannot be read. Blocks.</summary>
    public (long Bytes, long Files) Measure()
    {
        try
        {
            _folders = disk.ListDirectories(Folder)
                .ToDictionary(
                    static name => name,
                    name => _folders.TryGetValue(name, out var known) ? known : FilesIn(DiskPath.Combine(Folder, name))
                );
            var (bytes, files) = FilesIn(Folder);
            return (
                bytes + _folders.Values.Sum(static each => each.Bytes),
                files + _folders.Values.Sum(static each => each.Files + 1)
            );
        }
        catch (DiskException)
        {
            return default;
        }
    }

    private (long Bytes, long Files) FilesIn(string folder)
    {
        var names = disk.ListFiles(folder);
        return (names.Sum(name => disk.TryGetLength(DiskPath.Combine(folder, name)) ?? 0), names.Count);
    }
}
