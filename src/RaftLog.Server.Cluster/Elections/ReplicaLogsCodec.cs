using System.Buffers;
using System.Collections.Immutable;
using RaftLog.Coordination.Metadata;
using RaftLog.Primitives;
using RaftLog.Protocol;

namespace RaftLog.Server.Cluster.Elections;

/// <summary>
/// Encodes and decodes the DescribeReplicas RPC. Big-endian:
/// <code>
/// request   count : int32 | count x { topic id : uuid | partition : int32 }
/// response  count : int32 | count x { topic id : uuid | partition : int32 | replica : uuid | flags : int8 | term : int32 | last term : int32
///           | last index : int64 | end offset : int64 | voters | outgoing voters }
/// voters    count : int32 | count x { node : int32 | uuid }
/// flags     1 leader | 2 corrupt | 4 suspect | 8 refilling | 16 closed | 32 missed a configuration
/// </code>
/// A broker omits partitions for which it has no replica.
/// </summary>
internal static class ReplicaLogsCodec
{
    private const int GroupBytes = 20;
    private const int RowBytesMin = GroupBytes + 16 + 1 + 4 + 4 + 8 + 8 + 4 + 4;
    private const int MemberBytes = 20;

    internal static ReadOnlyMemory<byte> EncodeRequest(IReadOnlyCollection<RaftGroupId> groups) =>
        Write(groups, GroupBytes, static (ref writer, group) =>
        {
            writer.WriteUuid(group.TopicId);
            writer.WriteInt32(group.Partition);
        });

    /// <exception cref="InvalidDataException">The request is malformed.</exception>
    internal static List<RaftGroupId> DecodeRequest(ReadOnlyMemory<byte> bytes)
    {
        var reader = new KafkaReader(bytes);
        var groups = new List<RaftGroupId>();
        for (var left = ReadCount(ref reader, GroupBytes); left > 0; left--)
            groups.Add(new RaftGroupId(reader.ReadUuid(), reader.ReadInt32()));
        return groups;
    }

    internal static ReadOnlyMemory<byte> EncodeResponse(IReadOnlyCollection<ReplicaLog> logs) =>
        Write(logs, RowBytesMin + (4 * MemberBytes), static (ref writer, log) =>
        {
            writer.WriteUuid(log.Group.TopicId);
            writer.WriteInt32(log.Group.Partition);
            writer.WriteUuid(log.Replica.NodeUuid);
            writer.WriteInt8(
                (sbyte)(
                    (log.IsLeader ? 1 : 0)
                    | (log.IsCorrupt ? 2 : 0)
                    | (log.IsSuspect ? 4 : 0)
                    | (log.IsRefilling ? 8 : 0)
                    | (log.IsClosed ? 16 : 0)
                    | (log.HasMissedConfiguration ? 32 : 0)
                )
            );
            writer.WriteInt32(log.Term.Value);
            writer.WriteInt32(log.LastTerm.Value);
            writer.WriteInt64(log.LastIndex.Value);
            writer.WriteInt64(log.End.Value);
            WriteMembers(ref writer, log.Voters);
            WriteMembers(ref writer, log.OutgoingVoters);
        });

    /// <param name="from">The responding broker, which hosts the replicas.</param>
    /// <exception cref="InvalidDataException">The response is malformed.</exception>
    internal static List<ReplicaLog> DecodeResponse(NodeId from, ReadOnlyMemory<byte> bytes)
    {
        var reader = new KafkaReader(bytes);
        var logs = new List<ReplicaLog>();
        for (var left = ReadCount(ref reader, RowBytesMin); left > 0; left--)
        {
            var group = new RaftGroupId(reader.ReadUuid(), reader.ReadInt32());
            var replica = new ReplicaIdentity(from, reader.ReadUuid());
            var flags = reader.ReadInt8();
            logs.Add(
                new ReplicaLog(group, replica)
                {
                    IsLeader = (flags & 1) != 0,
                    IsCorrupt = (flags & 2) != 0,
                    IsSuspect = (flags & 4) != 0,
                    IsRefilling = (flags & 8) != 0,
                    IsClosed = (flags & 16) != 0,
                    HasMissedConfiguration = (flags & 32) != 0,
                    Term = new Term(reader.ReadInt32()),
                    LastTerm = new Term(reader.ReadInt32()),
                    LastIndex = new LogIndex(reader.ReadInt64()),
                    End = new Offset(reader.ReadInt64()),
                    Voters = ReadMembers(ref reader),
                    OutgoingVoters = ReadMembers(ref reader),
                }
            );
        }

        return logs;
    }

    private delegate void RowWriter<in T>(ref KafkaWriter writer, T row);

    private static ReadOnlyMemory<byte> Write<T>(IReadOnlyCollection<T> rows, int rowBytes, RowWriter<T> write)
    {
        var output = new ArrayBufferWriter<byte>(sizeof(int) + (rows.Count * rowBytes));
        var writer = new KafkaWriter(output);
        writer.WriteInt32(rows.Count);
        foreach (var row in rows)
            write(ref writer, row);
        writer.Complete();
        return output.WrittenMemory;
    }

    private static void WriteMembers(ref KafkaWriter writer, ImmutableArray<ReplicaIdentity> members)
    {
        writer.WriteInt32(members.Length);
        foreach (var member in members)
        {
            writer.WriteInt32(member.Node.Value);
            writer.WriteUuid(member.NodeUuid);
        }
    }

    private static ImmutableArray<ReplicaIdentity> ReadMembers(ref KafkaReader reader)
    {
        var members = ImmutableArray.CreateBuilder<ReplicaIdentity>();
        for (var left = ReadCount(ref reader, MemberBytes); left > 0; left--)
            members.Add(new ReplicaIdentity(new NodeId(reader.ReadInt32()), reader.ReadUuid()));
        return members.ToImmutable();
    }

    private static int ReadCount(ref KafkaReader reader, int rowBytesMin)
    {
        var count = reader.Remaining >= sizeof(int) ? reader.ReadInt32() : -1;
        return count >= 0 && (long)count * rowBytesMin <= reader.Remaining
            ? count
            : throw new InvalidDataException("Malformed DescribeReplicas message: invalid item count.");
    }
}
