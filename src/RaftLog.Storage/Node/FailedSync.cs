using RaftLog.Storage.Disks;

namespace RaftLog.Storage.Node;

/// <summary>
/// Records a failed fsync in a marker file. The kernel may have marked the unwritten pages clean, so reads from the
/// page cache and later fsyncs succeed although the data is not on disk. The next open therefore rewrites the file from
/// the cache. The marker is never synced, because it only needs to last as long as the page cache.
/// </summary>
internal static class FailedSync
{
    /// <summary>The suffix that is appended to a file's name to form the marker's name.</summary>
    public const string Suffix = ".sync-failed";

    /// <summary>Syncs the file, and creates the marker on failure.</summary>
    public static void Sync(IDisk disk, string path, IDiskFile file)
    {
        try
        {
            file.SyncData();
        }
        catch (DiskException)
        {
            Mark(disk, path);
            throw;
        }
    }

    /// <summary>Creates the marker, best effort. If even this fails, the disk will fail later writes too.</summary>
    public static void Mark(IDisk disk, string path)
    {
        try
        {
            disk.Open(path + Suffix, DiskOpenMode.OpenOrCreate).Dispose();
        }
        catch (DiskException)
        {
            // Nothing more can be done. No further write to this file is acknowledged.
        }
    }

    public static bool IsMarked(IDisk disk, string path) => disk.FileExists(path + Suffix);

    /// <summary>Deletes the marker. Call after the file has been rewritten and synced.</summary>
    public static void Clear(IDisk disk, string path) => disk.DeleteFile(path + Suffix);

    /// <summary>
    /// Reads and rewrites the first <c>length</c> bytes, so that their pages are dirty again and the next fsync writes
    /// them.
    /// </summary>
    public static void WriteAgain(IDiskFile file, long length)
    {
        var buffer = new byte[Math.Min(length, 1 << 20)];
        var step = buffer.Length;
        for (var position = 0L; position < length; )
        {
            var bytes = buffer.AsSpan(0, (int)Math.Min(step, length - position));
            var count = BlockwiseRead.Read(file, bytes, position, out var isComplete);
            if (count == 0)
                break;
            if (!isComplete && step > IDiskFile.BlockBytes)
            {
                // Continue block by block and skip unreadable blocks. Writing back their placeholder zeros would
                // destroy the data permanently.
                step = IDiskFile.BlockBytes;
                continue;
            }

            if (isComplete)
                file.Write(bytes[..count], position);
            position += count;
        }

        // Also repeat any truncation that may have been lost.
        file.SetLength(length);
    }
}
