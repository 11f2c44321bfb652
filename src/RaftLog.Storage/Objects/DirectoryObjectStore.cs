using RaftLog.Storage.Disks;

namespace RaftLog.Storage.Objects;

/// <summary>
/// An object store in a directory, with one file per object. All brokers must see the same directory.
/// </summary>
/// <param name="root">The absolute path. It is created with the first object, accessible only to its owner.</param>
public sealed class DirectoryObjectStore(string root) : IObjectStore
{
    /// <summary>
    /// The suffix of a partly written object. Listings include such files, so that sweeps delete them.
    /// </summary>
    private const string TemporarySuffix = ".tmp";

    /// <inheritdoc/>
    public Task PutAsync(string key, ReadOnlyMemory<byte> content, CancellationToken cancellationToken) =>
        RunAsync(() => Put(key, content.Span), cancellationToken);

    /// <inheritdoc/>
    public Task ReadAsync(string key, long position, Memory<byte> destination, CancellationToken cancellationToken) =>
        RunAsync(() => Read(key, position, destination.Span), cancellationToken);

    /// <inheritdoc/>
    public async Task<IReadOnlyList<StoredObject>> ListAsync(string folder, CancellationToken cancellationToken)
    {
        List<StoredObject> children = [];
        await RunAsync(() => List(folder, children), cancellationToken);
        return children;
    }

    /// <inheritdoc/>
    public Task DeleteAsync(string key, CancellationToken cancellationToken) =>
        RunAsync(() => Delete(key), cancellationToken);

    /// <summary>Returns the folders that contain an object, innermost first, without the root.</summary>
    private static IEnumerable<string> FoldersOf(string key)
    {
        for (var slash = key.LastIndexOf('/'); slash > 0; slash = key.LastIndexOf('/', slash - 1))
            yield return key[..slash];
    }

    /// <summary>Uses a dedicated thread, so that a hung network file system cannot starve the thread pool.</summary>
    private async Task RunAsync(Action work, CancellationToken cancellationToken)
    {
        try
        {
            await Task.Factory.StartNew(
                work,
                cancellationToken,
                TaskCreationOptions.LongRunning,
                TaskScheduler.Default
            );
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or DiskException)
        {
            throw new ObjectStoreException(
                $"Directory {root} cannot be used: {e.Message.TrimEnd('.')}. Check tiering.url, the mount and its free space.",
                e
            )
            {
                IsPermanent = e is UnauthorizedAccessException,
            };
        }
    }

    private string PathOf(string key) =>
        Path.IsPathRooted(key) || key.Split('/', '\\').Contains("..")
            ? throw new ObjectStoreException($"The key {key} is outside {root}.") { IsPermanent = true }
            : Path.Combine(root, key);

    private void Put(string key, ReadOnlySpan<byte> content)
    {
        var (disk, path) = (new PosixDisk(root), PathOf(key));
        Directory.CreateDirectory(Path.GetDirectoryName(path) ?? root);
        try
        {
            using var file = disk.Open(key + TemporarySuffix, DiskOpenMode.CreateNew);
            file.Write(content, 0);
            file.SyncData();
        }
        catch (DiskException)
        {
            File.Delete(path + TemporarySuffix);
            throw;
        }

        File.Move(path + TemporarySuffix, path, overwrite: true);
        foreach (var folder in FoldersOf(key).Append(""))
            disk.SyncDirectory(folder);
    }

    private void Read(string key, long position, Span<byte> destination)
    {
        try
        {
            using var file = new FileStream(
                PathOf(key),
                FileMode.Open,
                FileAccess.Read,
                FileShare.ReadWrite | FileShare.Delete,
                bufferSize: 0
            );
            file.Position = position;
            file.ReadExactly(destination);
        }
        catch (IOException e) when (e is FileNotFoundException or DirectoryNotFoundException or EndOfStreamException)
        {
            throw ObjectStoreException.Missing(key);
        }
    }

    private void List(string folder, List<StoredObject> children)
    {
        try
        {
            foreach (var child in new DirectoryInfo(PathOf(folder)).EnumerateFileSystemInfos())
            {
                // Unlike Exists, Attributes throws after an error. It is -1 for an object that was just deleted.
                if ((int)child.Attributes != -1)
                    children.Add(child is FileInfo file ? new(file.Name, file.Length) : new(child.Name + "/", 0));
            }
        }
        catch (DirectoryNotFoundException)
        {
            // As in S3, a folder exists only while it has objects.
        }
    }

    private void Delete(string key)
    {
        if (!File.Exists(PathOf(key)))
            return;
        File.Delete(PathOf(key));
        try
        {
            // The two outer levels stay, because other brokers may be about to write there.
            foreach (var folder in FoldersOf(key).SkipLast(2))
                Directory.Delete(PathOf(folder));
        }
        catch (IOException)
        {
            // The folder has other objects.
        }
    }
}
