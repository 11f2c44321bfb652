using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Records;
using RaftLog.Server.KafkaApi.Produce;
using RaftLog.Server.KafkaApi.Requests;
using RaftLog.Server.Security.Authorization;

namespace RaftLog.Server.KafkaApi.Legacy;

/// <summary>
/// Produce v0 to v2. Each message set is converted to a record batch on an I/O worker, and is then admitted like any
/// other batch.
/// </summary>
internal sealed class LegacyProduce(
    IAuthorizer authorizer,
    RecompressionOffload offload,
    int decompressedBytesMax,
    TimeProvider time
)
{
    internal void Start(LegacyRequest legacy, ProduceRequest request) =>
        offload.Run(legacy.Handler, legacy.Context, request, (_, _) => legacy.RespondWith(RunAsync(legacy, request)));

    private async Task<IWireMessage?> RunAsync(LegacyRequest legacy, ProduceRequest request)
    {
        var empty = RemoveEmptySets(legacy.Context, request);
        var results = Convert(legacy.Context, request);
        var response = (ProduceResponse?)await legacy.RunAsync(request);

        // The handler has rejected an unconverted set for being empty, unless it had a more important reason.
        var rows = response?.Responses.SelectMany(static topic => topic.PartitionResponses) ?? [];
        foreach (var (row, result) in rows.Zip(results))
        {
            if (result != BatchValidationResult.Valid && row.ErrorCode == ErrorCode.InvalidRecord)
                row.ErrorCode = BatchRejection.ErrorOf(result);
        }

        foreach (var (topic, removed) in response?.Responses.Zip(empty) ?? [])
            topic.PartitionResponses.AddRange(removed);
        return response;
    }

    /// <summary>
    /// Kafka ignores an empty set in these versions. An error would fail the whole send, and with acks=0 close the
    /// connection. Returns each topic's responses for those sets.
    /// </summary>
    private List<List<ProduceResponse.PartitionProduceResponse>> RemoveEmptySets(
        RequestContext context,
        ProduceRequest request
    ) =>
        request.TopicData.ConvertAll(topic =>
        {
            var empty = topic.PartitionData.FindAll(static each => each.Records.Bytes.IsEmpty);
            if (empty.Count == 0 || !authorizer.AllowsTopic(context, AclOperation.Write, topic.Name, OnDenial.Omit))
                return [];
            topic.PartitionData.RemoveAll(static each => each.Records.Bytes.IsEmpty);
            return empty.ConvertAll(static each => new ProduceResponse.PartitionProduceResponse
            {
                Index = each.Index,
                BaseOffset = -1,
            });
        });

    /// <summary>Replaces each message set with its batch, or with no bytes. Returns the results in order.</summary>
    private List<BatchValidationResult> Convert(RequestContext context, ProduceRequest request)
    {
        List<BatchValidationResult> results = [];
        var budget = new DecompressionBudget(decompressedBytesMax);
        foreach (var topic in request.TopicData)
        {
            // An unauthorized client must not cause any decompression.
            var isAllowed = authorizer.AllowsTopic(context, AclOperation.Write, topic.Name, OnDenial.Omit);
            foreach (var partition in topic.PartitionData)
            {
                results.Add(Convert(isAllowed ? partition.Records.Bytes.Span : [], ref budget, out var batch));
                partition.Records = new WireRecords(batch);
            }
        }

        return results;
    }

    private BatchValidationResult Convert(ReadOnlySpan<byte> records, ref DecompressionBudget budget, out byte[] batch)
    {
        // Kafka also accepts a record batch in these versions.
        if (records.Length > LegacyMessage.MagicAt && records[LegacyMessage.MagicAt] >= RecordBatchHeader.CurrentMagic)
        {
            batch = records.ToArray();
            return BatchValidationResult.Valid;
        }

        var converter = new UpConverter(budget.BytesMax, time.GetUtcNow().ToUnixTimeMilliseconds());
        var result = converter.Convert(records, out batch);
        budget.Charge(records.Length, converter.DecompressedBytes);
        return result;
    }
}
