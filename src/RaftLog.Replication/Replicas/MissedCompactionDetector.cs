using System.Buffers.Binary;
using RaftLog.Primitives;
using RaftLog.Raft;
using RaftLog.Storage.Log;
using RaftLog.Storage.Node;

namespace RaftLog.Replication.Replicas;

/// <summary>
/// Detects a replica that missed compaction. Tombstones are kept until all members have applied them
/// (<see cref="ReplicaCompactionTracker"/>). That rule does not protect a replica that was restored from backup or
/// temporarily removed. Such a replica may hold records whose tombstones it will never receive, so it is treated as
/// corrupt and refilled. Used only on the pump.
/// </summary>
/// <remarks>
/// Each AppendEntries carries the offset up to which all members had compacted. A replica that lacks entries below that
/// offset was not one of those members. Such a replica is still consistent if it started empty and copied only from
/// logs that were compacted that far.
/// </remarks>
internal sealed class MissedCompactionDetector
{
    private readonly ReplicaPump _pump;
    private readonly Action<LogCorruption> _onMissed;
    private readonly PartitionLog _log;
    private readonly IIoScheduler _io;
    private OriginState _state;
    private bool _isSaving;

    /// <summary>Loads the detector's state from disk. Blocks.</summary>
    /// <exception cref="StorageFailedException">
    /// A disk read failed. The log is closed so that it can be reopened.
    /// </exception>
    internal MissedCompactionDetector(
        PartitionLog log,
        ReplicaPump pump,
        IIoScheduler io,
        Action<LogCorruption> onMissed
    )
    {
        (_log, _pump, _io, _onMissed) = (log, pump, io, onMissed);
        try
        {
            _state = OriginState.Read(_log.Rewriter.ReadOrigin());
        }
        catch (StorageFailedException)
        {
            _log.Close();
            throw;
        }
    }

    /// <summary>True when the log may hold records that are deleted everywhere else.</summary>
    internal bool HasMissedCompaction => _state.MissedAt >= _log.FirstIndex;

    /// <summary>The offset below which the log may hold such records; 0 if it holds none.</summary>
    internal Offset StaleEnd => HasMissedCompaction ? _state.CleanedEnd : Offset.Zero;

    /// <summary>
    /// Returns false if the message must be dropped, because the compaction offset that it carries has to be persisted
    /// before its entries are appended. The leader resends the message.
    /// </summary>
    internal bool Admits(RaftNode node, in RaftMessage message, ReadOnlySpan<LogEntry> entries)
    {
        if (entries.IsEmpty)
            return true;
        if (_isSaving)
            return false;
        var cleanedEnd = message.CleanedEnd;
        if (cleanedEnd == _state.CleanedEnd || !LacksAnyBefore(Offset.Max(cleanedEnd, _state.CleanedEnd), entries))
            return true;

        if (_log.Group.IsForWitness || message.Term < node.Term || message.ToReplica != node.ReplicaUuid)
            return true;
        var hasRecords = _log.EndOffset > _log.FirstOffset || node.LastIndex > _log.LastIndex;
        Save(
            new OriginState(cleanedEnd, hasRecords && cleanedEnd > _state.CleanedEnd ? node.LastIndex : _state.MissedAt)
        );
        return false;
    }

    /// <summary>Reports missed compaction as corruption. Called at startup and on detection.</summary>
    internal void Report()
    {
        if (!HasMissedCompaction)
            return;
        _onMissed(
            new LogCorruption(
                CorruptionKind.MissedCompaction,
                _log.Directory,
                0,
                _state.MissedAt,
                "this replica missed a compaction on the other replicas and may contain deleted records"
            )
        );
    }

    /// <summary>Clears the state after a log reset.</summary>
    internal void Reset() => _state = default;

    private bool LacksAnyBefore(Offset end, ReadOnlySpan<LogEntry> entries)
    {
        foreach (ref readonly var entry in entries)
        {
            if (entry.BaseOffset >= end)
                break;
            if (
                entry.LastIndex > _log.LastIndex
                || (entry.LastIndex >= _log.FirstIndex && _log.TermAt(entry.LastIndex) != entry.Term)
            )
                return LacksFrom(entry) < end;
        }

        return false;
    }

    /// <summary>
    /// Returns the first missing offset of an entry that the log lacks. The log may already hold the start of a gap
    /// entry.
    /// </summary>
    private Offset LacksFrom(in LogEntry entry)
    {
        var first = LogIndex.Max(entry.Index, _log.FirstIndex - 1);
        return first <= _log.LastIndex && _log.TermAt(first) == entry.Term
            ? _log.Epochs.EndOf(entry.Term, _log.EndOffset).EndOffset
            : entry.BaseOffset;
    }

    private void Save(OriginState state)
    {
        var generation = _log.Generation;
        _isSaving = _io.TryRun(
            new DelegateIoJob(() =>
            {
                var isSaved = _log.Rewriter.TrySaveOrigin(state.ToBytes(), generation);
                _pump.Post(() =>
                {
                    _isSaving = false;
                    if (!isSaved || generation != _log.Generation)
                        return;
                    _state = state;
                    Report();
                });
            })
        );
    }

    /// <summary>
    /// Records how far the logs that this replica copied from were compacted. Stored as <c>u8 version (1), i64 cleaned
    /// end, i64 missed at</c>, little-endian.
    /// </summary>
    /// <param name="CleanedEnd">The offset up to which the source logs were compacted.</param>
    /// <param name="MissedAt">The last index that came from a less compacted source; 0 if none.</param>
    private readonly record struct OriginState(Offset CleanedEnd, LogIndex MissedAt)
    {
        private const byte Version = 1;
        private const int Length = 17;

        internal static OriginState Read(ReadOnlySpan<byte> bytes) =>
            bytes.Length == Length && bytes[0] == Version
                ? new OriginState(
                    new Offset(BinaryPrimitives.ReadInt64LittleEndian(bytes[1..])),
                    new LogIndex(BinaryPrimitives.ReadInt64LittleEndian(bytes[9..]))
                )
                : default;

        internal byte[] ToBytes()
        {
            var bytes = new byte[Length];
            bytes[0] = Version;
            BinaryPrimitives.WriteInt64LittleEndian(bytes.AsSpan(1), CleanedEnd.Value);
            BinaryPrimitives.WriteInt64LittleEndian(bytes.AsSpan(9), MissedAt.Value);
            return bytes;
        }
    }
}
