using System.Diagnostics.CodeAnalysis;
using RaftLog.Primitives;
using RaftLog.Records;
using RaftLog.Replication;
using RaftLog.Replication.Partitions;

namespace RaftLog.Server.Cluster.Partitions;

/// <summary>This broker's partitions and its data directory, as handlers see them.</summary>
internal sealed class BrokerPartitions(ReplicationHost host, string dataDirectory) : IPartitionLookup, ILogDirectories
{
    public IEnumerable<Partition> All => host.Partitions;

    public string Path => dataDirectory;

    public (long TotalBytes, long UsableBytes) Space => host.Space is { } space ? (space.Total, space.Free) : (-1, -1);

    IEnumerable<Partition> ILogDirectories.Partitions => host.Partitions;

    public bool TryGet(TopicPartition name, [NotNullWhen(true)] out Partition? partition) =>
        host.TryGet(name, out partition);

    public bool TryGet(RaftGroupId id, [NotNullWhen(true)] out Partition? partition) => host.TryGet(id, out partition);

    public void RecordRejectedBatch(RaftGroupId id, in RecordBatchHeader batch) =>
        host.RecordRejection(id, batch.ProducerId, batch.ProducerEpoch, batch.BaseSequence);
}
