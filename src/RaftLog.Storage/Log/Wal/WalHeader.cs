using System.Buffers.Binary;
using RaftLog.Records;
using RaftLog.Storage.Disks;

namespace RaftLog.Storage.Log.Wal;

/// <summary>
/// The header of the WAL file, which is stored twice (docs/internals/log-format.md, Write-ahead log).
/// </summary>
/// <param name="Capacity">The size of the ring of frames, in bytes.</param>
/// <param name="Salt">Seeds the frames' CRCs, so that bytes inside a client's record never pass for a frame.</param>
/// <param name="Start">The log sequence number (LSN) of the first frame that recovery replays.</param>
/// <param name="SyncedEnd">All frames before this LSN were durable when the header was written.</param>
internal readonly record struct WalHeader(long Capacity, uint Salt, long Start, long SyncedEnd)
{
    internal const int Length = 44;
    private const int CheckedLength = 40;
    private const int Version = 1;

    private static ReadOnlySpan<byte> Magic => "RLWRAHED"u8;

    /// <summary>
    /// True if the last frame is followed by <see cref="WalFrame.EndMarker"/>; false for a file from release 0.2.0. The
    /// flag is outside the CRC, where that release ignores it.
    /// </summary>
    internal bool HasEndMarker { get; init; }

    /// <summary>Returns null if the bytes are corrupt.</summary>
    /// <exception cref="DiskException">A later release wrote the header.</exception>
    internal static WalHeader? TryRead(ReadOnlySpan<byte> bytes)
    {
        if (
            bytes.Length < Length
            || !bytes.StartsWith(Magic)
            || BinaryPrimitives.ReadUInt32LittleEndian(bytes[8..]) != Crc32C.Compute(bytes[12..CheckedLength])
        )
            return null;
        if (BinaryPrimitives.ReadInt32LittleEndian(bytes[12..]) != Version)
            throw new DiskException(DiskFailure.Io, WriteAheadLog.Path, "the file was written by a later release");
        return new WalHeader(
            BinaryPrimitives.ReadUInt32LittleEndian(bytes[16..]),
            BinaryPrimitives.ReadUInt32LittleEndian(bytes[20..]),
            BinaryPrimitives.ReadInt64LittleEndian(bytes[24..]),
            BinaryPrimitives.ReadInt64LittleEndian(bytes[32..])
        )
        {
            HasEndMarker = bytes[CheckedLength..].StartsWith(WalFrame.EndMarker),
        };
    }

    internal byte[] Encode()
    {
        var bytes = new byte[Length];
        Magic.CopyTo(bytes);
        BinaryPrimitives.WriteInt32LittleEndian(bytes.AsSpan(12), Version);
        BinaryPrimitives.WriteUInt32LittleEndian(bytes.AsSpan(16), checked((uint)Capacity));
        BinaryPrimitives.WriteUInt32LittleEndian(bytes.AsSpan(20), Salt);
        BinaryPrimitives.WriteInt64LittleEndian(bytes.AsSpan(24), Start);
        BinaryPrimitives.WriteInt64LittleEndian(bytes.AsSpan(32), SyncedEnd);
        BinaryPrimitives.WriteUInt32LittleEndian(bytes.AsSpan(8), Crc32C.Compute(bytes.AsSpan(12..CheckedLength)));
        if (HasEndMarker)
            WalFrame.EndMarker.CopyTo(bytes.AsSpan(CheckedLength));
        return bytes;
    }
}
