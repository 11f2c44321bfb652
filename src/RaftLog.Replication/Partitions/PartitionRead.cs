using RaftLog.Primitives;
using RaftLog.Records;
using RaftLog.Storage.Log;

namespace RaftLog.Replication.Partitions;

/// <summary>What a read found, with the status it was judged by.</summary>
/// <param name="Status">How it ended.</param>
/// <param name="Partition">The partition's status at that moment.</param>
/// <param name="Batches">Whole batches the caller disposes; null when there are none.</param>
public readonly record struct PartitionRead(ReadStatus Status, PartitionStatus Partition, BatchLease? Batches)
{
    /// <summary>With <see cref="ReadStatus.Damaged"/>: the first offset behind what does not read back.</summary>
    public Offset EndOfDamage { get; init; }

    /// <summary>
    /// For read_committed: the aborted transactions that have a batch or their marker among <see cref="Batches"/>, in the order in which those come.
    /// </summary>
    /// <remarks>
    /// Not all that overlap the offsets: a client drops a producer's records from a first offset on until it meets the marker, and compaction may have
    /// removed that with the rest of the transaction.
    /// </remarks>
    public IReadOnlyList<AbortedTransaction> ListAborted()
    {
        if (Batches is null || Partition.AbortedBetween(Batches.FirstOffset, Batches.EndOffset) is not { Count: > 0 } overlapping) return [];
        var isListed = new bool[overlapping.Count];
        List<AbortedTransaction> listed = [];
        for (var i = 0; i < Batches.Batches.Count; i++)
        {
            var header = new RecordBatchHeader(Batches.Batches[i].Span);
            var index = header.IsTransactional && header.RecordsCount > 0 ? overlapping.IndexOf(header.ProducerId, header.BaseOffset) : -1;
            if (index < 0 || isListed[index]) continue;
            isListed[index] = true;
            listed.Add(overlapping[index]);
        }

        return listed;
    }
}
