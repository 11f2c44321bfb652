using System.Diagnostics.CodeAnalysis;
using RaftLog.Primitives;
using RaftLog.Records;
using RaftLog.Replication.Partitions;
using RaftLog.Server.Cluster;

namespace RaftLog.Server.Tests;

/// <summary>A broker's partitions, one of which a test can hide.</summary>
internal sealed class FaultyPartitions(IPartitionLookup inner) : IPartitionLookup
{
    /// <summary>A partition that lookups by id do not find, as if it were not open yet.</summary>
    internal Partition? Hidden { get; set; }

    public IEnumerable<Partition> All => inner.All;

    public bool TryGet(TopicPartition name, [NotNullWhen(true)] out Partition? partition) =>
        inner.TryGet(name, out partition);

    public bool TryGet(RaftGroupId id, [NotNullWhen(true)] out Partition? partition)
    {
        partition = null;
        return id != Hidden?.Id && inner.TryGet(id, out partition);
    }

    public void RecordRejectedBatch(RaftGroupId id, in RecordBatchHeader batch) => inner.RecordRejectedBatch(id, batch);
}
