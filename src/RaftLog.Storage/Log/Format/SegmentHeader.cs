using System.Buffers.Binary;
using RaftLog.Primitives;
using RaftLog.Records;
using RaftLog.Storage.Disks;

namespace RaftLog.Storage.Log.Format;

/// <summary>
/// The first 128 bytes of a segment file (docs/internals/log-format.md, Segment files), little-endian except for the
/// uuid:
/// </summary>
/// <remarks>
/// <code>
///    0  magic "RLSEGMNT"           8  crc-32c of 12..127     12  version (u16)      14  header length (u16)
///   16  topic id (16, big-endian) 32  partition             36  previous term      40  first index
///   48  base offset               56  chain seed            60  previous chain     64  created ms
///   72  previous segment bytes    80  previous max timestamp                       88  previous last append ms
///   96  previous last untimed ms  104  1: begun without a snapshot (u8)            105  1: follows a lost end (u8)
///  106  zeros; in version 2:      108  times rewritten      112  next index        120  length of this file
/// </code>
/// The fields about the previous segment are written after that segment was synced. They prove a sealed segment's
/// length, last chained CRC and timestamps without reading it.
/// </remarks>
internal sealed record SegmentHeader
{
    public const int Length = 128;
    private const ushort AppendedVersion = 1;
    private const ushort RewrittenVersion = 2;

    private static ReadOnlySpan<byte> Magic => "RLSEGMNT"u8;

    public required RaftGroupId Group { get; init; }

    public required LogIndex FirstIndex { get; init; }

    public required Offset BaseOffset { get; init; }

    public required Term PreviousTerm { get; init; }

    /// <summary>The chained CRC after the previous segment's last entry; 0 if there is none.</summary>
    public required uint PreviousChain { get; init; }

    public required long CreatedTimeMs { get; init; }

    /// <summary>The previous segment's length in bytes; 0 if there is none.</summary>
    public long PreviousBytes { get; init; }

    public long PreviousMaxTimestampMs { get; init; } = -1;

    public long PreviousLastAppendMs { get; init; } = -1;

    /// <summary>
    /// The append time of the previous segment's last batch without timestamps; -1 if none, or if the file predates
    /// this field.
    /// </summary>
    public long PreviousLastUntimedMs { get; init; } = -1;

    /// <summary>True if the segment was created without a snapshot, so a log must not start at it.</summary>
    public bool IsWithoutSnapshot { get; init; }

    /// <summary>
    /// True if the segment was created because the previous segment lost its tail. Recovery keeps it even if it is
    /// empty.
    /// </summary>
    public bool FollowsLostEnd { get; init; }

    /// <summary>
    /// True if this header was reconstructed because the stored header is corrupt. It then does not describe the
    /// previous segment.
    /// </summary>
    public bool IsReconstructed { get; init; }

    /// <summary>Null unless compaction or a repair has written the segment.</summary>
    public RewriteMark? Rewrite { get; init; }

    /// <summary>
    /// The seed of the first entry's CRC. It binds the entries to the group, the first index and the previous segment's
    /// chain.
    /// </summary>
    public uint ChainSeed
    {
        get
        {
            Span<byte> bytes = stackalloc byte[44];
            Group.TopicId.TryWriteBytes(bytes, bigEndian: true, out _);
            BinaryPrimitives.WriteInt32LittleEndian(bytes[16..], Group.Partition);
            BinaryPrimitives.WriteUInt32LittleEndian(bytes[20..], PreviousChain);
            BinaryPrimitives.WriteInt64LittleEndian(bytes[24..], FirstIndex.Value);
            BinaryPrimitives.WriteInt64LittleEndian(bytes[32..], CreatedTimeMs);
            BinaryPrimitives.WriteUInt32LittleEndian(bytes[40..], Rewrite?.Count ?? 0);
            return Crc32C.Compute(Rewrite is null ? bytes[..40] : bytes);
        }
    }

    public void Write(Span<byte> to)
    {
        to[..Length].Clear();
        Magic.CopyTo(to);
        BinaryPrimitives.WriteUInt16LittleEndian(to[12..], Rewrite is null ? AppendedVersion : RewrittenVersion);
        BinaryPrimitives.WriteUInt16LittleEndian(to[14..], Length);
        Group.TopicId.TryWriteBytes(to[16..], bigEndian: true, out _);
        BinaryPrimitives.WriteInt32LittleEndian(to[32..], Group.Partition);
        BinaryPrimitives.WriteInt32LittleEndian(to[36..], PreviousTerm.Value);
        BinaryPrimitives.WriteInt64LittleEndian(to[40..], FirstIndex.Value);
        BinaryPrimitives.WriteInt64LittleEndian(to[48..], BaseOffset.Value);
        BinaryPrimitives.WriteUInt32LittleEndian(to[56..], ChainSeed);
        BinaryPrimitives.WriteUInt32LittleEndian(to[60..], PreviousChain);
        BinaryPrimitives.WriteInt64LittleEndian(to[64..], CreatedTimeMs);
        BinaryPrimitives.WriteInt64LittleEndian(to[72..], PreviousBytes);
        BinaryPrimitives.WriteInt64LittleEndian(to[80..], PreviousMaxTimestampMs);
        BinaryPrimitives.WriteInt64LittleEndian(to[88..], PreviousLastAppendMs);
        BinaryPrimitives.WriteInt64LittleEndian(to[96..], Math.Max(0, PreviousLastUntimedMs));
        to[104] = IsWithoutSnapshot ? (byte)1 : (byte)0;
        to[105] = FollowsLostEnd ? (byte)1 : (byte)0;
        if (Rewrite is { } rewrite)
        {
            BinaryPrimitives.WriteUInt32LittleEndian(to[108..], rewrite.Count);
            BinaryPrimitives.WriteInt64LittleEndian(to[112..], rewrite.NextIndex.Value);
            BinaryPrimitives.WriteInt64LittleEndian(to[120..], rewrite.Bytes);
        }

        BinaryPrimitives.WriteUInt32LittleEndian(to[8..], Crc32C.Compute(to[12..Length]));
    }

    /// <summary>Reads a file's header, whatever its group. Returns null if the header is invalid.</summary>
    public static SegmentHeader? TryRead(IDiskFile file)
    {
        Span<byte> bytes = stackalloc byte[Length];
        return BlockwiseRead.Read(file, bytes, 0, out _) == Length
            ? TryRead(bytes, GroupOf(bytes), out _, out _)
            : null;
    }

    /// <summary>
    /// Reads a file's header. Returns null and the reason if it is invalid or does not belong to
    /// <paramref name="group"/>.
    /// </summary>
    public static SegmentHeader? TryRead(IDiskFile file, RaftGroupId group, out CorruptionKind kind, out string problem)
    {
        Span<byte> bytes = stackalloc byte[Length];
        var header = TryRead(
            bytes[..BlockwiseRead.Read(file, bytes, 0, out var isComplete)],
            group,
            out kind,
            out problem
        );
        if (!isComplete)
            (kind, problem) = (CorruptionKind.UnreadableEnd, "the segment header cannot be read");
        return header;
    }

    /// <summary>
    /// Parses a header. Returns null and the reason if it is invalid or does not belong to <paramref name="group"/>.
    /// </summary>
    public static SegmentHeader? TryRead(
        ReadOnlySpan<byte> from,
        RaftGroupId group,
        out CorruptionKind kind,
        out string problem
    )
    {
        (kind, problem) = (CorruptionKind.BadSegmentHeader, "");
        if (from.Length < Length)
            return Reject(out problem, "the segment header is truncated");
        if (!from[..8].SequenceEqual(Magic))
            return Reject(out problem, "the segment header has an invalid magic number");
        if (Crc32C.Compute(from[12..Length]) != BinaryPrimitives.ReadUInt32LittleEndian(from[8..]))
            return Reject(out problem, "segment header CRC mismatch");

        var version = BinaryPrimitives.ReadUInt16LittleEndian(from[12..]);
        if (version is not (AppendedVersion or RewrittenVersion))
        {
            kind = CorruptionKind.UnsupportedFormat;
            return Reject(out problem, $"segment format {version} is not supported by this version");
        }

        var header = new SegmentHeader
        {
            Group = GroupOf(from),
            PreviousTerm = new Term(BinaryPrimitives.ReadInt32LittleEndian(from[36..])),
            FirstIndex = new LogIndex(BinaryPrimitives.ReadInt64LittleEndian(from[40..])),
            BaseOffset = new Offset(BinaryPrimitives.ReadInt64LittleEndian(from[48..])),
            PreviousChain = BinaryPrimitives.ReadUInt32LittleEndian(from[60..]),
            CreatedTimeMs = BinaryPrimitives.ReadInt64LittleEndian(from[64..]),
            PreviousBytes = BinaryPrimitives.ReadInt64LittleEndian(from[72..]),
            PreviousMaxTimestampMs = BinaryPrimitives.ReadInt64LittleEndian(from[80..]),
            PreviousLastAppendMs = BinaryPrimitives.ReadInt64LittleEndian(from[88..]),
            PreviousLastUntimedMs = BinaryPrimitives.ReadInt64LittleEndian(from[96..]) is > 0 and var untimedMs
                ? untimedMs
                : -1,
            IsWithoutSnapshot = from[104] == 1,
            FollowsLostEnd = from[105] == 1,
            Rewrite = version == RewrittenVersion ? ReadRewrite(from) : null,
        };
        if (header.Group != group)
        {
            kind = CorruptionKind.ForeignGroup;
            return Reject(out problem, $"the segment belongs to group {header.Group}");
        }

        return header;
    }

    private static RaftGroupId GroupOf(ReadOnlySpan<byte> from) =>
        new(new Guid(from[16..32], bigEndian: true), BinaryPrimitives.ReadInt32LittleEndian(from[32..]));

    private static RewriteMark ReadRewrite(ReadOnlySpan<byte> from) =>
        new(
            BinaryPrimitives.ReadUInt32LittleEndian(from[108..]),
            new LogIndex(BinaryPrimitives.ReadInt64LittleEndian(from[112..])),
            BinaryPrimitives.ReadInt64LittleEndian(from[120..])
        );

    private static SegmentHeader? Reject(out string problem, string reason)
    {
        problem = reason;
        return null;
    }
}
