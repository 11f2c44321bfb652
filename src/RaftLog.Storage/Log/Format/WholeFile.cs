using RaftLog.Storage.Disks;

namespace RaftLog.Storage.Log.Format;

/// <summary>Small files that are read and replaced whole.</summary>
internal static class WholeFile
{
    /// <summary>
    /// Reads a file that the caller can do without. Returns null if it is missing, too large for an array, or has
    /// unreadable blocks. To tell a read error from a missing file, use <see cref="Node.AtomicFile.TryRead"/>.
    /// </summary>
    public static byte[]? TryRead(IDisk disk, string path)
    {
        if (!disk.FileExists(path))
            return null;
        using var file = disk.Open(path, DiskOpenMode.Read);
        if (file.Length > Array.MaxLength)
            return null;
        var bytes = new byte[file.Length];
        return BlockwiseRead.Read(file, bytes, 0, out var isComplete) == bytes.Length && isComplete ? bytes : null;
    }

    /// <summary>
    /// Replaces a file atomically, by writing a temporary file and renaming it. For durability, the caller must sync
    /// the folder. Pass false for <paramref name="sync"/> only if the file is a hint that may be corrupt after a crash.
    /// </summary>
    public static void Replace(IDisk disk, string path, ReadOnlySpan<byte> bytes, bool sync)
    {
        var temporary = path + SegmentNames.TemporarySuffix;
        using (var file = disk.Open(temporary, DiskOpenMode.OpenOrCreate))
        {
            file.SetLength(0);
            file.Write(bytes, 0);
            if (sync)
                file.SyncData();
        }

        disk.Rename(temporary, path);
    }
}
