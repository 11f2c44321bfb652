using System.Buffers.Binary;
using RaftLog.Primitives;
using RaftLog.Records;
using RaftLog.Storage.Disks;
using RaftLog.Storage.Node;

namespace RaftLog.Storage.Log.Format;

/// <summary>
/// A segment's <c>.index</c> file (docs/internals/log-format.md, Index files): a sparse index, and a summary of the
/// part of the segment that it covers. The file is written under a temporary name and renamed after that part was
/// synced, so the file's existence also proves that the part is durable.
/// </summary>
/// <remarks>
/// <code>
///  0  magic "RLINDEX1"      8  crc-32c of 12..95   12  crc-32c of the body   16  first index    24  covered bytes
/// 32  last index           40  end offset          48  max timestamp         56  last append    64  last term
/// 68  chain                72  chain seed          76  rows                  80  epochs         84  configurations   88  last untimed
/// 96  rows: index (8), offset (8), position (8), chain (4); epochs: term (4), index (8), offset (8); positions of configurations (8)
/// </code>
/// A row found by binary search is only a hint until the entry at its position validates it. The body CRC is checked
/// only on a full load.
/// </remarks>
internal sealed record IndexFile
{
    public const int RowLength = 28;
    private const int HeaderLength = 96;

    private static ReadOnlySpan<byte> Magic => "RLINDEX1"u8;

    public required LogIndex FirstIndex { get; init; }

    public required uint ChainSeed { get; init; }

    /// <summary>The length of the segment prefix that this index covers.</summary>
    public required long CoveredBytes { get; init; }

    public required LogIndex LastIndex { get; init; }

    public required Offset EndOffset { get; init; }

    public required Term LastTerm { get; init; }

    public required uint Chain { get; init; }

    public required long MaxTimestampMs { get; init; }

    public required long LastAppendTimeMs { get; init; }

    /// <summary>
    /// The append time of the last batch without timestamps; -1 if there is none, or the file predates this field.
    /// </summary>
    public long LastUntimedMs { get; init; } = -1;

    public required IReadOnlyList<SparseRow> Rows { get; init; }

    /// <summary>The terms that begin in the covered part.</summary>
    public required EpochTable Epochs { get; init; }

    /// <summary>The positions of the configuration entries in the segment file.</summary>
    public required IReadOnlyList<long> ConfigurationPositions { get; init; }

    public byte[] Encode()
    {
        var bytes = new byte[
            HeaderLength + (Rows.Count * RowLength) + (Epochs.Rows.Length * 20) + (ConfigurationPositions.Count * 8)
        ];
        var to = bytes.AsSpan();
        Magic.CopyTo(to);
        BinaryPrimitives.WriteInt64LittleEndian(to[16..], FirstIndex.Value);
        BinaryPrimitives.WriteInt64LittleEndian(to[24..], CoveredBytes);
        BinaryPrimitives.WriteInt64LittleEndian(to[32..], LastIndex.Value);
        BinaryPrimitives.WriteInt64LittleEndian(to[40..], EndOffset.Value);
        BinaryPrimitives.WriteInt64LittleEndian(to[48..], MaxTimestampMs);
        BinaryPrimitives.WriteInt64LittleEndian(to[56..], LastAppendTimeMs);
        BinaryPrimitives.WriteInt32LittleEndian(to[64..], LastTerm.Value);
        BinaryPrimitives.WriteUInt32LittleEndian(to[68..], Chain);
        BinaryPrimitives.WriteUInt32LittleEndian(to[72..], ChainSeed);
        BinaryPrimitives.WriteInt32LittleEndian(to[76..], Rows.Count);
        BinaryPrimitives.WriteInt32LittleEndian(to[80..], Epochs.Rows.Length);
        BinaryPrimitives.WriteInt32LittleEndian(to[84..], ConfigurationPositions.Count);
        BinaryPrimitives.WriteInt64LittleEndian(to[88..], Math.Max(0, LastUntimedMs));
        var rest = to[HeaderLength..];
        foreach (var row in Rows)
        {
            BinaryPrimitives.WriteInt64LittleEndian(rest, row.Index.Value);
            BinaryPrimitives.WriteInt64LittleEndian(rest[8..], row.Offset.Value);
            BinaryPrimitives.WriteInt64LittleEndian(rest[16..], row.Position);
            BinaryPrimitives.WriteUInt32LittleEndian(rest[24..], row.Chain);
            rest = rest[RowLength..];
        }

        foreach (var row in Epochs.Rows)
            rest = LogSnapshot.WriteEpoch(rest, row);
        foreach (var position in ConfigurationPositions)
        {
            BinaryPrimitives.WriteInt64LittleEndian(rest, position);
            rest = rest[8..];
        }

        BinaryPrimitives.WriteUInt32LittleEndian(to[12..], Crc32C.Compute(to[HeaderLength..]));
        BinaryPrimitives.WriteUInt32LittleEndian(to[8..], Crc32C.Compute(to[12..HeaderLength]));
        return bytes;
    }

    /// <summary>
    /// Reads the whole file. The file is only a hint, so this returns null if it is missing, invalid or from another
    /// segment.
    /// </summary>
    public static IndexFile? TryLoad(IDisk disk, string path, LogIndex firstIndex, uint chainSeed) =>
        TryDecode(WholeFile.TryRead(disk, path), firstIndex, chainSeed);

    /// <summary>Parses a whole file. Returns null if it is invalid or from another segment.</summary>
    public static IndexFile? TryDecode(byte[]? bytes, LogIndex firstIndex, uint chainSeed)
    {
        if (bytes is not { Length: >= HeaderLength })
            return null;
        ReadOnlySpan<byte> from = bytes;
        if (!IsHeaderValid(from, firstIndex, chainSeed))
            return null;
        if (Crc32C.Compute(from[HeaderLength..]) != BinaryPrimitives.ReadUInt32LittleEndian(from[12..]))
            return null;
        var rowCount = BinaryPrimitives.ReadInt32LittleEndian(from[76..]);
        var position = HeaderLength;
        if (rowCount < 0 || rowCount > (from.Length - position) / RowLength)
            return null;
        var rows = new SparseRow[rowCount];
        for (var i = 0; i < rowCount; i++, position += RowLength)
            rows[i] = ReadRow(from[position..]);
        if (
            LogSnapshot.ReadEpochs(from, BinaryPrimitives.ReadInt32LittleEndian(from[80..]), ref position)
            is not { } epochs
        )
            return null;
        var configurationCount = BinaryPrimitives.ReadInt32LittleEndian(from[84..]);
        if (configurationCount < 0 || configurationCount * 8L != from.Length - position)
            return null;
        var configurations = new long[configurationCount];
        for (var i = 0; i < configurationCount; i++)
            configurations[i] = BinaryPrimitives.ReadInt64LittleEndian(from[(position + (i * 8))..]);
        var index = new IndexFile
        {
            FirstIndex = firstIndex,
            ChainSeed = chainSeed,
            CoveredBytes = BinaryPrimitives.ReadInt64LittleEndian(from[24..]),
            LastIndex = new LogIndex(BinaryPrimitives.ReadInt64LittleEndian(from[32..])),
            EndOffset = new Offset(BinaryPrimitives.ReadInt64LittleEndian(from[40..])),
            MaxTimestampMs = BinaryPrimitives.ReadInt64LittleEndian(from[48..]),
            LastAppendTimeMs = BinaryPrimitives.ReadInt64LittleEndian(from[56..]),
            LastUntimedMs = BinaryPrimitives.ReadInt64LittleEndian(from[88..]) is > 0 and var untimedMs
                ? untimedMs
                : -1,
            LastTerm = new Term(BinaryPrimitives.ReadInt32LittleEndian(from[64..])),
            Chain = BinaryPrimitives.ReadUInt32LittleEndian(from[68..]),
            Rows = rows,
            Epochs = epochs,
            ConfigurationPositions = configurations,
        };
        return index.IsConsistent() ? index : null;
    }

    /// <summary>
    /// Reads the segment's chain seed, for use when the segment header is corrupt. Returns null if the file is missing
    /// or invalid.
    /// </summary>
    public static uint? TryReadChainSeed(IDisk disk, string path, LogIndex firstIndex)
    {
        if (AtomicFile.TryRead(disk, path, int.MaxValue) is not { Length: >= HeaderLength } bytes)
            return null;
        var seed = BinaryPrimitives.ReadUInt32LittleEndian(bytes.AsSpan(72));
        return IsHeaderValid(bytes, firstIndex, seed) ? seed : null;
    }

    /// <summary>
    /// Finds the last row at or before an index (or an offset, if <paramref name="byOffset"/>). The binary search reads
    /// the file directly, which costs one page cache hit per step instead of keeping indexes in memory.
    /// </summary>
    /// <returns>
    /// False if the file is missing or invalid. True with a null row if the target precedes the first row.
    /// </returns>
    public static bool TryFindFloor(
        IDisk disk,
        string path,
        LogIndex firstIndex,
        uint chainSeed,
        long value,
        bool byOffset,
        out SparseRow? floor
    )
    {
        floor = null;
        if (!disk.FileExists(path))
            return false;
        using var file = disk.Open(path, DiskOpenMode.Read);
        Span<byte> header = stackalloc byte[HeaderLength];
        if (BlockwiseRead.Read(file, header, 0, out _) < HeaderLength || !IsHeaderValid(header, firstIndex, chainSeed))
            return false;
        int low = 0,
            high = BinaryPrimitives.ReadInt32LittleEndian(header[76..]);
        Span<byte> row = stackalloc byte[RowLength];
        while (low < high)
        {
            var middle = (low + high) >>> 1;
            if (
                BlockwiseRead.Read(file, row, HeaderLength + ((long)middle * RowLength), out var isComplete) < RowLength
                || !isComplete
            )
                return false;
            var found = ReadRow(row);
            if ((byOffset ? found.Offset.Value : found.Index.Value) <= value)
            {
                floor = found;
                low = middle + 1;
            }
            else
            {
                high = middle;
            }
        }

        return true;
    }

    /// <summary>
    /// True if all positions are within the covered part and the rows ascend. Reads rely on these positions, and
    /// checksums detect bit rot but not bugs or manual edits.
    /// </summary>
    private bool IsConsistent()
    {
        if (
            CoveredBytes < SegmentHeader.Length
            || LastIndex < FirstIndex - 1
            || EndOffset < Offset.Zero
            || LastTerm < Term.Zero
        )
            return false;
        var (position, index) = ((long)SegmentHeader.Length, FirstIndex);
        foreach (var row in Rows)
        {
            if (row.Position < position || row.Position > CoveredBytes - EntryHeader.Length)
                return false;
            if (row.Index < index || row.Index > LastIndex)
                return false;
            (position, index) = (row.Position, row.Index);
        }

        foreach (var at in ConfigurationPositions)
        {
            if (at < SegmentHeader.Length || at > CoveredBytes - EntryHeader.Length)
                return false;
        }

        return true;
    }

    private static bool IsHeaderValid(ReadOnlySpan<byte> from, LogIndex firstIndex, uint chainSeed) =>
        from[..8].SequenceEqual(Magic)
        && Crc32C.Compute(from[12..HeaderLength]) == BinaryPrimitives.ReadUInt32LittleEndian(from[8..])
        && BinaryPrimitives.ReadInt64LittleEndian(from[16..]) == firstIndex.Value
        && BinaryPrimitives.ReadUInt32LittleEndian(from[72..]) == chainSeed;

    private static SparseRow ReadRow(ReadOnlySpan<byte> from) =>
        new(
            new LogIndex(BinaryPrimitives.ReadInt64LittleEndian(from)),
            new Offset(BinaryPrimitives.ReadInt64LittleEndian(from[8..])),
            BinaryPrimitives.ReadInt64LittleEndian(from[16..]),
            BinaryPrimitives.ReadUInt32LittleEndian(from[24..])
        );
}
