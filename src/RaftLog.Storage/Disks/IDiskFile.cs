namespace RaftLog.Storage.Disks;

/// <summary>
/// An open file. Reads may run concurrently with each other, and with one write to a different byte range. The caller
/// must serialise writes, truncation and syncs.
/// </summary>
public interface IDiskFile : IDisposable
{
    /// <summary>
    /// The size of a disk block: the unit in which reads fail, and the alignment that <see cref="WriteDirect"/> needs.
    /// </summary>
    const int BlockBytes = 4096;

    /// <summary>The file's length in bytes.</summary>
    long Length { get; }

    /// <summary>The distance to the next multiple of <see cref="BlockBytes"/>; 0 at a multiple.</summary>
    static int BytesToBlockEnd(long position) => (int)(-position & (BlockBytes - 1));

    /// <summary>Reads up to <paramref name="buffer"/>'s length; fewer bytes only at the end of the file.</summary>
    int Read(Span<byte> buffer, long position);

    /// <summary>Writes all of <paramref name="bytes"/>, growing the file as needed.</summary>
    /// <exception cref="DiskException">
    /// With <see cref="DiskFailure.Full"/> a prefix may have been written; writing again is safe.
    /// </exception>
    void Write(ReadOnlySpan<byte> bytes, long position);

    /// <summary>Writes the pieces consecutively, with one vectored write where supported.</summary>
    void Write(IReadOnlyList<ReadOnlyMemory<byte>> pieces, long position);

    /// <summary>
    /// Has the same result as <c>Write</c>, for bytes that are fsynced next and not read soon. If the write ends at a
    /// multiple of <see cref="BlockBytes"/>, it may bypass the page cache and wait for the disk.
    /// </summary>
    void WriteDirect(IReadOnlyList<ReadOnlyMemory<byte>> pieces, long position);

    /// <summary>Truncates the file, or extends it with zeros.</summary>
    void SetLength(long length);

    /// <summary>
    /// Extends the file to <paramref name="length"/>, and allocates disk blocks for all of it where the system can.
    /// </summary>
    void Allocate(long length);

    /// <summary>Advises the system to evict a synced range from the page cache. Never throws.</summary>
    void DropCachedPages(long position, long length);

    /// <summary>
    /// Makes the data and the length durable (fdatasync). A failure must not be retried: the kernel may have marked the
    /// pages clean, so a later success proves nothing. The caller must fail the replica.
    /// </summary>
    void SyncData();
}
