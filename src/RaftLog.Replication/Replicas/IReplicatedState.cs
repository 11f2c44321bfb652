using System.Buffers;
using RaftLog.Primitives;

namespace RaftLog.Replication.Replicas;

/// <summary>
/// The state machine that a Raft group replicates. It must be deterministic, so that every replica reaches the same
/// state: no wall clock, no randomness, no iteration over unordered collections.
/// </summary>
/// <remarks>
/// All calls come from the group's pump, one at a time. <see cref="Replay"/> runs when an entry is <em>appended</em>,
/// not when it commits, because the next command must see its effect. Do not expose that state externally before
/// <see cref="Committed"/>.
/// </remarks>
public interface IReplicatedState
{
    /// <summary>Applies one entry, in log order. The payload is valid only during the call.</summary>
    /// <param name="entry">The entry's position and kind. Do not retain its payload handle.</param>
    /// <param name="payload">The complete payload.</param>
    void Replay(in LogEntry entry, ReadOnlySpan<byte> payload);

    /// <summary>
    /// True if the entry about to be appended trims all earlier records. It then starts a new segment, so that all
    /// older segments can be deleted.
    /// </summary>
    /// <param name="kind">The entry's kind.</param>
    /// <param name="payload">The entry's payload.</param>
    /// <param name="endOffset">The log end offset before the append.</param>
    bool TrimsWholeLog(EntryKind kind, ReadOnlySpan<byte> payload, Offset endOffset);

    /// <summary>
    /// True if replay may skip corrupt entries. Otherwise any missing entry makes the whole log unusable.
    /// </summary>
    bool MayLackEntries { get; }

    /// <summary>Called when replay skips corrupt entries that held records, with the first skipped offset.</summary>
    void OnRecordsSkipped(Offset from);

    /// <summary>True if the state still shows an effect of <see cref="OnRecordsSkipped"/> for this offset.</summary>
    bool HasSkippedRecords(Offset from);

    /// <summary>
    /// The offset up to which all members had compacted, according to the replayed entries. Tombstones below it may be
    /// removed.
    /// </summary>
    Offset CleanedByAll { get; }

    /// <summary>
    /// The end offset of the last replayed compaction order. Records below it may have replaced earlier records.
    /// </summary>
    Offset CompactionEnd { get; }

    /// <summary>Reports that all entries up to and including <paramref name="index"/> are committed.</summary>
    void Committed(LogIndex index);

    /// <summary>
    /// The approximate number of bytes that <see cref="WriteSnapshot"/> would write. A snapshot is written only after
    /// that many bytes have been appended. Return 0 if the state is always small, or if snapshots are meant to replace
    /// the log.
    /// </summary>
    long SnapshotBytes { get; }

    /// <summary>Writes the state as of the last replayed entry. Equal states give equal bytes.</summary>
    void WriteSnapshot(IBufferWriter<byte> output);

    /// <summary>
    /// Resets the state to a snapshot, or to the initial state if the snapshot is empty. Replay continues at
    /// <paramref name="lastIndex"/> + 1.
    /// </summary>
    /// <exception cref="InvalidDataException">
    /// The bytes are not a snapshot this version can read; the replica stops.
    /// </exception>
    void Restore(LogIndex lastIndex, ReadOnlySpan<byte> snapshot);
}
