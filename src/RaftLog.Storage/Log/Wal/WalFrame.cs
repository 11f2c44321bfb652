using System.Buffers.Binary;
using System.Text;
using RaftLog.Records;
using RaftLog.Storage.Log.Format;

namespace RaftLog.Storage.Log.Wal;

/// <summary>
/// Builds and parses frames. A frame holds the records of one WAL fsync under one CRC, so a power cut keeps all of them
/// or none. Not thread-safe.
/// </summary>
internal sealed class WalFrame
{
    internal const int HeaderBytes = 20;
    internal const int RecordHeaderBytes = 18;
    internal const int BytesMax = 1 << 20;

    private byte[] _bytes = new byte[HeaderBytes + EndMarker.Length];

    internal static ReadOnlySpan<byte> Magic => "RLWF"u8;

    /// <summary>Follows the last frame, to show that no later frame exists. The next frame overwrites it.</summary>
    internal static ReadOnlySpan<byte> EndMarker => "/END"u8;

    internal int Length { get; private set; } = HeaderBytes;

    /// <summary>Returns the length in a frame header, or 0 if the header is not that of a frame at this LSN.</summary>
    internal static int ReadLength(ReadOnlySpan<byte> header, long lsn) =>
        header.StartsWith(Magic)
        && BinaryPrimitives.ReadInt64LittleEndian(header[8..]) == lsn
        && BinaryPrimitives.ReadInt32LittleEndian(header[16..]) is >= HeaderBytes and <= BytesMax and var length
            ? length
            : 0;

    internal static bool HasValidCrc(ReadOnlySpan<byte> frame, uint salt) =>
        BinaryPrimitives.ReadUInt32LittleEndian(frame[4..]) == Crc32C.Append(salt, frame[8..]);

    /// <summary>Parses the record at <paramref name="offset"/> of a valid frame, and advances the offset.</summary>
    internal static (string Path, WalRecord Record) ReadRecord(ReadOnlySpan<byte> frame, long lsn, ref int offset)
    {
        var header = frame[offset..];
        var path = header.Slice(RecordHeaderBytes, BinaryPrimitives.ReadUInt16LittleEndian(header[16..]));
        offset += RecordHeaderBytes + path.Length;
        var record = new WalRecord(
            lsn + offset,
            BinaryPrimitives.ReadInt64LittleEndian(header),
            BinaryPrimitives.ReadInt32LittleEndian(header[8..]),
            BinaryPrimitives.ReadUInt32LittleEndian(header[12..])
        );
        offset += record.Length;
        return (Encoding.UTF8.GetString(path), record);
    }

    /// <summary>Adds the encoded entries that were written to the segment at <paramref name="position"/>.</summary>
    internal void AddWrite(WalSegment segment, long position, EntryEncoder entries)
    {
        var rest = AddRecord(segment, position, (int)entries.Bytes);

        // The entries fill the record, which leaves out any padding after them.
        for (var i = 0; !rest.IsEmpty; i++)
        {
            entries.Pieces[i].Span.CopyTo(rest);
            rest = rest[entries.Pieces[i].Length..];
        }
    }

    /// <summary>Adds a copy of a record from another frame.</summary>
    internal void AddCopy(string path, WalRecord record, ReadOnlySpan<byte> bytes) =>
        bytes.CopyTo(AddRecord(new WalSegment(path, record.ChainSeed, sync: null), record.Position, bytes.Length));

    /// <summary>Adds the records of another frame. Returns false if they do not fit.</summary>
    internal bool TryAddAll(WalFrame other)
    {
        var records = other._bytes.AsSpan(HeaderBytes..other.Length);
        return Length + records.Length + EndMarker.Length <= BytesMax && records.TryCopyTo(Extend(records.Length));
    }

    /// <summary>Adds a record that cancels all earlier records of the segment.</summary>
    internal void AddRevocation(WalSegment segment) => AddRecord(segment, position: 0, length: 0);

    /// <summary>Completes the header. Returns the frame and the end marker, valid until the next change.</summary>
    internal ReadOnlyMemory<byte> Seal(long lsn, uint salt)
    {
        var frame = _bytes.AsSpan(0, Length);
        Magic.CopyTo(frame);
        BinaryPrimitives.WriteInt64LittleEndian(frame[8..], lsn);
        BinaryPrimitives.WriteInt32LittleEndian(frame[16..], Length);
        BinaryPrimitives.WriteUInt32LittleEndian(frame[4..], Crc32C.Append(salt, frame[8..]));
        EndMarker.CopyTo(_bytes.AsSpan(Length));
        return _bytes.AsMemory(0, Length + EndMarker.Length);
    }

    internal void Clear() => Length = HeaderBytes;

    private Span<byte> Extend(int bytes)
    {
        Length += bytes;
        if (Length + EndMarker.Length > _bytes.Length)
            Array.Resize(ref _bytes, Math.Min(2 * Length, BytesMax));
        return _bytes.AsSpan(Length - bytes, bytes);
    }

    private Span<byte> AddRecord(WalSegment segment, long position, int length)
    {
        var record = Extend(segment.RecordOverhead + length);
        BinaryPrimitives.WriteInt64LittleEndian(record, position);
        BinaryPrimitives.WriteInt32LittleEndian(record[8..], length);
        BinaryPrimitives.WriteUInt32LittleEndian(record[12..], segment.ChainSeed);
        BinaryPrimitives.WriteUInt16LittleEndian(record[16..], (ushort)segment.PathBytes.Length);
        segment.PathBytes.CopyTo(record[RecordHeaderBytes..]);
        return record[segment.RecordOverhead..];
    }
}
