using System.Buffers.Binary;
using RaftLog.Primitives;
using RaftLog.Records;

namespace RaftLog.Storage.Log.Format;

/// <summary>
/// Reads the record batch v2 fields that the log needs (big-endian, KIP-98). The batch's CRC does not cover bytes 0 to
/// 20, so they are cross-checked against the entry header instead.
/// </summary>
internal static class BatchFields
{
    /// <summary>The size of a batch header, and therefore the minimum size of a batch.</summary>
    public const int HeaderLength = 61;

    /// <summary>The first byte covered by the batch's own CRC.</summary>
    public const int CrcCoverageStart = 21;

    /// <summary>Bytes before those counted by the batch's length field.</summary>
    private const int LengthOverhead = 12;

    private const byte Magic2 = 2;

    public static long BaseOffset(ReadOnlySpan<byte> batch) => BinaryPrimitives.ReadInt64BigEndian(batch);

    public static uint Crc(ReadOnlySpan<byte> batch) => BinaryPrimitives.ReadUInt32BigEndian(batch[17..]);

    public static long MaxTimestamp(ReadOnlySpan<byte> batch) => BinaryPrimitives.ReadInt64BigEndian(batch[35..]);

    /// <summary>True if compaction has removed all records, and kept the header to preserve producer state.</summary>
    public static bool IsEmpty(ReadOnlySpan<byte> batch) => BinaryPrimitives.ReadInt32BigEndian(batch[57..]) == 0;

    /// <summary>
    /// Compares the fields outside the batch's CRC, and the record span, with the entry header. Returns the mismatch,
    /// or null.
    /// </summary>
    public static string? FindMismatch(in EntryHeader header, ReadOnlySpan<byte> batch)
    {
        if (batch.Length < HeaderLength)
            return "the batch is shorter than a batch header";
        if (BaseOffset(batch) != header.BaseOffset.Value)
            return "the batch's base offset differs from the header";
        if (BinaryPrimitives.ReadInt32BigEndian(batch[8..]) != batch.Length - LengthOverhead)
            return "the batch's length differs from the header";
        if (BinaryPrimitives.ReadInt32BigEndian(batch[12..]) != header.Term.Value)
            return "the batch's leader epoch differs from the term";
        if (batch[16] != Magic2)
            return "the batch's magic is not 2";
        if (Crc(batch) != header.PayloadCrc)
            return "the batch's CRC field differs from the header";
        if (BinaryPrimitives.ReadInt32BigEndian(batch[23..]) + 1L != header.RecordSpan)
            return "the batch's last offset delta differs from the header";
        return null;
    }

    /// <summary>
    /// True if a data entry's batch matches the entry's base offset, term and record span. Asserted before writing.
    /// </summary>
    public static bool MatchesEntry(in LogEntry entry, ReadOnlySpan<byte> payload)
    {
        if (payload.Length < HeaderLength)
            return false;
        var header = new EntryHeader
        {
            BaseOffset = entry.BaseOffset,
            Term = entry.Term,
            RecordSpan = entry.RecordSpan,
            PayloadCrc = Crc(payload),
        };
        return FindMismatch(header, payload) is null;
    }

    /// <summary>True when the batch's own CRC matches the bytes it covers.</summary>
    public static bool CrcMatches(ReadOnlySpan<byte> batch) => Crc32C.Compute(batch[CrcCoverageStart..]) == Crc(batch);
}
