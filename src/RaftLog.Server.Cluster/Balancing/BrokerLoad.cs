using System.Buffers;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Replication;

namespace RaftLog.Server.Cluster.Balancing;

/// <summary>A broker's response to the balancer.</summary>
/// <remarks>
/// Wire format (the request is empty, and readers ignore trailing bytes):
/// <code>
/// room bytes : int64 | replicas max : int32 | count : int32
/// count x { topic id : uuid | partition : int32 | bytes : int64 }
/// uptime in ms : int64
/// </code>
/// </remarks>
/// <param name="RoomBytes">The disk space that new replicas may take.</param>
/// <param name="ReplicasMax">The number of replicas that the broker has memory for.</param>
/// <param name="Sizes">The size of each local replica.</param>
internal sealed record BrokerLoad(long RoomBytes, int ReplicasMax, IReadOnlyDictionary<RaftGroupId, long> Sizes)
{
    /// <summary>The time since the broker's process started.</summary>
    internal TimeSpan Uptime { get; init; }

    internal static BrokerLoad Of(ReplicationHost host, int? replicasMax) =>
        new(
            host.RoomForReplicas,
            replicasMax ?? int.MaxValue,
            host.Partitions.DistinctBy(static each => each.Id)
                .ToDictionary(static each => each.Id, static each => each.SizeInBytes)
        );

    /// <exception cref="MalformedMessageException">The response is truncated.</exception>
    internal static BrokerLoad Decode(ReadOnlyMemory<byte> bytes)
    {
        var reader = new KafkaReader(bytes);
        var (room, replicasMax) = (reader.ReadInt64(), reader.ReadInt32());
        Dictionary<RaftGroupId, long> sizes = [];
        for (var left = reader.ReadInt32(); left > 0; left--)
            sizes[new(reader.ReadUuid(), reader.ReadInt32())] = reader.ReadInt64();
        return new(room, replicasMax, sizes) { Uptime = TimeSpan.FromMilliseconds(reader.ReadInt64()) };
    }

    internal ReadOnlyMemory<byte> Encode()
    {
        var output = new ArrayBufferWriter<byte>();
        var writer = new KafkaWriter(output);
        writer.WriteInt64(RoomBytes);
        writer.WriteInt32(ReplicasMax);
        writer.WriteInt32(Sizes.Count);
        foreach (var (group, size) in Sizes)
        {
            writer.WriteUuid(group.TopicId);
            writer.WriteInt32(group.Partition);
            writer.WriteInt64(size);
        }

        writer.WriteInt64((long)Uptime.TotalMilliseconds);
        writer.Complete();
        return output.WrittenMemory;
    }
}
