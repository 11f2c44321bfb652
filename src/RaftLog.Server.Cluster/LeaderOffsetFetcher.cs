using System.Buffers;
using RaftLog.Coordination.Metadata;
using RaftLog.PeerProtocol;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Replication.Reading;
using RaftLog.Server.Cluster.Network;

namespace RaftLog.Server.Cluster;

/// <summary>
/// Reads high watermarks or log start offsets from partition leaders, with one RPC per remote broker. Partitions whose
/// leader does not respond are omitted.
/// </summary>
/// <remarks>
/// Wire format (response rows are in request order):
/// <code>
/// request   count : int32 | count x { topic id : uuid | partition : int32 }
/// response  count x offset : int64, -1 if the broker is not the leader or does not know the value yet
/// </code>
/// </remarks>
internal sealed class LeaderOffsetFetcher(IClusterMetadata cluster, IPartitionLookup partitions, IPeerCalls peers)
{
    private const int RowBytes = 20;

    private static readonly Query Ends = new(PeerCallKind.ReadPartitionEnds, static status => status.HighWatermark);

    private static readonly Query Starts = new(PeerCallKind.ReadPartitionStarts, static status =>
        status.LogStartOffset
    );

    /// <summary>
    /// Returns the high watermarks. Omits any that are unknown or did not arrive before
    /// <paramref name="cancellationToken"/> was cancelled.
    /// </summary>
    internal Task<IReadOnlyDictionary<TopicPartition, long>> FindAsync(
        IReadOnlyCollection<TopicPartition> requested,
        CancellationToken cancellationToken
    ) => FindAsync(Ends, requested, cancellationToken);

    /// <summary>Returns the log start offsets, with the same omissions.</summary>
    internal Task<IReadOnlyDictionary<TopicPartition, long>> FindStartsAsync(
        IReadOnlyCollection<TopicPartition> requested,
        CancellationToken cancellationToken
    ) => FindAsync(Starts, requested, cancellationToken);

    /// <summary>Returns a partition's Raft group and leader. An unknown partition has no leader.</summary>
    internal (RaftGroupId Group, NodeId Leader) Locate(TopicPartition name) =>
        cluster.Image.TryGetTopic(name.Topic, out var topic) && (uint)name.Partition < (uint)topic.Partitions.Length
            ? (topic.GroupOf(name.Partition), LeaderOf(topic.Partitions[name.Partition], topic.GroupOf(name.Partition)))
            : (default, NodeId.None);

    /// <summary>Serves the calls of other brokers.</summary>
    internal void Register(PeerCallDispatcher calls)
    {
        foreach (var query in (Query[])[Ends, Starts])
            calls.Register(query.Kind, (_, request, _) => ValueTask.FromResult(Handle(query, request)));
    }

    private async Task<IReadOnlyDictionary<TopicPartition, long>> FindAsync(
        Query query,
        IReadOnlyCollection<TopicPartition> requested,
        CancellationToken cancellationToken
    )
    {
        var ends = new Dictionary<TopicPartition, long>();
        var byRemoteLeader = new Dictionary<NodeId, List<(TopicPartition Name, RaftGroupId Group)>>();
        foreach (var name in requested)
        {
            var (group, leader) = Locate(name);
            if (leader == cluster.SelfId && LocalOffset(query, group) is var end and >= 0)
                ends[name] = end;
            else if (!leader.IsNone && leader != cluster.SelfId)
                AddToRequest(leader, name, group);
        }

        var responses = await Task.WhenAll(
            byRemoteLeader.Select(ofLeader => CallAsync(query, ofLeader.Key, ofLeader.Value, cancellationToken))
        );
        foreach (var (name, end) in responses.SelectMany(static rows => rows))
            ends[name] = end;
        return ends;

        void AddToRequest(NodeId leader, TopicPartition name, RaftGroupId group)
        {
            if (!byRemoteLeader.TryGetValue(leader, out var rows))
                byRemoteLeader.Add(leader, rows = []);
            rows.Add((name, group));
        }
    }

    private ReadOnlyMemory<byte> Handle(Query query, ReadOnlyMemory<byte> request)
    {
        var reader = new KafkaReader(request);
        var count = reader.Remaining >= sizeof(int) ? reader.ReadInt32() : -1;
        if (count < 0 || reader.Remaining != (long)count * RowBytes)
            throw new InvalidDataException("Malformed offset request.");
        var output = new ArrayBufferWriter<byte>(Math.Max(1, count * sizeof(long)));
        var writer = new KafkaWriter(output);
        for (var i = 0; i < count; i++)
            writer.WriteInt64(LocalOffset(query, new RaftGroupId(reader.ReadUuid(), reader.ReadInt32())));
        writer.Complete();
        return output.WrittenMemory;
    }

    private static ReadOnlyMemory<byte> Write(List<(TopicPartition Name, RaftGroupId Group)> rows)
    {
        var output = new ArrayBufferWriter<byte>(sizeof(int) + (rows.Count * RowBytes));
        var writer = new KafkaWriter(output);
        writer.WriteInt32(rows.Count);
        foreach (var (_, group) in rows)
        {
            writer.WriteUuid(group.TopicId);
            writer.WriteInt32(group.Partition);
        }

        writer.Complete();
        return output.WrittenMemory;
    }

    private long LocalOffset(Query query, RaftGroupId group) =>
        partitions.TryGet(group, out var partition) && partition.Status is { CanServe: true } status
            ? query.Select(status).Value
            : -1;

    /// <summary>
    /// Returns the leader according to the metadata or the local replica, whichever has the newer epoch. A local
    /// replica that serves is the leader.
    /// </summary>
    private NodeId LeaderOf(PartitionImage reported, RaftGroupId group) =>
        partitions.TryGet(group, out var partition)
        && partition.Status is { Leader.IsNone: false } status
        && (status.CanServe || status.LeaderEpoch > reported.LeaderEpoch)
            ? status.Leader
            : reported.Leader;

    private async Task<List<(TopicPartition Name, long End)>> CallAsync(
        Query query,
        NodeId leader,
        List<(TopicPartition Name, RaftGroupId Group)> rows,
        CancellationToken cancellationToken
    )
    {
        try
        {
            var response = await peers.CallAsync(leader, (byte)query.Kind, Write(rows), cancellationToken);
            return response.Length == rows.Count * sizeof(long) ? Read(response, rows) : [];
        }
        catch (Exception e) when (e is PeerCallException or OperationCanceledException)
        {
            // The broker is down, too slow, or too old to support this call. Responses from other brokers are still
            // used.
            return [];
        }
    }

    private static List<(TopicPartition Name, long End)> Read(
        ReadOnlyMemory<byte> response,
        List<(TopicPartition Name, RaftGroupId Group)> rows
    )
    {
        var reader = new KafkaReader(response);
        var ends = new List<(TopicPartition Name, long End)>(rows.Count);
        foreach (var (name, _) in rows)
        {
            if (reader.ReadInt64() is var end and >= 0)
                ends.Add((name, end));
        }

        return ends;
    }

    private sealed record Query(PeerCallKind Kind, Func<PartitionStatus, Offset> Select);
}
