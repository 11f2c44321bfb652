using RaftLog.Storage.Disks;
using RaftLog.Storage.Node;

namespace RaftLog.Storage.Log.Wal;

/// <summary>
/// The WAL's file: two copies of the header, and a ring of frames. A log sequence number (LSN) counts all bytes ever
/// appended, and maps to the ring modulo its capacity. Not thread-safe, except for reading the positions.
/// </summary>
/// <remarks>
/// The whole file is written when it is created. Appends only overwrite, so they need no free space, and their fsyncs
/// do not wait for file system metadata.
/// </remarks>
internal sealed class WalFile : IDisposable
{
    /// <summary>An empty file that exists only while the WAL does, so that a lost WAL is detected.</summary>
    internal const string MarkerPath = "write-ahead.expected";

    /// <summary>Each header copy has its own disk block.</summary>
    internal const int RingPosition = 2 * IDiskFile.BlockBytes;

    internal const string TemporaryPath = WriteAheadLog.Path + AtomicFile.TemporarySuffix;

    private static readonly byte[] Zeros = new byte[IDiskFile.BlockBytes];

    private readonly IDiskFile _file;
    private readonly ReadOnlyMemory<byte>[] _pieces = new ReadOnlyMemory<byte>[2];

    // The copy to overwrite next. The other copy is known to be intact.
    private int _nextCopy;

    private WalFile(IDiskFile file, WalHeader header, int nextCopy) =>
        (_file, Header, End, _nextCopy) = (file, header, header.SyncedEnd, nextCopy);

    internal WalHeader Header { get; private set; }

    /// <summary>The LSN of the next frame. Recovery sets it after scanning the ring.</summary>
    internal long End { get; set; }

    internal long UsedBytes => End - Header.Start;

    internal bool IsHalfFull => 2 * UsedBytes >= Header.Capacity;

    /// <summary>True if the file ends within the ring, so that appends would need free space.</summary>
    internal bool IsTruncated => _file.Length < RingPosition + Header.Capacity;

    /// <summary>Creates an empty WAL; durable on return.</summary>
    internal static WalFile Create(IDisk disk, long capacity, uint salt)
    {
        var header = new WalHeader(capacity, salt, Start: 0, SyncedEnd: 0) { HasEndMarker = true };
        try
        {
            using var draft = disk.Open(TemporaryPath, DiskOpenMode.OpenOrCreate);
            var zeros = new byte[64 << 10];
            for (var position = 0L; position < RingPosition + capacity; position += zeros.Length)
            {
                var count = (int)Math.Min(zeros.Length, RingPosition + capacity - position);
                draft.WriteDirect([zeros.AsMemory(0, count)], position);
            }

            draft.Write(header.Encode(), 0);
            draft.Write(header.Encode(), IDiskFile.BlockBytes);
            draft.Write(WalFrame.EndMarker, RingPosition);
            draft.SyncData();
            draft.DropCachedPages(0, RingPosition + capacity);
        }
        catch (DiskException)
        {
            disk.DeleteFile(TemporaryPath);
            throw;
        }

        disk.Rename(TemporaryPath, WriteAheadLog.Path);
        disk.SyncDirectory("");
        disk.Open(MarkerPath, DiskOpenMode.OpenOrCreate).Dispose();
        disk.SyncDirectory("");
        return new WalFile(disk.Open(WriteAheadLog.Path, DiskOpenMode.ReadWrite), header, nextCopy: 0);
    }

    /// <summary>Returns the content of a file that holds exactly these frames, and accepts no appends.</summary>
    internal static byte[] Encode(List<WalFrame> frames)
    {
        var end = frames.Sum(static frame => frame.Length);
        var header = new WalHeader(Capacity: end, Salt: 0, Start: 0, SyncedEnd: end).Encode();
        var content = new byte[RingPosition + end];
        header.CopyTo(content, 0);
        header.CopyTo(content, IDiskFile.BlockBytes);
        var lsn = 0;
        foreach (var frame in frames)
        {
            frame.Seal(lsn, salt: 0)[..frame.Length].CopyTo(content.AsMemory(RingPosition + lsn));
            lsn += frame.Length;
        }

        return content;
    }

    /// <summary>True if the directory has a WAL, or should have one.</summary>
    internal static bool IsExpected(IDisk disk) => disk.FileExists(WriteAheadLog.Path) || disk.FileExists(MarkerPath);

    /// <summary>Returns null if the file is missing, or both copies of its header are corrupt.</summary>
    /// <exception cref="DiskException">A read error.</exception>
    internal static WalFile? TryOpen(IDisk disk, DiskOpenMode mode, string path = WriteAheadLog.Path)
    {
        if (!disk.FileExists(path))
            return null;
        var (first, second) = (ReadHeader(disk, path, 0), ReadHeader(disk, path, 1));
        var isSecondNewer = first is null || second?.SyncedEnd > first?.SyncedEnd || second?.Start > first?.Start;
        return (isSecondNewer ? second : first) is { } header
            ? new WalFile(disk.Open(path, mode), header, nextCopy: isSecondNewer ? 0 : 1)
            : null;
    }

    /// <summary>Appends a frame; durable on return. After a failure, the next frame overwrites this one.</summary>
    internal void Append(WalFrame frame)
    {
        var bytes = frame.Seal(End, Header.Salt);

        // A full ring from release 0.2.0 has no room for the end marker.
        if (!Header.HasEndMarker)
            bytes = bytes[..frame.Length];
        var count = Locate(End, bytes.Length).Count;
        Write(bytes[..count], End);
        if (count < bytes.Length)
            Write(bytes[count..], End + count);
        _file.SyncData();
        End += frame.Length;
    }

    /// <summary>Durably records the current end, and frees the frames before <paramref name="start"/>.</summary>
    internal void WriteHeader(long start)
    {
        var header = Header with { Start = start, SyncedEnd = End };
        for (var copies = 0; copies < 2; copies++, _nextCopy ^= 1)
        {
            _file.Write(header.Encode(), _nextCopy * IDiskFile.BlockBytes);
            _file.SyncData();
        }

        Header = header;
    }

    /// <summary>Reads at most one capacity of bytes. Returns false if the file is too short.</summary>
    /// <exception cref="DiskException">A read error.</exception>
    internal bool TryRead(Span<byte> buffer, long lsn)
    {
        var (position, count) = Locate(lsn, buffer.Length);
        var isRead = BlockwiseRead.ReadOrThrow(_file, buffer[..count], position) == count;
        return (count == buffer.Length || TryRead(buffer[count..], lsn + count)) && isRead;
    }

    public void Dispose() => _file.Dispose();

    /// <summary>
    /// Writes bytes that do not wrap, and fills the rest of their last block with zeros as far as the ring is free.
    /// Whole blocks can bypass the page cache, and need not be read first.
    /// </summary>
    private void Write(ReadOnlyMemory<byte> bytes, long lsn)
    {
        var position = Locate(lsn, bytes.Length).Position;
        var end = position + bytes.Length;
        var free = Math.Min(Header.Start - lsn - bytes.Length, RingPosition - end) + Header.Capacity;
        (_pieces[0], _pieces[1]) = (bytes, Zeros.AsMemory(0, (int)Math.Min(IDiskFile.BytesToBlockEnd(end), free)));
        _file.WriteDirect(_pieces, position);
    }

    private static WalHeader? ReadHeader(IDisk disk, string path, int copy)
    {
        using var file = disk.Open(path, DiskOpenMode.Read);
        Span<byte> bytes = stackalloc byte[WalHeader.Length];
        return WalHeader.TryRead(bytes[..BlockwiseRead.ReadOrThrow(file, bytes, copy * IDiskFile.BlockBytes)]);
    }

    /// <summary>Returns the file position of an LSN, and how many bytes fit before the ring wraps.</summary>
    private (long Position, int Count) Locate(long lsn, int length)
    {
        var offset = lsn % Header.Capacity;
        return (RingPosition + offset, (int)Math.Min(length, Header.Capacity - offset));
    }
}
