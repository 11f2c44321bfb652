namespace RaftLog.Storage.Disks;

/// <summary>
/// A disk wrapper that reports the duration of each file write and fsync. Failures are left to the callers, which have
/// more context.
/// </summary>
/// <param name="disk">The disk.</param>
/// <param name="observer">Receives the durations.</param>
/// <param name="time">Measures durations.</param>
public sealed class MeasuredDisk(IDisk disk, IDiskObserver observer, TimeProvider time) : IDisk
{
    /// <inheritdoc/>
    public IDiskFile Open(string path, DiskOpenMode mode) =>
        new MeasuredFile(disk.Open(path, mode), path, observer, time);

    /// <inheritdoc/>
    public bool FileExists(string path) => disk.FileExists(path);

    /// <inheritdoc/>
    public IReadOnlyList<string> ListFiles(string directory) => disk.ListFiles(directory);

    /// <inheritdoc/>
    public IReadOnlyList<string> ListDirectories(string directory) => disk.ListDirectories(directory);

    /// <inheritdoc/>
    public void CreateDirectory(string directory) => disk.CreateDirectory(directory);

    /// <inheritdoc/>
    public void Rename(string from, string to) => disk.Rename(from, to);

    /// <inheritdoc/>
    public void DeleteFile(string path) => disk.DeleteFile(path);

    /// <inheritdoc/>
    public void DeleteDirectory(string directory) => disk.DeleteDirectory(directory);

    /// <inheritdoc/>
    public void SyncDirectory(string directory) => disk.SyncDirectory(directory);

    /// <inheritdoc/>
    public IDisposable? TryLock(string path) => disk.TryLock(path);

    /// <inheritdoc/>
    public DiskSpace GetSpace() => disk.GetSpace();

    /// <inheritdoc/>
    public FileIdentity? Identify(string path) => disk.Identify(path);

    /// <inheritdoc/>
    public bool ReplacesInTwoSteps => disk.ReplacesInTwoSteps;

    private sealed class MeasuredFile(IDiskFile file, string path, IDiskObserver observer, TimeProvider time)
        : IDiskFile
    {
        public long Length => file.Length;

        public int Read(Span<byte> buffer, long position) => file.Read(buffer, position);

        public void Write(ReadOnlySpan<byte> bytes, long position)
        {
            var start = time.GetTimestamp();
            file.Write(bytes, position);
            observer.OnWritten(path, time.GetElapsedTime(start));
        }

        public void Write(IReadOnlyList<ReadOnlyMemory<byte>> pieces, long position)
        {
            var start = time.GetTimestamp();
            file.Write(pieces, position);
            observer.OnWritten(path, time.GetElapsedTime(start));
        }

        public void WriteDirect(IReadOnlyList<ReadOnlyMemory<byte>> pieces, long position)
        {
            var start = time.GetTimestamp();
            file.WriteDirect(pieces, position);
            observer.OnWritten(path, time.GetElapsedTime(start));
        }

        public void SetLength(long length) => file.SetLength(length);

        public void Allocate(long length) => file.Allocate(length);

        public void DropCachedPages(long position, long length) => file.DropCachedPages(position, length);

        public void SyncData()
        {
            var start = time.GetTimestamp();
            file.SyncData();
            observer.OnSynced(path, time.GetElapsedTime(start));
        }

        public void Dispose() => file.Dispose();
    }
}
