using RaftLog.Client.Consuming;

namespace RaftLog.Client.Hosting.ExactlyOnce;

/// <summary>
/// Buffers handler output until a transaction commits it. A record's output is due once all earlier records of its
/// partition are processed, because committing an offset covers those records too. Thread-safe.
/// </summary>
internal sealed class OutputBuffer
{
    private const long BytesMax = 4 * TransactionSizer.BytesMax;

    private readonly Lock _gate = new();
    private readonly Dictionary<OwnedPartition, SortedDictionary<long, HandledRecord>> _partitions = [];
    private long _bytes;
    private long _turn;

    internal bool IsFull => Volatile.Read(ref _bytes) >= BytesMax;

    internal bool IsDue(OwnedPartition partition)
    {
        lock (_gate)
        {
            return !partition.IsUnassigned
                && (partition.FetchState.ProcessedOffset != partition.Committed || FindReplay(partition) is not null);
        }
    }

    /// <summary>
    /// Stores a record's output, replacing any earlier output. Call before marking the record as processed.
    /// </summary>
    internal void Put(HandledRecord record)
    {
        lock (_gate)
        {
            Remove(record);
            if (record.Output.Count == 0)
                return;
            if (!_partitions.TryGetValue(record.Partition, out var records))
                _partitions[record.Partition] = records = [];
            records.Add(record.Source.Offset, record);
            _bytes += record.Bytes;
        }
    }

    /// <summary>
    /// Returns the output that is due, or null if there is none. The output stays buffered until
    /// <see cref="MarkCommitted"/>. Drops the output of partitions that are no longer assigned, because their new owner
    /// reprocesses the records.
    /// </summary>
    internal CommitBatch? Next(IEnumerable<OwnedPartition> owned, long bytesMax)
    {
        OwnedPartition[] due = [.. owned.Where(IsDue)];
        lock (_gate)
        {
            foreach (var (partition, records) in _partitions)
            {
                if (partition.IsUnassigned && _partitions.Remove(partition))
                    _bytes -= records.Values.Sum(static r => r.Bytes);
            }

            if (due.Length == 0)
                return null;
            var batch = new CommitBatch([], []);

            // Each partition adds at least one record, so those that no longer fit come first next time.
            for (var bytes = 0L; batch.Offsets.Count < due.Length && bytes < bytesMax; )
            {
                var (partition, taken) = (due[(int)(_turn++ % due.Length)], batch.Records.Count);
                batch.Offsets.Add((partition, Take(partition, bytesMax / due.Length, batch.Records)));
                bytes += batch.Records.Skip(taken).Sum(static r => r.Bytes);
            }

            return batch;
        }
    }

    /// <summary>
    /// Removes the output of a committed transaction from the buffer, and stores the committed offsets.
    /// </summary>
    internal void MarkCommitted(CommitBatch batch)
    {
        lock (_gate)
        {
            foreach (var record in batch.Records)
                Remove(record);
            foreach (var (partition, offset) in batch.Offsets)
                partition.Committed = offset;
        }
    }

    /// <returns>The offset to commit with the records taken.</returns>
    private long Take(OwnedPartition partition, long bytesLeft, List<HandledRecord> taken)
    {
        var processed = partition.FetchState.ProcessedOffset;
        if (!_partitions.TryGetValue(partition, out var records))
            return processed;

        // Commit the seek first. Each transaction must change the offset, which is how an unknown outcome is resolved.
        if (FindReplay(partition) is { } replayed)
            return Math.Min(replayed, processed);
        foreach (var (offset, record) in records)
        {
            if (offset >= processed)
                break;
            if (bytesLeft < 0)
                return offset;
            taken.Add(record);
            bytesLeft -= record.Bytes;
        }

        return processed;
    }

    /// <summary>Returns the first buffered offset if a seek has put it below the committed offset.</summary>
    private long? FindReplay(OwnedPartition partition) =>
        _partitions.GetValueOrDefault(partition) is { Count: > 0 } records
        && records.Keys.First() is var first
        && first < partition.Committed
            ? first
            : null;

    private void Remove(HandledRecord record)
    {
        if (
            _partitions.TryGetValue(record.Partition, out var records)
            && records.Remove(record.Source.Offset, out var known)
        )
            _bytes -= known.Bytes;
    }
}
