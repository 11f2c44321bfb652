using RaftLog.Primitives;
using RaftLog.Records;
using RaftLog.Replication.Partitions;
using RaftLog.Replication.Reading;
using RaftLog.Replication.Transactions;

namespace RaftLog.Server.Cluster.Lag;

/// <summary>The first record at or after an offset that a read_committed consumer would receive.</summary>
/// <param name="Offset">
/// The record's offset, or null if only markers, aborted records or an open transaction remain.
/// </param>
/// <param name="Age">The age of the record's batch, from its maximum timestamp.</param>
/// <param name="IsUnreadable">True if the record cannot be read from disk.</param>
internal sealed record NextRecord(long? Offset, TimeSpan? Age = null, bool IsUnreadable = false);

/// <summary>
/// Finds a <see cref="NextRecord"/> by scanning batch headers. Lag alone is misleading: it counts transaction markers
/// and aborted records, which consumers never receive and often never commit.
/// </summary>
internal static class NextRecordSearch
{
    private const int ReadBytes = 64 << 10;
    private const int ReadsMax = 16;

    /// <summary>
    /// Returns null if the record cannot be determined, as when it is only in the object store. Blocks.
    /// </summary>
    internal static NextRecord? Find(Partition partition, Offset from, long nowMs, bool onlyStable = true)
    {
        var next = from;
        for (var reads = 0; reads < ReadsMax; reads++)
        {
            // The first batch nearly always has the record.
            var read = partition.ReadFromDisk(next, reads == 0 ? 1 : ReadBytes, atLeastOne: true, onlyStable);
            using var lease = read.Batches;
            if (read.Status is ReadStatus.Corrupt or ReadStatus.StorageError)
                return new NextRecord(next.Value, IsUnreadable: true);
            if (read.Status != ReadStatus.Ok)
                return null;
            if (lease is not { Batches.Count: > 0 })
                return new NextRecord(Offset: null);
            var aborted = onlyStable
                ? read.Partition.AbortedBetween(lease.FirstOffset, lease.EndOffset)
                : AbortedTransactions.None;
            foreach (var batch in lease.Batches)
            {
                var header = new RecordBatchHeader(batch.Span);
                if (
                    header.IsControl
                    || header.RecordsCount == 0
                    || (header.IsTransactional && aborted.Contains(header.ProducerId, header.BaseOffset))
                )
                    continue;
                var isDated = header.MaxTimestamp > 0 && header.MaxTimestamp <= nowMs;
                return new NextRecord(
                    Offset.Max(next, header.BaseOffset).Value,
                    isDated ? TimeSpan.FromMilliseconds(nowMs - header.MaxTimestamp) : null
                );
            }

            next = lease.EndOffset;
        }

        return null;
    }
}
