using System.Buffers.Binary;
using RaftLog.Primitives;
using RaftLog.Records;

namespace RaftLog.Storage.Log.Format;

/// <summary>
/// The 64 bytes in front of every payload on disk (docs/internals/log-format.md, Entries), little-endian:
/// </summary>
/// <remarks>
/// <code>
///  0        4        8  9  10  12       16               24               32
///  +--------+--------+--+--+---+--------+----------------+----------------+
///  | header | payload|v |k |chk| payload| index          | base offset    |
///  | crc    | crc    |  |  |   | length |                |                |
///  +--------+--------+--+--+---+--------+----------------+----------------+
///  32               40               48               56       60       64
///  +----------------+----------------+----------------+--------+--------+
///  | append time ms | synced index  | record span    | index  | term   |
///  |                |                |                | span   |        |
///  +----------------+----------------+----------------+--------+--------+
/// </code>
/// The header CRC covers bytes 4 to 63. It is seeded with the previous header's CRC, or with the segment's seed for the
/// first entry, so a stale entry cannot continue the chain. The check at byte 10 is a 16-bit fold of an unchained
/// CRC-32C, seeded by the segment. This check identifies an entry whose predecessor is unreadable. Recovery must find
/// such entries to distinguish a torn write from corruption.
/// </remarks>
internal readonly struct EntryHeader
{
    public const int Length = 64;
    public const byte CurrentVersion = 1;

    /// <summary>The byte position of the term in the header.</summary>
    public const int TermPosition = 60;

    public uint HeaderCrc { get; init; }

    public uint PayloadCrc { get; init; }

    public byte Version { get; init; }

    public EntryKind Kind { get; init; }

    public int PayloadLength { get; init; }

    public LogIndex Index { get; init; }

    public Offset BaseOffset { get; init; }

    public long AppendTimeMs { get; init; }

    public LogIndex SyncedIndex { get; init; }

    public long RecordSpan { get; init; }

    public int IndexSpan { get; init; }

    public Term Term { get; init; }

    public LogIndex LastIndex => Index + (IndexSpan - 1);

    public LogIndex NextIndex => Index + IndexSpan;

    public Offset EndOffset => BaseOffset + RecordSpan;

    public long EntryLength => (long)Length + PayloadLength;

    /// <summary>
    /// Writes the header of <paramref name="entry"/>. Returns the header's CRC, which seeds the next header's CRC.
    /// </summary>
    public static uint Write(Span<byte> to, in LogEntry entry, LogIndex syncedIndex, uint chain, uint segmentSeed) =>
        Write(to, entry, entry.PayloadSpan, syncedIndex, chain, segmentSeed);

    /// <summary>Writes the header of an entry whose payload is passed separately.</summary>
    public static uint Write(
        Span<byte> to,
        in LogEntry entry,
        ReadOnlySpan<byte> payload,
        LogIndex syncedIndex,
        uint chain,
        uint segmentSeed
    )
    {
        var payloadCrc = entry.Kind == EntryKind.Data ? BatchFields.Crc(payload) : Crc32C.Compute(payload);
        BinaryPrimitives.WriteUInt32LittleEndian(to[4..], payloadCrc);
        to[8] = CurrentVersion;
        to[9] = (byte)entry.Kind;
        BinaryPrimitives.WriteInt32LittleEndian(to[12..], payload.Length);
        BinaryPrimitives.WriteInt64LittleEndian(to[16..], entry.Index.Value);
        BinaryPrimitives.WriteInt64LittleEndian(to[24..], entry.BaseOffset.Value);
        BinaryPrimitives.WriteInt64LittleEndian(to[32..], entry.AppendTimeMs);
        BinaryPrimitives.WriteInt64LittleEndian(to[40..], syncedIndex.Value);
        BinaryPrimitives.WriteInt64LittleEndian(to[48..], entry.RecordSpan);
        BinaryPrimitives.WriteInt32LittleEndian(to[56..], entry.IndexSpan);
        BinaryPrimitives.WriteInt32LittleEndian(to[TermPosition..], entry.Term.Value);
        BinaryPrimitives.WriteUInt16LittleEndian(to[10..], UnchainedCheck(to, segmentSeed));
        var crc = Crc32C.Append(chain, to[4..Length]);
        BinaryPrimitives.WriteUInt32LittleEndian(to, crc);
        return crc;
    }

    /// <summary>
    /// Reads the fields, which are untrusted until <see cref="IsChainedTo"/> or <see cref="PassesUnchainedCheck"/> has
    /// validated them.
    /// </summary>
    public static EntryHeader Read(ReadOnlySpan<byte> from) =>
        new()
        {
            HeaderCrc = BinaryPrimitives.ReadUInt32LittleEndian(from),
            PayloadCrc = BinaryPrimitives.ReadUInt32LittleEndian(from[4..]),
            Version = from[8],
            Kind = (EntryKind)from[9],
            PayloadLength = BinaryPrimitives.ReadInt32LittleEndian(from[12..]),
            Index = new LogIndex(BinaryPrimitives.ReadInt64LittleEndian(from[16..])),
            BaseOffset = new Offset(BinaryPrimitives.ReadInt64LittleEndian(from[24..])),
            AppendTimeMs = BinaryPrimitives.ReadInt64LittleEndian(from[32..]),
            SyncedIndex = new LogIndex(BinaryPrimitives.ReadInt64LittleEndian(from[40..])),
            RecordSpan = BinaryPrimitives.ReadInt64LittleEndian(from[48..]),
            IndexSpan = BinaryPrimitives.ReadInt32LittleEndian(from[56..]),
            Term = new Term(BinaryPrimitives.ReadInt32LittleEndian(from[TermPosition..])),
        };

    /// <summary>True if the bytes are a valid header whose predecessor's CRC is <paramref name="chain"/>.</summary>
    public static bool IsChainedTo(ReadOnlySpan<byte> header, uint chain) =>
        Crc32C.Append(chain, header[4..Length]) == BinaryPrimitives.ReadUInt32LittleEndian(header);

    /// <summary>True when the bytes look like a header of this segment, whatever came before it.</summary>
    public static bool PassesUnchainedCheck(ReadOnlySpan<byte> header, uint segmentSeed) =>
        UnchainedCheck(header, segmentSeed) == BinaryPrimitives.ReadUInt16LittleEndian(header[10..]);

    /// <summary>Validates the payload against this header. Returns the error, or null if it matches.</summary>
    /// <param name="payload">Exactly the payload.</param>
    /// <param name="checkCrc">False skips the payload CRC. A batch's header fields are always cross-checked.</param>
    public string? PayloadProblem(ReadOnlySpan<byte> payload, bool checkCrc = true)
    {
        if (Kind != EntryKind.Data)
            return checkCrc && Crc32C.Compute(payload) != PayloadCrc ? "payload CRC mismatch" : null;
        if (BatchFields.FindMismatch(this, payload) is { } problem)
            return problem;
        return checkCrc && !BatchFields.CrcMatches(payload) ? "batch CRC mismatch" : null;
    }

    /// <summary>The entry this header describes, with <paramref name="payload"/> as its bytes.</summary>
    public LogEntry ToEntry(Payload? payload) =>
        new()
        {
            Kind = Kind,
            Index = Index,
            Term = Term,
            BaseOffset = BaseOffset,
            IndexSpan = IndexSpan,
            RecordSpan = RecordSpan,
            AppendTimeMs = AppendTimeMs,
            Payload = payload,
        };

    private static ushort UnchainedCheck(ReadOnlySpan<byte> header, uint segmentSeed)
    {
        var crc = Crc32C.Append(Crc32C.Append(segmentSeed, header[4..10]), header[12..Length]);
        return (ushort)(crc ^ (crc >> 16));
    }
}
