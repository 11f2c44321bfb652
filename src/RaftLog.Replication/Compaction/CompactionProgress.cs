using System.Buffers.Binary;
using RaftLog.Primitives;

namespace RaftLog.Replication.Compaction;

/// <summary>How far one replica has durably carried out its partition's orders.</summary>
/// <remarks>
/// Noted beside the log: <c>u8 version (1), i64 end, i64 horizon, i64 next index, i64 first expiring, i64 last expiring</c>, little-endian.
/// Without the note, the replica compacts its log from the start again.
/// </remarks>
/// <param name="End">Below it, each key occurs once and no record is aborted.</param>
/// <param name="Horizon">Below it, there is no tombstone.</param>
public sealed record CompactionProgress(Offset End, Offset Horizon)
{
    private const byte Version = 1;
    private const int Length = 1 + (5 * sizeof(long));

    internal static CompactionProgress None { get; } = new(Offset.Zero, Offset.Zero);

    /// <summary>No entry before it has a record from <see cref="End"/> on.</summary>
    internal LogIndex NextIndex { get; init; }

    /// <summary>The first and the last of the tombstones and markers that wait only for the horizon; null when none does.</summary>
    internal (Offset First, Offset Last)? Expiring { get; init; }

    /// <summary>
    /// Set if a pass has skipped a corrupt segment: the progress before that pass, which holds for the whole log. Only that progress is stored, and
    /// compaction returns to it after the repair.
    /// </summary>
    internal CompactionProgress? BeforeCorruption { get; init; }

    /// <summary>The progress that holds for every segment.</summary>
    internal CompactionProgress Complete => BeforeCorruption ?? this;

    /// <summary>What a note says; <see cref="None"/> when it is none that this version knows.</summary>
    internal static CompactionProgress Read(ReadOnlySpan<byte> note)
    {
        if (note.Length != Length || note[0] != Version) return None;
        return new CompactionProgress(new Offset(Field(note, 0)), new Offset(Field(note, 1)))
        {
            NextIndex = new LogIndex(Field(note, 2)),
            Expiring = Field(note, 3) < 0 ? null : (new Offset(Field(note, 3)), new Offset(Field(note, 4))),
        };

        static long Field(ReadOnlySpan<byte> note, int i) => BinaryPrimitives.ReadInt64LittleEndian(note[(1 + (i * sizeof(long)))..]);
    }

    internal byte[] ToBytes()
    {
        var note = new byte[Length];
        note[0] = Version;
        ReadOnlySpan<long> fields = [End.Value, Horizon.Value, NextIndex.Value, Expiring?.First.Value ?? -1, Expiring?.Last.Value ?? -1];
        for (var i = 0; i < fields.Length; i++) BinaryPrimitives.WriteInt64LittleEndian(note.AsSpan(1 + (i * sizeof(long))), fields[i]);
        return note;
    }

    /// <summary>True when nothing is left to do for an order. One that ends earlier than an order carried out before is out of date.</summary>
    internal bool Fulfils(CompactionOrder order) => End > order.End || (End == order.End && Horizon >= order.Horizon);
}
