using RaftLog.Records;
using RaftLog.Replication.Partitions;
using RaftLog.Replication.State;
using RaftLog.Simulator.Compaction;
using RaftLog.Storage.Log;

namespace RaftLog.Simulator.Claims;

/// <summary>
/// Checks that each replica of a compacted group has every committed record at its offset, unless a committed
/// compaction order allows its removal: it is superseded below the order's end, or is a tombstone below the order's
/// horizon. No replica may keep a deleted record without its tombstone. Transactional records use separate keys and
/// invariants.
/// </summary>
internal sealed class CompactionKeepsTheLatest(World world)
{
    private readonly Dictionary<(Offset BaseOffset, int Term), List<KeyedRecord>> _batches = [];
    private readonly List<KeyedRecord> _records = [];
    private Offset _end;
    private Offset _horizon;
    private Offset _unseenEnd;
    private bool _hasLost;
    private bool _wasLedByDamaged;

    /// <summary>Records an entry when it is first committed.</summary>
    internal void Committed(in LogEntry entry)
    {
        if (entry.Kind == EntryKind.Command && CompactionOrder.IsCompactionOrder(entry.PayloadSpan))
        {
            var order = CompactionOrder.Read(entry.PayloadSpan);
            (_end, _horizon) = (Offset.Max(_end, order.End), Offset.Max(_horizon, order.Horizon));
        }

        if (entry.Kind != EntryKind.Data)
            return;
        var records = _batches[(entry.BaseOffset, entry.Term.Value)] = KeyedRecord.AllOf(entry.PayloadSpan);
        if (!new RecordBatchHeader(entry.PayloadSpan).IsTransactional)
            _records.AddRange(records);
    }

    /// <summary>
    /// Notes that the checker missed committed entries, which may supersede any record before <paramref name="end"/>.
    /// </summary>
    internal void Missed(Offset end) => _unseenEnd = Offset.Max(_unseenEnd, end);

    /// <summary>
    /// Disables the check after data loss, because the lost records may have superseded compacted records.
    /// </summary>
    internal void GiveUp() => _hasLost = true;

    /// <summary>
    /// Notes a leader with a corrupt log. The replicas that it refills will lack the same tombstones and compaction
    /// orders (docs/operating/corruption.md).
    /// </summary>
    internal void LedByDamaged() => _wasLedByDamaged = true;

    /// <summary>True if the batch's records are an unchanged subset of the batch committed at that offset.</summary>
    internal bool IsRestOfCommitted(ReadOnlySpan<byte> batch)
    {
        var header = new RecordBatchHeader(batch);
        if (header.RecordsCount == 0)
            return true;
        return _batches.TryGetValue((header.BaseOffset, header.PartitionLeaderEpoch), out var whole)
            ? KeyedRecord.AllOf(batch).TrueForAll(whole.Contains)
            : header.BaseOffset < _unseenEnd;
    }

    /// <summary>Reads and checks a replica's committed records.</summary>
    /// <param name="node">The replica's node.</param>
    /// <param name="partition">The replica.</param>
    /// <param name="trimmedEnd">
    /// Records before this offset need not be removed, because no client can read them.
    /// </param>
    internal void Check(Node node, Partition partition, Offset trimmedEnd)
    {
        if (_hasLost || Read(node, partition, out var end) is not { } held)
            return;
        var (start, cleanEnd) = (
            Offset.Max(partition.Replica.Store.FirstOffset, _unseenEnd),
            partition.CompactionProgress.Complete.End
        );
        var isSound = !_wasLedByDamaged && !node.IsBeyondRepair(partition.Id.Partition);
        var cleanKeys = new HashSet<uint>();
        var later = new Dictionary<uint, (KeyedRecord Next, KeyedRecord Last)>();
        for (var i = _records.Count - 1; i >= 0 && _records[i].Offset >= start; i--)
        {
            var record = _records[i];
            var isSuperseded = later.TryGetValue(record.Key, out var by);
            later[record.Key] = (record, isSuperseded ? by.Last : record);
            if (record.Offset >= end)
                continue;
            if (!held.Contains(record.Offset))
            {
                if (isSuperseded && by.Next.Offset < _end)
                    continue;
                if (record.Value is not null || record.Offset >= _horizon)
                    throw Broken(
                        nameof(CompactionKeepsTheLatest),
                        $"lacks the record at {record.Offset}; orders end at {_end}, their horizon is {_horizon}"
                    );
                world.Statistics.Sometimes("tombstone gone");
            }
            else if (isSound && record.Offset >= trimmedEnd)
            {
                if (isSuperseded && by.Last.Offset < end && !held.Contains(by.Last.Offset))
                    throw Broken(
                        "NothingDeletedComesBack",
                        $"has the record at {record.Offset} without its tombstone at {by.Last.Offset}"
                    );
                if (record.Offset < cleanEnd && !cleanKeys.Add(record.Key))
                    throw Broken(
                        "CompactedKeysOccurOnce",
                        $"is compacted up to {cleanEnd}, and has the key of {record.Offset} once more before that"
                    );
            }
        }

        ViolationException Broken(string claim, string what) => new(claim, $"node {node.Id} {partition.Id} {what}");
    }

    /// <summary>
    /// Returns the offsets of the committed records, or null if an injected fault has made the log unreadable.
    /// </summary>
    private HashSet<Offset>? Read(Node node, Partition partition, out Offset end)
    {
        var (log, committed, held) = (
            partition.Replica.Store,
            partition.Replica.Log.CommitIndex,
            new HashSet<Offset>()
        );
        var read = end = log.FirstOffset;
        try
        {
            log.Replay(log.FirstIndex, (in entry, payload) =>
            {
                if (entry.LastIndex > committed)
                    return;
                read = entry.EndOffset;
                if (entry.Kind != EntryKind.Data)
                    return;
                if (!IsRestOfCommitted(payload))
                    throw new ViolationException(
                        nameof(CompactionKeepsTheLatest),
                        $"node {node.Id} {partition.Id} has other records at {entry.BaseOffset} than were committed"
                    );
                foreach (var record in KeyedRecord.AllOf(payload))
                    held.Add(record.Offset);
            });
        }
        catch (Exception e)
            when (e is LogCorruptException or StorageFailedException
                && node.IsCorruptionExpected[partition.Id.Partition]
            )
        {
            return null;
        }

        end = read;
        return held;
    }
}
