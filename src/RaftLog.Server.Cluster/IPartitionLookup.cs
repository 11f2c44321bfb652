using System.Diagnostics.CodeAnalysis;
using RaftLog.Primitives;
using RaftLog.Records;
using RaftLog.Replication.Partitions;

namespace RaftLog.Server.Cluster;

/// <summary>This broker's partitions.</summary>
internal interface IPartitionLookup
{
    /// <summary>
    /// Looks up a partition by name. Returns false if this broker has no replica of it (yet); the metadata image shows
    /// why.
    /// </summary>
    bool TryGet(TopicPartition name, [NotNullWhen(true)] out Partition? partition);

    bool TryGet(RaftGroupId id, [NotNullWhen(true)] out Partition? partition);

    /// <summary>
    /// Records that a batch is being rejected because <see cref="TryGet(RaftGroupId, out Partition?)"/> found no
    /// partition, so that later batches cannot overtake it. Repeat the lookup afterwards: a partition opened
    /// concurrently may have missed the rejection.
    /// </summary>
    /// <param name="batch">The batch's header, as received.</param>
    void RecordRejectedBatch(RaftGroupId id, in RecordBatchHeader batch);

    /// <summary>All local partitions, in no particular order.</summary>
    IEnumerable<Partition> All { get; }
}
