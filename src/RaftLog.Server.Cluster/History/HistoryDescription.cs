using System.Buffers;
using RaftLog.Coordination.Metadata;
using RaftLog.Coordination.Metadata.Records;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Server.Cluster.Network;

namespace RaftLog.Server.Cluster.History;

/// <summary>The response to <see cref="PeerCallKind.DescribeHistory"/>.</summary>
/// <param name="ClusterId">The broker's cluster id.</param>
/// <param name="HasJoined">True once the broker has registered with a controller and caught up, in this run.</param>
/// <param name="History">The broker's committed history.</param>
/// <param name="LogLineage">The lineage in the broker's metadata log, including uncommitted entries.</param>
internal sealed record HistoryDescription(string ClusterId, bool HasJoined, ClusterHistory History, Lineage LogLineage)
{
    /// <summary>Encodes the description as in docs/internals/replication-protocol.md.</summary>
    internal ReadOnlyMemory<byte> Encode()
    {
        var output = new ArrayBufferWriter<byte>();
        var writer = new KafkaWriter(output);
        writer.WriteString(ClusterId, flexible: true);
        writer.WriteBoolean(HasJoined);
        writer.WriteUuid(History.Origin);
        writer.WriteInt32(History.MetadataTerm.Value);
        writer.Complete();
        MetadataRecordCodec.Write(
            output,
            [new ExtendLineageRecord(History.Lineage), new ExtendLineageRecord(LogLineage)]
        );
        return output.WrittenMemory;
    }

    /// <exception cref="MalformedMessageException">The input is malformed.</exception>
    /// <exception cref="MetadataFormatException">The lineages are malformed.</exception>
    internal static HistoryDescription Decode(ReadOnlyMemory<byte> bytes)
    {
        var reader = new KafkaReader(bytes);
        var (clusterId, hasJoined) = (reader.ReadString(flexible: true), reader.ReadBoolean());
        var (origin, term) = (reader.ReadUuid(), new Term(reader.ReadInt32()));
        return
            MetadataRecordCodec.Read(bytes[reader.Position..])
                is [ExtendLineageRecord committed, ExtendLineageRecord log]
            ? new(clusterId, hasJoined, new ClusterHistory(origin, term, committed.Added), log.Added)
            : throw new MalformedMessageException("A history description must have two lineages.");
    }
}
