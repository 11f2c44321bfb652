using System.Buffers;
using RaftLog.Admin.Lag;
using RaftLog.Admin.Planning;
using RaftLog.PeerProtocol;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Server.Cluster.Network;

namespace RaftLog.Server.Cluster.Lag;

/// <summary>
/// Asks partition leaders for the inputs of <see cref="ConsumerLag"/>. A result omits the partitions whose leader has
/// not responded when the token is cancelled.
/// </summary>
/// <remarks>
/// Wire format of <see cref="PeerCallKind.DescribeUnread"/> (response rows are in request order):
/// <code>
/// request   rows of { topic id : uuid | partition : int32 | offset : int64 }
/// response  rows of { least age in ms : int64, -1 without a report | is exact : int8 | retention used : float64 }
/// </code>
/// </remarks>
internal sealed class LagReader(NodeId selfId, LeaderOffsetFetcher offsets, LocalUnreadRecords local, IPeerCalls peers)
{
    private const int RequestRowBytes = 28;
    private const int ResponseRowBytes = 17;

    /// <summary>If a leader does not report its start, its deleted records still count.</summary>
    internal async Task<IReadOnlyDictionary<TopicPartition, LogRange>> FindLogsAsync(
        IReadOnlyCollection<TopicPartition> partitions,
        CancellationToken cancellationToken
    )
    {
        var starting = offsets.FindStartsAsync(partitions, cancellationToken);
        var (ends, starts) = (await offsets.FindAsync(partitions, cancellationToken), await starting);
        return ends.ToDictionary(
            static end => end.Key,
            end => new LogRange(starts.GetValueOrDefault(end.Key), end.Value)
        );
    }

    /// <summary>A leader that cannot search for all positions serves the earlier ones.</summary>
    internal async Task<IReadOnlyDictionary<UnreadPosition, UnreadRecord>> FindUnreadAsync(
        IEnumerable<UnreadPosition> positions,
        CancellationToken cancellationToken
    )
    {
        var byLeader =
            from position in positions.Distinct()
            let found = offsets.Locate(new(position.Topic, position.Partition))
            where !found.Leader.IsNone
            group (Position: position, found.Group) by found.Leader;
        var responses = await Task.WhenAll(
            byLeader.Select(async rows =>
                rows.Select(static row => row.Position)
                    .Zip(
                        await CallAsync(
                            rows.Key,
                            [.. rows.Select(static row => (row.Group, row.Position.Offset))],
                            cancellationToken
                        )
                    )
            )
        );
        Dictionary<UnreadPosition, UnreadRecord> reports = [];
        foreach (var (position, report) in responses.SelectMany(static rows => rows))
        {
            if (report is not null)
                reports[position] = report;
        }

        return reports;
    }

    /// <summary>Serves the calls of other brokers.</summary>
    internal void Register(PeerCallDispatcher calls) =>
        calls.Register(PeerCallKind.DescribeUnread, async (_, request, _) =>
            WriteResponse(await local.DescribeAsync(ReadRequest(request)))
        );

    private static ReadOnlyMemory<byte> WriteRequest(List<(RaftGroupId Group, long Offset)> rows)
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

    private static List<(RaftGroupId, long)> ReadRequest(ReadOnlyMemory<byte> request)
    {
        if (request.Length % RequestRowBytes != 0)
            throw new InvalidDataException("Malformed request for unread records.");
        List<(RaftGroupId, long)> rows = [];
        for (var reader = new KafkaReader(request); reader.Remaining > 0; )
            rows.Add((new(reader.ReadUuid(), reader.ReadInt32()), reader.ReadInt64()));
        return rows;
    }

    private static ReadOnlyMemory<byte> WriteResponse(UnreadRecord?[] reports)
    {
        var output = new ArrayBufferWriter<byte>();
        var writer = new KafkaWriter(output);
        foreach (var report in reports)
        {
            writer.WriteInt64(report?.AgeMs.Min ?? -1);
            writer.WriteInt8((sbyte)(report?.AgeMs.Exact is null ? 0 : 1));
            writer.WriteInt64(BitConverter.DoubleToInt64Bits(report?.RetentionUsed ?? 0));
        }

        writer.Complete();
        return output.WrittenMemory;
    }

    private static List<UnreadRecord?> ReadResponse(ReadOnlyMemory<byte> response)
    {
        List<UnreadRecord?> reports = [];
        for (var reader = new KafkaReader(response); reader.Remaining > 0; )
        {
            var (ageMs, isExact, used) = (reader.ReadInt64(), reader.ReadInt8() != 0, reader.ReadInt64());
            reports.Add(
                ageMs < 0 ? null : new(new(ageMs, isExact ? ageMs : null), BitConverter.Int64BitsToDouble(used))
            );
        }

        return reports;
    }

    private async Task<IReadOnlyList<UnreadRecord?>> CallAsync(
        NodeId leader,
        List<(RaftGroupId Group, long Offset)> rows,
        CancellationToken cancellationToken
    )
    {
        try
        {
            if (leader == selfId)
                return await local.DescribeAsync(rows).WaitAsync(cancellationToken);
            var response = await peers.CallAsync(
                leader,
                (byte)PeerCallKind.DescribeUnread,
                WriteRequest(rows),
                cancellationToken
            );
            return response.Length == rows.Count * ResponseRowBytes ? ReadResponse(response) : [];
        }
        catch (Exception e) when (e is PeerCallException or OperationCanceledException)
        {
            // The broker is down or too slow.
            return [];
        }
    }
}
