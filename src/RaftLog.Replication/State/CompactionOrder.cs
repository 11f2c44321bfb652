using System.Buffers;
using System.Collections.Immutable;
using RaftLog.Primitives;
using RaftLog.Records;

namespace RaftLog.Replication.State;

/// <summary>
/// A compaction order: the replicated command that defines the result of compacting a log (ADR 0022). The result
/// depends only on the log and this command. Each order supersedes earlier orders, so a replica executes only the
/// latest.
/// <code>
/// | type=2 | version=1 | end | horizon | count | marks: end, time | count | remembered: delta from the previous offset
/// |
/// </code>
/// After the first two bytes, each number is a zig-zag varlong.
/// </summary>
/// <param name="End">
/// The exclusive end of the range to compact. Records that are aborted, or superseded within the range, are removed. No
/// open transaction starts in the range.
/// </param>
/// <param name="Horizon">The offset below which tombstones and markers are also removed.</param>
/// <param name="Marks">The offsets to which the horizon will advance as tombstones expire, ascending.</param>
/// <param name="RetainedBatchOffsets">
/// The base offsets of the batches that the producer state refers to, ascending. Their headers are kept.
/// </param>
internal sealed record CompactionOrder(
    Offset End,
    Offset Horizon,
    ImmutableArray<CleanMark> Marks,
    ImmutableArray<Offset> RetainedBatchOffsets
)
{
    internal const byte Type = 2;
    private const byte Version = 1;

    /// <summary>The initial value for a log that was never compacted.</summary>
    internal static CompactionOrder None { get; } = new(Offset.Zero, Offset.Zero, [], []);

    /// <summary>True if the partition command is a compaction order.</summary>
    internal static bool IsCompactionOrder(ReadOnlySpan<byte> command) => command is [Type, ..];

    /// <exception cref="InvalidDataException">
    /// A later version of RaftLog wrote the command. The replica stops rather than skip it.
    /// </exception>
    internal static CompactionOrder Read(ReadOnlySpan<byte> command)
    {
        if (command is not [Type, Version, .. var rest])
            throw Unreadable();
        var (end, horizon) = (new Offset(ReadVarLong(ref rest)), new Offset(ReadVarLong(ref rest)));
        var marks = new CleanMark[ReadCount(ref rest)];
        for (var i = 0; i < marks.Length; i++)
            marks[i] = new CleanMark(new Offset(ReadVarLong(ref rest)), ReadVarLong(ref rest));
        var retained = new Offset[ReadCount(ref rest)];
        var previous = Offset.Zero;
        for (var i = 0; i < retained.Length; i++)
            retained[i] = previous += ReadVarLong(ref rest);
        return rest.IsEmpty && horizon <= end
            ? new CompactionOrder(end, horizon, [.. marks], [.. retained])
            : throw Unreadable();
    }

    internal byte[] ToBytes()
    {
        var output = new ArrayBufferWriter<byte>();
        output.Write([Type, Version]);
        WriteVarLong(End.Value);
        WriteVarLong(Horizon.Value);
        WriteVarLong(Marks.Length);
        foreach (var mark in Marks)
        {
            WriteVarLong(mark.End.Value);
            WriteVarLong(mark.TimeMs);
        }

        WriteVarLong(RetainedBatchOffsets.Length);
        for (var i = 0; i < RetainedBatchOffsets.Length; i++)
            WriteVarLong(RetainedBatchOffsets[i] - (i == 0 ? Offset.Zero : RetainedBatchOffsets[i - 1]));
        return output.WrittenSpan.ToArray();

        void WriteVarLong(long number) =>
            output.Advance(VarInt.WriteInt64(output.GetSpan(VarInt.Int64BytesMax), number));
    }

    internal bool RetainsBatch(Offset baseOffset) => RetainedBatchOffsets.AsSpan().BinarySearch(baseOffset) >= 0;

    private static long ReadVarLong(ref ReadOnlySpan<byte> input)
    {
        if (VarInt.ReadInt64(input, out var number, out var length) != OperationStatus.Done)
            throw Unreadable();
        input = input[length..];
        return number;
    }

    private static int ReadCount(ref ReadOnlySpan<byte> input) =>
        ReadVarLong(ref input) is >= 0 and var count && count <= input.Length ? (int)count : throw Unreadable();

    private static InvalidDataException Unreadable() =>
        new("Unsupported compaction order: it was written by an unknown version of RaftLog.");
}
