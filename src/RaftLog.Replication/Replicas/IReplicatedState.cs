using System.Buffers;
using RaftLog.Primitives;

namespace RaftLog.Replication.Replicas;

/// <summary>
/// The state machine a Raft group replicates. Every replica replays the same entries in the same order and must arrive at the same
/// state: no wall clock, no chance, no iteration over unordered collections.
/// </summary>
/// <remarks>
/// All calls come from the group's pump, one at a time. <see cref="Replay"/> runs when an entry is <em>appended</em>, not when it commits:
/// the next decision must see it. Whoever shows state to the outside waits for <see cref="Committed"/>.
/// </remarks>
public interface IReplicatedState
{
    /// <summary>Takes in one entry, in log order. The payload is valid during the call only.</summary>
    /// <param name="entry">Coordinates and kind; its payload handle is not to be kept.</param>
    /// <param name="payload">The payload's bytes, all of them.</param>
    void Replay(in LogEntry entry, ReadOnlySpan<byte> payload);

    /// <summary>True when an entry that is about to be appended leaves nothing to read before it: it begins a segment, so that the others can go.</summary>
    /// <param name="kind">Its kind.</param>
    /// <param name="payload">Its payload.</param>
    /// <param name="endOffset">Where the log ends before it.</param>
    bool ForgetsAll(EntryKind kind, ReadOnlySpan<byte> payload, Offset endOffset) => false;

    /// <summary>
    /// True when the state is of use though entries are left out that no longer read back. Otherwise a log is refused as a whole that lacks some.
    /// </summary>
    bool MayLackEntries => false;

    /// <summary>Called in the place of such entries when they held records, with the first offset of those.</summary>
    void RecordsAreLeftOut(Offset from)
    {
    }

    /// <summary>True if the state still shows an effect of <see cref="RecordsAreLeftOut"/> for this offset.</summary>
    bool HasLeftOutRecords(Offset from) => false;

    /// <summary>How far all members had compacted their logs, by the entries replayed: tombstones before this offset may go.</summary>
    Offset CleanedByAll => Offset.Zero;

    /// <summary>How far compaction was ordered, by the entries replayed: a record before this offset may have taken the place of others.</summary>
    Offset CompactionEnd => Offset.Zero;

    /// <summary>Everything up to <paramref name="index"/> (inclusive) is committed and will never be taken back.</summary>
    void Committed(LogIndex index);

    /// <summary>
    /// How many bytes <see cref="WriteSnapshot"/> would write, about. A state that may get large says so, and is written only when as much was
    /// appended; 0 is for one that is always small, or whose log is there to be replaced by it.
    /// </summary>
    long SnapshotBytes => 0;

    /// <summary>Writes the state as of the last replayed entry. Equal states give equal bytes.</summary>
    void WriteSnapshot(IBufferWriter<byte> output);

    /// <summary>
    /// Forgets everything and starts from a snapshot, or from nothing when it is empty. Entries from <paramref name="lastIndex"/> + 1 on
    /// are replayed next.
    /// </summary>
    /// <exception cref="InvalidDataException">The bytes are not a snapshot this version can read; the replica stops.</exception>
    void Restore(LogIndex lastIndex, ReadOnlySpan<byte> snapshot);
}
