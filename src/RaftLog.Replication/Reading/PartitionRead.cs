using RaftLog.Primitives;
using RaftLog.Records;
using RaftLog.Replication.Transactions;
using RaftLog.Storage.Log;

namespace RaftLog.Replication.Reading;

/// <summary>The result of a read, with the partition status that the read used.</summary>
/// <param name="Status">The outcome of the read.</param>
/// <param name="Partition">The partition's status at that moment.</param>
/// <param name="Batches">Whole batches the caller disposes; null when there are none.</param>
public readonly record struct PartitionRead(ReadStatus Status, PartitionStatus Partition, BatchLease? Batches)
{
    /// <summary>For <see cref="ReadStatus.Corrupt"/>: the first offset after the corrupt range.</summary>
    public Offset CorruptRangeEnd { get; init; }

    /// <summary>
    /// For read_committed: lists the aborted transactions that have a batch or marker in <see cref="Batches"/>, in
    /// order of appearance.
    /// </summary>
    /// <remarks>
    /// Other overlapping transactions are omitted. A client drops a producer's records from the listed first offset
    /// until it sees the marker. Listing another transaction would be unsafe, because compaction may have removed its
    /// marker with the rest of the transaction.
    /// </remarks>
    public IReadOnlyList<AbortedTransaction> ListAborted()
    {
        if (
            Batches is null
            || Partition.AbortedBetween(Batches.FirstOffset, Batches.EndOffset) is not { Count: > 0 } overlapping
        )
            return [];
        var isListed = new bool[overlapping.Count];
        List<AbortedTransaction> listed = [];
        for (var i = 0; i < Batches.Batches.Count; i++)
        {
            var header = new RecordBatchHeader(Batches.Batches[i].Span);
            var index =
                header.IsTransactional && header.RecordsCount > 0
                    ? overlapping.IndexOf(header.ProducerId, header.BaseOffset)
                    : -1;
            if (index < 0 || isListed[index])
                continue;
            isListed[index] = true;
            listed.Add(overlapping[index]);
        }

        return listed;
    }
}
