using RaftLog.Primitives;

namespace RaftLog.Replication.Writing;

/// <summary>
/// Tracks batches that were rejected because their partition was not open yet. A later pipelined batch may find the
/// partition open and leading, with no state for the producer. Accepting that batch would reorder the producer's
/// records.
/// </summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class UnopenedPartitionRejections(TimeProvider time)
{
    /// <summary>
    /// The table is cleared at this size, because clients may send batches for any partition in the cluster.
    /// </summary>
    internal const int PartitionsMax = 1024;

    private readonly Lock _gate = new();
    private readonly Dictionary<RaftGroupId, RejectedBatches> _byPartition = [];

    /// <summary>Records that a batch is about to be rejected because its partition is not open.</summary>
    internal void Add(RaftGroupId partition, long producerId, short epoch, int baseSequence)
    {
        if (producerId < 0)
            return;
        lock (_gate)
        {
            if (!_byPartition.TryGetValue(partition, out var rejected))
            {
                if (_byPartition.Count == PartitionsMax)
                    _byPartition.Clear();
                _byPartition.Add(partition, rejected = new RejectedBatches(time));
            }

            rejected.Add(producerId, epoch, baseSequence, ProduceStatus.NotLeader);
        }
    }

    /// <summary>
    /// Removes and returns the rejections of a partition that is now open. The caller takes exclusive ownership.
    /// </summary>
    internal RejectedBatches Take(RaftGroupId partition)
    {
        lock (_gate)
            return _byPartition.Remove(partition, out var rejected) ? rejected : new RejectedBatches(time);
    }
}
