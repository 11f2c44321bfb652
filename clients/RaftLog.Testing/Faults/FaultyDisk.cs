using RaftLog.Storage.Disks;

namespace RaftLog.Testing;

/// <summary>A disk that can be slow or full.</summary>
internal sealed class FaultyDisk(IDisk disk, DiskFaults faults) : IDisk
{
    public IDiskFile Open(string path, DiskOpenMode mode) => new File(disk.Open(path, mode), path, faults);

    public bool FileExists(string path) => disk.FileExists(path);

    public IReadOnlyList<string> ListFiles(string directory) => disk.ListFiles(directory);

    public IReadOnlyList<string> ListDirectories(string directory) => disk.ListDirectories(directory);

    public void CreateDirectory(string directory) => disk.CreateDirectory(directory);

    public void Rename(string from, string to) => disk.Rename(from, to);

    public void DeleteFile(string path) => disk.DeleteFile(path);

    public void DeleteDirectory(string directory) => disk.DeleteDirectory(directory);

    public void SyncDirectory(string directory)
    {
        faults.Wait();
        disk.SyncDirectory(directory);
    }

    public IDisposable? TryLock(string path) => disk.TryLock(path);

    public DiskSpace GetSpace() => faults.IsFull ? disk.GetSpace() with { Free = 0 } : disk.GetSpace();

    public FileIdentity? Identify(string path) => disk.Identify(path);

    public bool ReplacesInTwoSteps => disk.ReplacesInTwoSteps;

    private sealed class File(IDiskFile file, string path, DiskFaults faults) : IDiskFile
    {
        public long Length => file.Length;

        public int Read(Span<byte> buffer, long position) => file.Read(buffer, position);

        public void Write(ReadOnlySpan<byte> bytes, long position)
        {
            ThrowIfFull(position + bytes.Length);
            file.Write(bytes, position);
        }

        public void Write(IReadOnlyList<ReadOnlyMemory<byte>> pieces, long position)
        {
            ThrowIfFull(position + pieces.Sum(static p => (long)p.Length));
            file.Write(pieces, position);
        }

        public void WriteDirect(IReadOnlyList<ReadOnlyMemory<byte>> pieces, long position)
        {
            ThrowIfFull(position + pieces.Sum(static p => (long)p.Length));
            file.WriteDirect(pieces, position);
        }

        public void SetLength(long length)
        {
            ThrowIfFull(length);
            file.SetLength(length);
        }

        public void Allocate(long length)
        {
            ThrowIfFull(length);
            file.Allocate(length);
        }

        public void DropCachedPages(long position, long length) => file.DropCachedPages(position, length);

        public void SyncData()
        {
            faults.Wait();
            file.SyncData();
        }

        public void Dispose() => file.Dispose();

        private void ThrowIfFull(long length)
        {
            if (faults.IsFull && length > file.Length)
                throw new DiskException(DiskFailure.Full, path, "the test has filled the disk");
        }
    }
}
