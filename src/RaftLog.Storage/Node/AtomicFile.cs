using RaftLog.Storage.Disks;

namespace RaftLog.Storage.Node;

/// <summary>
/// Replaces small files atomically and durably. After a power failure, a file has either its old or its new content.
/// </summary>
internal static class AtomicFile
{
    public const string TemporarySuffix = ".tmp";

    /// <summary>
    /// Writes and syncs a temporary file, renames it to the target, and syncs the folder. The new content is durable on
    /// return.
    /// </summary>
    public static void Write(IDisk disk, string path, ReadOnlySpan<byte> content) =>
        Write(disk, path, content, static (content, _) => content);

    /// <summary>
    /// Writes content that includes its own file's identity. Each write creates a new file, whose identity survives the
    /// rename.
    /// </summary>
    public static void Write<TState>(
        IDisk disk,
        string path,
        TState state,
        Func<TState, FileIdentity?, ReadOnlySpan<byte>> contentOf
    )
        where TState : allows ref struct
    {
        var temporary = path + TemporarySuffix;
        // Delete any temporary file that an interrupted attempt has left.
        disk.DeleteFile(temporary);
        using (var file = disk.Open(temporary, DiskOpenMode.CreateNew))
        {
            file.Write(contentOf(state, disk.Identify(temporary)), 0);
            file.SyncData();
        }

        disk.Rename(temporary, path);
        disk.SyncDirectory(DiskPath.DirectoryOf(path));
    }

    /// <summary>Deletes a file durably, even if an earlier attempt unlinked it without syncing the folder.</summary>
    public static void Delete(IDisk disk, string path)
    {
        disk.DeleteFile(path);
        disk.SyncDirectory(DiskPath.DirectoryOf(path));
    }

    /// <summary>
    /// Completes a two-step replace that crashed after removing the old file (<see cref="IDisk.ReplacesInTwoSteps"/>).
    /// Does nothing on disks with an atomic rename. Durable on return.
    /// </summary>
    /// <param name="path">The target file.</param>
    /// <param name="isComplete">Returns true if the temporary file at the given path is complete.</param>
    public static void FinishReplacing(IDisk disk, string path, Func<string, bool> isComplete)
    {
        var temporary = path + TemporarySuffix;
        if (!disk.ReplacesInTwoSteps || disk.FileExists(path) || !disk.FileExists(temporary) || !isComplete(temporary))
            return;
        disk.Rename(temporary, path);
        disk.SyncDirectory(DiskPath.DirectoryOf(path));
    }

    /// <summary>
    /// True for a file that was moved aside during a replace or delete, and could not be deleted then.
    /// </summary>
    public static bool IsLeftover(IDisk disk, string name) => disk.ReplacesInTwoSteps && WindowsFiles.IsAside(name);

    /// <summary>The whole content; null when the file does not exist.</summary>
    /// <exception cref="DiskException">
    /// The file is unreadable, or exceeds the size limit (<see cref="DiskFailure.Resources"/>).
    /// </exception>
    public static byte[]? TryRead(IDisk disk, string path, int bytesMax)
    {
        if (!disk.FileExists(path))
            return null;
        using var file = disk.Open(path, DiskOpenMode.Read);
        var length = file.Length;
        if (length > bytesMax)
            throw new DiskException(
                DiskFailure.Resources,
                path,
                $"is {length} bytes long; expected at most {bytesMax}"
            );
        var content = new byte[length];
        var read = BlockwiseRead.ReadOrThrow(file, content, 0);
        return read == length ? content : content[..read];
    }
}
