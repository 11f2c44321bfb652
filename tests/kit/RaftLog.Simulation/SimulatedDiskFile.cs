using RaftLog.Storage.Disks;

namespace RaftLog.Simulation;

/// <summary>An open file on a <see cref="SimulatedDisk"/>. A crash invalidates the handle.</summary>
internal sealed class SimulatedDiskFile(
    SimulatedDisk disk,
    SimulatedFile file,
    string path,
    bool writable,
    int incarnation
) : IDiskFile
{
    public SimulatedFile File => file;

    public string Path => path;

    public int Incarnation => incarnation;

    public bool IsDisposed { get; private set; }

    public long Length => disk.LengthOf(this);

    public int Read(Span<byte> buffer, long position) => disk.Read(this, buffer, position);

    public void Write(ReadOnlySpan<byte> bytes, long position)
    {
        RequireWritable();
        disk.BeforeFileCall?.Invoke(DiskOperation.Write, path);
        disk.Write(this, bytes, position);
    }

    public void Write(IReadOnlyList<ReadOnlyMemory<byte>> pieces, long position) => Write(Join(pieces), position);

    public void WriteDirect(IReadOnlyList<ReadOnlyMemory<byte>> pieces, long position)
    {
        RequireWritable();
        disk.WriteDirect(this, Join(pieces), position);
    }

    public void SetLength(long length)
    {
        RequireWritable();
        disk.SetLength(this, length);
    }

    // The simulated disk has no sparse files: every byte of a length counts as used.
    public void Allocate(long length) => SetLength(length);

    public void DropCachedPages(long position, long length)
    {
        // Reads always go to the simulated medium, where they can meet an unreadable sector.
    }

    public void SyncData()
    {
        disk.BeforeFileCall?.Invoke(DiskOperation.SyncData, path);
        disk.SyncData(this);
    }

    public void Dispose() => IsDisposed = true;

    private static byte[] Join(IReadOnlyList<ReadOnlyMemory<byte>> pieces)
    {
        var all = new byte[pieces.Sum(piece => piece.Length)];
        var filled = 0;
        foreach (var piece in pieces)
        {
            piece.Span.CopyTo(all.AsSpan(filled));
            filled += piece.Length;
        }

        return all;
    }

    private void RequireWritable()
    {
        if (!writable)
            throw new DiskException(DiskFailure.Access, path, "opened for reading only");
    }
}
