using RaftLog.Primitives;

namespace RaftLog.Storage.Disks;

/// <summary>
/// A disk wrapper that reports the duration of each file write and fsync. Failures are left to the callers, which have
/// more context. Each call also checks that the thread may block (<see cref="NonBlockingScope"/>).
/// </summary>
/// <param name="observer">Receives the durations.</param>
/// <param name="time">Measures durations.</param>
public sealed class MeasuredDisk(IDisk disk, IDiskObserver observer, TimeProvider time) : IDisk
{
    /// <inheritdoc/>
    public IDiskFile Open(string path, DiskOpenMode mode) =>
        new MeasuredFile(Disk.Open(path, mode), path, observer, time);

    /// <inheritdoc/>
    public bool FileExists(string path) => Disk.FileExists(path);

    /// <inheritdoc/>
    public IReadOnlyList<string> ListFiles(string directory) => Disk.ListFiles(directory);

    /// <inheritdoc/>
    public IReadOnlyList<string> ListDirectories(string directory) => Disk.ListDirectories(directory);

    /// <inheritdoc/>
    public void CreateDirectory(string directory) => Disk.CreateDirectory(directory);

    /// <inheritdoc/>
    public void Rename(string from, string to) => Disk.Rename(from, to);

    /// <inheritdoc/>
    public void DeleteFile(string path) => Disk.DeleteFile(path);

    /// <inheritdoc/>
    public void DeleteDirectory(string directory) => Disk.DeleteDirectory(directory);

    /// <inheritdoc/>
    public void SyncDirectory(string directory) => Disk.SyncDirectory(directory);

    /// <inheritdoc/>
    public IDisposable? TryLock(string path) => Disk.TryLock(path);

    /// <inheritdoc/>
    public DiskSpace GetSpace() => Disk.GetSpace();

    /// <inheritdoc/>
    public FileIdentity? Identify(string path) => Disk.Identify(path);

    /// <inheritdoc/>
    public bool ReplacesInTwoSteps => disk.ReplacesInTwoSteps;

    private IDisk Disk => Checked(disk);

    private static T Checked<T>(T target)
    {
        NonBlockingScope.CheckMayBlock();
        return target;
    }

    private sealed class MeasuredFile(IDiskFile file, string path, IDiskObserver observer, TimeProvider time)
        : IDiskFile
    {
        private IDiskFile File => Checked(file);

        public long Length => File.Length;

        public int Read(Span<byte> buffer, long position) => File.Read(buffer, position);

        public void Write(ReadOnlySpan<byte> bytes, long position)
        {
            var start = time.GetTimestamp();
            File.Write(bytes, position);
            observer.OnWritten(path, time.GetElapsedTime(start));
        }

        public void Write(IReadOnlyList<ReadOnlyMemory<byte>> pieces, long position)
        {
            var start = time.GetTimestamp();
            File.Write(pieces, position);
            observer.OnWritten(path, time.GetElapsedTime(start));
        }

        public void WriteDirect(IReadOnlyList<ReadOnlyMemory<byte>> pieces, long position)
        {
            var start = time.GetTimestamp();
            File.WriteDirect(pieces, position);
            observer.OnWritten(path, time.GetElapsedTime(start));
        }

        public void SetLength(long length) => File.SetLength(length);

        public void Allocate(long length) => File.Allocate(length);

        public void DropCachedPages(long position, long length) => File.DropCachedPages(position, length);

        public void SyncData()
        {
            var start = time.GetTimestamp();
            File.SyncData();
            observer.OnSynced(path, time.GetElapsedTime(start));
        }

        public void Dispose() => File.Dispose();
    }
}
