using System.Buffers;
using System.Collections.Immutable;
using RaftLog.Primitives;
using RaftLog.Records;

namespace RaftLog.Replication.Compaction;

/// <summary>
/// The command that says what a log is to look like (ADR 0022). It holds all that the outcome depends on beside the log, and all that is still
/// needed of earlier orders: a replica carries out only the last one.
/// <code>
/// | type=2 | version=1 | end | horizon | count | marks: end, time | count | remembered: distance from the one before |
/// </code>
/// Behind the first two bytes, each number is a zig-zag varlong.
/// </summary>
/// <param name="End">Below it, records go that are aborted, or superseded by one below it. No transaction that began below it is open.</param>
/// <param name="Horizon">Below it, tombstones and markers go too.</param>
/// <param name="Marks">Where the horizon will be, ascending.</param>
/// <param name="Remembered">The base offsets of the batches by which the partition knows its producers, ascending: their headers stay.</param>
internal sealed record CompactionOrder(Offset End, Offset Horizon, ImmutableArray<CleanMark> Marks, ImmutableArray<Offset> Remembered)
{
    private const byte Type = 2;
    private const byte Version = 1;

    /// <summary>What holds for a log that was never compacted.</summary>
    internal static CompactionOrder None { get; } = new(Offset.Zero, Offset.Zero, [], []);

    /// <summary>True when a partition's command is one of these.</summary>
    internal static bool IsOne(ReadOnlySpan<byte> command) => command is [Type, ..];

    /// <exception cref="InvalidDataException">The command is of a later version of RaftLog; the replica stops rather than skip it.</exception>
    internal static CompactionOrder Read(ReadOnlySpan<byte> command)
    {
        if (command is not [Type, Version, .. var rest]) throw Unreadable();
        var (end, horizon) = (new Offset(Take(ref rest)), new Offset(Take(ref rest)));
        var marks = new CleanMark[TakeCount(ref rest)];
        for (var i = 0; i < marks.Length; i++) marks[i] = new CleanMark(new Offset(Take(ref rest)), Take(ref rest));
        var remembered = new Offset[TakeCount(ref rest)];
        var previous = Offset.Zero;
        for (var i = 0; i < remembered.Length; i++) remembered[i] = previous += Take(ref rest);
        return rest.IsEmpty && horizon <= end ? new CompactionOrder(end, horizon, [.. marks], [.. remembered]) : throw Unreadable();
    }

    internal byte[] ToBytes()
    {
        var output = new ArrayBufferWriter<byte>();
        output.Write([Type, Version]);
        Put(End.Value);
        Put(Horizon.Value);
        Put(Marks.Length);
        foreach (var mark in Marks)
        {
            Put(mark.End.Value);
            Put(mark.TimeMs);
        }

        Put(Remembered.Length);
        for (var i = 0; i < Remembered.Length; i++) Put(Remembered[i] - (i == 0 ? Offset.Zero : Remembered[i - 1]));
        return output.WrittenSpan.ToArray();

        void Put(long number) => output.Advance(VarInt.WriteInt64(output.GetSpan(VarInt.Int64BytesMax), number));
    }

    internal bool Remembers(Offset baseOffset) => Remembered.AsSpan().BinarySearch(baseOffset) >= 0;

    private static long Take(ref ReadOnlySpan<byte> input)
    {
        if (VarInt.ReadInt64(input, out var number, out var length) != OperationStatus.Done) throw Unreadable();
        input = input[length..];
        return number;
    }

    private static int TakeCount(ref ReadOnlySpan<byte> input) => Take(ref input) is >= 0 and var count && count <= input.Length ? (int)count : throw Unreadable();

    private static InvalidDataException Unreadable() => new("An order to compact was written by a version of RaftLog this one does not know.");
}
