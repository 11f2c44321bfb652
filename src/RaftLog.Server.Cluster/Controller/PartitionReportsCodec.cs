using System.Buffers;
using System.Collections.Immutable;
using RaftLog.Coordination.Metadata;
using RaftLog.Primitives;
using RaftLog.Protocol;

namespace RaftLog.Server.Cluster.Controller;

/// <summary>
/// Encodes leaders' partition reports. Wire format: count, then per report: topic id (16 bytes) · partition int32 ·
/// term int32 · configuration index int64 · number int64 · ISR, a count and int32 each · voters and learners, a count
/// and (node int32, uuid 16) each. Big-endian, counts in Kafka's compact form.
/// </summary>
internal static class PartitionReportsCodec
{
    internal static ReadOnlyMemory<byte> Encode(IReadOnlyCollection<PartitionReportRow> rows)
    {
        var output = new ArrayBufferWriter<byte>(64 + (rows.Count * 128));
        var writer = new KafkaWriter(output);
        writer.WriteCount(rows.Count, flexible: true);
        foreach (var row in rows)
        {
            writer.WriteUuid(row.Group.TopicId);
            writer.WriteInt32(row.Group.Partition);
            writer.WriteInt32(row.LeaderEpoch.Value);
            writer.WriteInt64(row.ConfigurationIndex.Value);
            writer.WriteInt64(row.Number);
            writer.WriteCount(row.InSync.Length, flexible: true);
            foreach (var node in row.InSync)
                writer.WriteInt32(node.Value);
            WriteReplicas(ref writer, row.Voters);
            WriteReplicas(ref writer, row.Learners);
        }

        writer.Complete();
        return output.WrittenMemory;
    }

    /// <exception cref="MalformedMessageException">The input is malformed.</exception>
    internal static ImmutableArray<PartitionReportRow> Decode(ReadOnlyMemory<byte> bytes)
    {
        const int RowBytesMin = 16 + 4 + 4 + 8 + 8 + 3;
        var reader = new KafkaReader(bytes);
        var rows = ImmutableArray.CreateBuilder<PartitionReportRow>();
        for (var left = MessageCount.Read(ref reader, RowBytesMin); left > 0; left--)
        {
            var group = new RaftGroupId(reader.ReadUuid(), reader.ReadInt32());
            var term = new Term(reader.ReadInt32());
            var configurationIndex = new LogIndex(reader.ReadInt64());
            var number = reader.ReadInt64();
            var inSync = ImmutableArray.CreateBuilder<NodeId>();
            for (var nodes = MessageCount.Read(ref reader, itemBytesMin: 4); nodes > 0; nodes--)
                inSync.Add(new NodeId(reader.ReadInt32()));
            rows.Add(
                new PartitionReportRow(
                    group,
                    term,
                    inSync.ToImmutable(),
                    ReadReplicas(ref reader),
                    ReadReplicas(ref reader),
                    configurationIndex,
                    number
                )
            );
        }

        return rows.ToImmutable();
    }

    private static void WriteReplicas(ref KafkaWriter writer, ImmutableArray<ReplicaIdentity> replicas)
    {
        writer.WriteCount(replicas.Length, flexible: true);
        foreach (var replica in replicas)
        {
            writer.WriteInt32(replica.Node.Value);
            writer.WriteUuid(replica.NodeUuid);
        }
    }

    private static ImmutableArray<ReplicaIdentity> ReadReplicas(ref KafkaReader reader)
    {
        var replicas = ImmutableArray.CreateBuilder<ReplicaIdentity>();
        for (var left = MessageCount.Read(ref reader, itemBytesMin: 20); left > 0; left--)
            replicas.Add(new ReplicaIdentity(new NodeId(reader.ReadInt32()), reader.ReadUuid()));
        return replicas.ToImmutable();
    }
}
