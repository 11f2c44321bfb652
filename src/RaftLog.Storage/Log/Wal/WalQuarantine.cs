using System.Globalization;
using RaftLog.Storage.Disks;
using RaftLog.Storage.Node;

namespace RaftLog.Storage.Log.Wal;

/// <summary>Keeps the latest WAL files that may hold records that were not replayed.</summary>
internal static class WalQuarantine
{
    /// <summary>Each file is as large as the WAL, and any power loss can add one.</summary>
    internal const int FilesMax = 3;

    private const string Folder = DataDirectory.QuarantineDirectory;
    private const string Prefix = WriteAheadLog.Path + ".";

    /// <summary>Moves a file into the quarantine and deletes the oldest files. Durable on return.</summary>
    /// <returns>The file's new path.</returns>
    internal static string Add(IDisk disk, string path)
    {
        CreateFolder(disk);
        List<long> numbers = [.. disk.ListFiles(Folder).Select(NumberOf).OfType<long>().Order()];
        var target = PathOf(numbers.Count == 0 ? 0 : numbers[^1] + 1);
        disk.Rename(path, target);
        disk.SyncDirectory(Folder);
        disk.SyncDirectory("");
        foreach (var number in numbers.SkipLast(FilesMax - 1))
            disk.DeleteFile(PathOf(number));
        return target;
    }

    internal static void CreateFolder(IDisk disk)
    {
        disk.CreateDirectory(Folder);
        disk.SyncDirectory("");
    }

    private static string PathOf(long number) =>
        string.Create(CultureInfo.InvariantCulture, $"{Folder}/{Prefix}{number}");

    private static long? NumberOf(string name) =>
        name.StartsWith(Prefix, StringComparison.Ordinal)
        && long.TryParse(name.AsSpan(Prefix.Length), NumberStyles.None, CultureInfo.InvariantCulture, out var number)
            ? number
            : null;
}
