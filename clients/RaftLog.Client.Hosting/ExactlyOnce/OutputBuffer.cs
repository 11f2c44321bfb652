using RaftLog.Client.Consuming;

namespace RaftLog.Client.Hosting.ExactlyOnce;

/// <summary>
/// Buffers handler output until a transaction commits it. A record's output is due once all earlier records of its partition are processed, because
/// committing an offset covers those records too. Thread-safe.
/// </summary>
internal sealed class OutputBuffer
{
    private const long RoundBytesMax = 4 << 20;
    private const long BytesMax = 4 * RoundBytesMax;

    private readonly Lock _gate = new();
    private readonly Dictionary<OwnedPartition, SortedDictionary<long, HandledRecord>> _partitions = [];
    private long _bytes;
    private long _roundBytes = RoundBytesMax;

    internal bool IsFull => Volatile.Read(ref _bytes) >= BytesMax;

    internal static bool IsDue(OwnedPartition partition) => !partition.IsGone && partition.FetchState.Proven != partition.Committed;

    /// <summary>Stores a record's output, replacing any earlier output. Call before marking the record as processed.</summary>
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

    /// <summary>
    /// Returns the output that is due, or null if there is none. The output stays buffered until <see cref="Settle"/>. Drops the output of partitions
    /// that are no longer assigned, because their new owner reprocesses the records.
    /// </summary>
    internal CommitBatch? Next(IEnumerable<OwnedPartition> owned)
    {
        OwnedPartition[] due = [.. owned.Where(IsDue)];
        lock (_gate)
        {
            foreach (var (partition, records) in _partitions)
            {
                if (partition.IsGone && _partitions.Remove(partition)) _bytes -= records.Values.Sum(static r => r.Bytes);
            }

            if (due.Length == 0) return null;
            var round = new CommitBatch([], []);
            foreach (var partition in due) round.Offsets.Add((partition, Take(partition, _roundBytes / due.Length, round.Records)));
            return round;
        }
    }

    /// <summary>
    /// Halves the round size after a failure. The round may have been too large for the transaction timeout, for example under a quota.
    /// </summary>
    internal void Shrink()
    {
        lock (_gate) _roundBytes = Math.Max(_roundBytes / 2, 1);
    }

    /// <summary>Removes a committed round's output and records its offsets.</summary>
    internal void Settle(CommitBatch round)
    {
        lock (_gate)
        {
            _roundBytes = Math.Min(_roundBytes * 2, RoundBytesMax);
            foreach (var record in round.Records) Remove(record);
            foreach (var (partition, offset) in round.Offsets) partition.Committed = offset;
        }
    }

    /// <returns>The offset to commit with the records taken.</returns>
    private long Take(OwnedPartition partition, long room, List<HandledRecord> taken)
    {
        var proven = partition.FetchState.Proven;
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
