using System.Buffers;
using RaftLog.PeerProtocol;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Server.Cluster.Network;

namespace RaftLog.Server.Cluster;

/// <summary>
/// Sends the offsets at which a group resumes after a recovery to all replicas, so that the retention of any later
/// leader waits for that group.
/// </summary>
/// <remarks>
/// A request is a sequence of <c>topic id : uuid | partition : int32 | offset : int64</c>. The response is empty.
/// </remarks>
internal sealed class ReplayAnnouncer(IClusterMetadata cluster, IPartitionLookup partitions, IPeerCalls peers)
{
    private const int RowBytes = 28;

    /// <summary>Omits the brokers that do not respond. Never throws.</summary>
    internal Task AnnounceAsync(IEnumerable<(TopicPartition Name, long Offset)> positions, CancellationToken deadline)
    {
        var image = cluster.Image;
        return Task.WhenAll(
            from position in positions
            let topic = image.TopicsByName.GetValueOrDefault(position.Name.Topic)
            where topic is not null && (uint)position.Name.Partition < (uint)topic.Partitions.Length
            from replica in topic.Partitions[position.Name.Partition].Replicas
            group (topic.GroupOf(position.Name.Partition), position.Offset) by replica into rows
            select SendAsync(rows.Key, Write(rows), deadline)
        );
    }

    /// <summary>Serves the calls of other brokers.</summary>
    internal void Register(PeerCallDispatcher calls) =>
        calls.Register(PeerCallKind.HoldForReplay, (_, request, _) => ValueTask.FromResult(Handle(request)));

    private static ReadOnlyMemory<byte> Write(IEnumerable<(RaftGroupId Group, long Offset)> rows)
    {
        var output = new ArrayBufferWriter<byte>();
        var writer = new KafkaWriter(output);
        foreach (var (group, offset) in rows)
        {
            writer.WriteUuid(group.TopicId);
            writer.WriteInt32(group.Partition);
            writer.WriteInt64(offset);
        }

        writer.Complete();
        return output.WrittenMemory;
    }

    private async Task SendAsync(NodeId broker, ReadOnlyMemory<byte> request, CancellationToken deadline)
    {
        try
        {
            _ =
                broker == cluster.SelfId
                    ? Handle(request)
                    : await peers.CallAsync(broker, (byte)PeerCallKind.HoldForReplay, request, deadline);
        }
        catch (Exception e) when (e is PeerCallException or OperationCanceledException)
        {
            // The broker is down, too slow, or too old to support this call.
        }
    }

    private ReadOnlyMemory<byte> Handle(ReadOnlyMemory<byte> request)
    {
        if (request.Length % RowBytes != 0)
            throw new InvalidDataException("Malformed replay request.");
        for (var reader = new KafkaReader(request); reader.Remaining > 0; )
        {
            var (group, offset) = (new RaftGroupId(reader.ReadUuid(), reader.ReadInt32()), reader.ReadInt64());
            if (partitions.TryGet(group, out var partition))
                partition.HoldForReplay(new(offset));
        }

        return default;
    }
}
