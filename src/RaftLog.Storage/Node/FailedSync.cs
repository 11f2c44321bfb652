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
    /// them. Returns false if a block that may exist only in the cache is unreadable. The marker must then stay, and
    /// nothing in that block counts as durable.
    /// </summary>
    /// <param name="syncedBytes">The length that an earlier fsync is known to have covered.</param>
    /// <param name="position">The position of the unreadable block.</param>
    public static bool TryWriteAgain(IDiskFile file, long length, long syncedBytes, out long position)
    {
        var buffer = new byte[Math.Min(length, 1 << 20)];
        var step = buffer.Length;
        for (position = 0; position < length; )
        {
            var bytes = buffer.AsSpan(0, (int)Math.Min(step, length - position));
            var count = BlockwiseRead.Read(file, bytes, position, out var isComplete);
            if (count == 0)
                break;
            if (!isComplete && step > IDiskFile.BlockBytes)
            {
                // Continue block by block. Writing back the placeholder zeros of an unreadable block would destroy
                // its data permanently.
                step = IDiskFile.BlockBytes;
                continue;
            }

            if (isComplete)
                file.Write(bytes[..count], position);
            else if (position + count > syncedBytes)
                return false;
            position += count;
        }

        // Also repeat any truncation that may have been lost.
        file.SetLength(length);
        return true;
    }
}
