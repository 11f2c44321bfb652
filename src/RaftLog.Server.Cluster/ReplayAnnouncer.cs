using System.Buffers;
using RaftLog.PeerProtocol;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Server.Cluster.Network;

namespace RaftLog.Server.Cluster;

/// <summary>
/// Sends the offsets of a group that repeats records after a recovery to all replicas, so that the retention of any
/// later leader waits for that group.
/// </summary>
/// <remarks>
/// <code>
/// request   group : string | rows of { topic id : uuid | partition : int32 | offset : int64 }
/// response  1 if a replica is not open yet, else 0 : int8
/// </code>
/// </remarks>
internal sealed class ReplayAnnouncer(IClusterMetadata cluster, IPartitionLookup partitions, IPeerCalls peers)
{
    private const int RowBytes = 28;

    /// <summary>Omits the brokers that do not respond. Never throws.</summary>
    /// <returns>False if a broker has not opened its replica yet.</returns>
    internal async Task<bool> AnnounceAsync(
        string groupId,
        IReadOnlyDictionary<TopicPartition, long> offsets,
        CancellationToken deadline
    )
    {
        var image = cluster.Image;
        var responses = await Task.WhenAll(
            from each in offsets
            let topic = image.TopicsByName.GetValueOrDefault(each.Key.Topic)
            where topic is not null && (uint)each.Key.Partition < (uint)topic.Partitions.Length
            from replica in topic.Partitions[each.Key.Partition].Replicas
            group (topic.GroupOf(each.Key.Partition), each.Value) by replica into rows
            select SendAsync(rows.Key, Write(groupId, rows), deadline)
        );
        return !Array.Exists(responses, static each => each.Span is [1]);
    }

    /// <summary>Serves the calls of other brokers.</summary>
    internal void Register(PeerCallDispatcher calls) =>
        calls.Register(PeerCallKind.HoldForReplay, (_, request, _) => ValueTask.FromResult(Handle(request)));

    private static ReadOnlyMemory<byte> Write(string groupId, IEnumerable<(RaftGroupId Group, long Offset)> rows)
    {
        var output = new ArrayBufferWriter<byte>();
        var writer = new KafkaWriter(output);
        writer.WriteString(groupId, flexible: true);
        foreach (var (group, offset) in rows)
        {
            writer.WriteUuid(group.TopicId);
            writer.WriteInt32(group.Partition);
            writer.WriteInt64(offset);
        }

        writer.Complete();
        return output.WrittenMemory;
    }

    private async Task<ReadOnlyMemory<byte>> SendAsync(
        NodeId broker,
        ReadOnlyMemory<byte> request,
        CancellationToken deadline
    )
    {
        try
        {
            return broker == cluster.SelfId
                ? Handle(request)
                : await peers.CallAsync(broker, (byte)PeerCallKind.HoldForReplay, request, deadline);
        }
        catch (Exception e) when (e is PeerCallException or OperationCanceledException)
        {
            // The broker is down, too slow, or too old to support this call.
            return default;
        }
    }

    private ReadOnlyMemory<byte> Handle(ReadOnlyMemory<byte> request)
    {
        var reader = new KafkaReader(request);
        var (groupId, lacksReplica) = (reader.ReadString(flexible: true), false);
        if (reader.Remaining % RowBytes != 0)
            throw new InvalidDataException("Malformed replay request.");
        while (reader.Remaining > 0)
        {
            var (group, offset) = (new RaftGroupId(reader.ReadUuid(), reader.ReadInt32()), reader.ReadInt64());
            if (partitions.TryGet(group, out var partition))
                partition.HoldForReplay(groupId, new(offset));
            else
                lacksReplica = true;
        }

        return new[] { lacksReplica ? (byte)1 : (byte)0 };
    }
}
