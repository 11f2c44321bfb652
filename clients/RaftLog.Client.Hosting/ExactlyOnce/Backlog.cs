using RaftLog.Client.Consuming;

namespace RaftLog.Client.Hosting.ExactlyOnce;

/// <summary>
/// Output that waits for its transaction. A record's is due when all records before it in its partition are done, because an offset speaks for those, too.
/// Thread-safe.
/// </summary>
internal sealed class Backlog
{
    private const long RoundBytesMax = 4 << 20;
    private const long BytesMax = 4 * RoundBytesMax;

    private readonly Lock _gate = new();
    private readonly Dictionary<OwnedPartition, SortedDictionary<long, HandledRecord>> _partitions = [];
    private long _bytes;
    private long _roundBytes = RoundBytesMax;

    internal bool IsFull => Volatile.Read(ref _bytes) >= BytesMax;

    internal static bool IsDue(OwnedPartition partition) => !partition.IsGone && partition.Passage.Proven != partition.Committed;

    /// <summary>Keeps a record's output in the place of any earlier one. To be called before the record counts as done.</summary>
    internal void Put(HandledRecord record)
    {
        lock (_gate)
        {
            Remove(record);
            if (record.Output.Count == 0) return;
            if (!_partitions.TryGetValue(record.Partition, out var records)) _partitions[record.Partition] = records = [];
            records.Add(record.Source.Offset, record);
            _bytes += record.Bytes;
        }
    }

    /// <summary>What is due, and stays so until <see cref="Settle"/>; null when nothing is. Drops the output of partitions that are gone: others make it anew.</summary>
    internal Round? Next(IEnumerable<OwnedPartition> owned)
    {
        OwnedPartition[] due = [.. owned.Where(IsDue)];
        lock (_gate)
        {
            foreach (var (partition, records) in _partitions)
            {
                if (partition.IsGone && _partitions.Remove(partition)) _bytes -= records.Values.Sum(static r => r.Bytes);
            }

            if (due.Length == 0) return null;
            var round = new Round([], []);
            foreach (var partition in due) round.Offsets.Add((partition, Take(partition, _roundBytes / due.Length, round.Records)));
            return round;
        }
    }

    /// <summary>A round has failed. It may have been too large for a transaction's time, as under a quota, so the next ones are smaller.</summary>
    internal void Shrink()
    {
        lock (_gate) _roundBytes = Math.Max(_roundBytes / 2, 1);
    }

    /// <summary>A round is committed.</summary>
    internal void Settle(Round round)
    {
        lock (_gate)
        {
            _roundBytes = Math.Min(_roundBytes * 2, RoundBytesMax);
            foreach (var record in round.Records) Remove(record);
            foreach (var (partition, offset) in round.Offsets) partition.Committed = offset;
        }
    }

    /// <returns>The offset that goes with what was taken.</returns>
    private long Take(OwnedPartition partition, long room, List<HandledRecord> taken)
    {
        var proven = partition.Passage.Proven;
        if (!_partitions.TryGetValue(partition, out var records)) return proven;
        foreach (var (offset, record) in records)
        {
            if (offset >= proven) break;
            if (room < 0) return offset;
            taken.Add(record);
            room -= record.Bytes;
        }

        return proven;
    }

    private void Remove(HandledRecord record)
    {
        if (_partitions.TryGetValue(record.Partition, out var records) && records.Remove(record.Source.Offset, out var known)) _bytes -= known.Bytes;
    }
}
