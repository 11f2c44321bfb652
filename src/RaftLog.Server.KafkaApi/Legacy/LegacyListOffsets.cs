using RaftLog.Protocol;
using RaftLog.Protocol.Messages;

namespace RaftLog.Server.KafkaApi.Legacy;

/// <summary>ListOffsets v0, whose response has a list of offsets from which a consumer can start.</summary>
/// <remarks>
/// Divergence from Kafka, which lists the starts of the segments before the timestamp: the list has one exact offset,
/// and then the log start offset. The first is the end offset if no record is as new as the timestamp.
/// </remarks>
internal static class LegacyListOffsets
{
    private const long Latest = -1;
    private const long Earliest = -2;

    internal static async Task<IWireMessage?> RunAsync(LegacyRequest legacy, ListOffsetsRequest request)
    {
        var queries = request.Topics.SelectMany(static topic => topic.Partitions).ToList();

        // The ends are read first, so that they precede any record that arrives after the search.
        var ends = queries.Exists(static each => each.Timestamp >= 0)
            ? await legacy.RunAsync(At(Latest, request))
            : null;
        var found = await legacy.RunAsync(request);
        foreach (var (query, row, end) in queries.Zip(RowsOf(found), RowsOf(ends ?? found)))
        {
            var result = row is { ErrorCode: ErrorCode.None, Offset: < 0 } ? end : row;
            row.ErrorCode = result.ErrorCode;
            if (result.Offset >= 0 && query.MaxNumOffsets > 0)
                row.OldStyleOffsets.Add(result.Offset);
        }

        var starts = queries.Exists(static each => each.MaxNumOffsets > 1)
            ? await legacy.RunAsync(At(Earliest, request))
            : null;
        foreach (var (query, row, start) in queries.Zip(RowsOf(found), RowsOf(starts)))
        {
            if (
                query.MaxNumOffsets > 1
                && row.OldStyleOffsets is [var first]
                && start.Offset >= 0
                && start.Offset < first
            )
                row.OldStyleOffsets.Add(start.Offset);
        }

        return found;
    }

    private static IEnumerable<ListOffsetsResponse.ListOffsetsPartitionResponse> RowsOf(IWireMessage? response) =>
        (response as ListOffsetsResponse)?.Topics.SelectMany(static topic => topic.Partitions) ?? [];

    private static ListOffsetsRequest At(long timestamp, ListOffsetsRequest request) =>
        new()
        {
            ReplicaId = request.ReplicaId,
            Topics = request.Topics.ConvertAll(topic => new ListOffsetsRequest.ListOffsetsTopic
            {
                Name = topic.Name,
                Partitions = topic.Partitions.ConvertAll(each => new ListOffsetsRequest.ListOffsetsPartition
                {
                    PartitionIndex = each.PartitionIndex,
                    Timestamp = timestamp,
                }),
            }),
        };
}
