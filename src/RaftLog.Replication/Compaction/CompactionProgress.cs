using System.Buffers.Binary;
using RaftLog.Primitives;
using RaftLog.Replication.State;

namespace RaftLog.Replication.Compaction;

/// <summary>One replica's durable progress in executing its partition's compaction orders.</summary>
/// <remarks>
/// Stored in a file next to the log: <c>u8 version (1), i64 end, i64 horizon, i64 next index, i64 first expiring, i64
/// last expiring</c>, little-endian. If the file is missing, the replica compacts its log from the start again.
/// </remarks>
/// <param name="End">Below this offset, each key occurs once and no aborted record remains.</param>
/// <param name="Horizon">Below this offset, no tombstone remains.</param>
public sealed record CompactionProgress(Offset End, Offset Horizon)
{
    private const byte Version = 1;
    private const int Length = 1 + (5 * sizeof(long));

    internal static CompactionProgress None { get; } = new(Offset.Zero, Offset.Zero);

    /// <summary>
    /// The index where the next scan starts. Earlier entries have no records at or after <see cref="End"/>.
    /// </summary>
    internal LogIndex NextIndex { get; init; }

    /// <summary>
    /// The offsets of the first and last tombstone or marker that is kept only until the horizon passes it; null if
    /// there are none.
    /// </summary>
    internal (Offset First, Offset Last)? Expiring { get; init; }

    /// <summary>
    /// The progress from before the pass that skipped a corrupt segment; null if no segment was skipped. Only this
    /// earlier progress is valid for the whole log. It is the value stored on disk, and compaction resumes from it
    /// after the repair.
    /// </summary>
    internal CompactionProgress? BeforeCorruption { get; init; }

    /// <summary>The progress that holds for every segment.</summary>
    internal CompactionProgress Complete => BeforeCorruption ?? this;

    /// <summary>Parses stored progress. Returns <see cref="None"/> for an unknown format.</summary>
    internal static CompactionProgress Read(ReadOnlySpan<byte> bytes)
    {
        if (bytes.Length != Length || bytes[0] != Version)
            return None;
        return new CompactionProgress(new Offset(Field(bytes, 0)), new Offset(Field(bytes, 1)))
        {
            NextIndex = new LogIndex(Field(bytes, 2)),
            Expiring = Field(bytes, 3) < 0 ? null : (new Offset(Field(bytes, 3)), new Offset(Field(bytes, 4))),
        };

        static long Field(ReadOnlySpan<byte> bytes, int i) =>
            BinaryPrimitives.ReadInt64LittleEndian(bytes[(1 + (i * sizeof(long)))..]);
    }

    internal byte[] ToBytes()
    {
        var bytes = new byte[Length];
        bytes[0] = Version;
        ReadOnlySpan<long> fields =
        [
            End.Value,
            Horizon.Value,
            NextIndex.Value,
            Expiring?.First.Value ?? -1,
            Expiring?.Last.Value ?? -1,
        ];
        for (var i = 0; i < fields.Length; i++)
            BinaryPrimitives.WriteInt64LittleEndian(bytes.AsSpan(1 + (i * sizeof(long))), fields[i]);
        return bytes;
    }

    /// <summary>
    /// True if the compaction order needs no more work. An order that ends before <c>End</c> is obsolete.
    /// </summary>
    internal bool Satisfies(CompactionOrder order) => End > order.End || (End == order.End && Horizon >= order.Horizon);
}
