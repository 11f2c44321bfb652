using System.Text;
using RaftLog.Admin.Models;
using RaftLog.Coordination.Metadata;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Records;
using RaftLog.Server.AdminApi.FanOut;
using RaftLog.Server.AdminApi.Requests;

namespace RaftLog.Server.AdminApi.Resources;

/// <summary>
/// Produces one record without retries. After an error with an unknown outcome, the caller decides whether to retry.
/// </summary>
internal static class RecordWriter
{
    internal static async Task<RecordReceipt> ProduceAsync(ApiRequest request, NewRecord record)
    {
        var topic = request.Topic(request.Name, ApiKey.Produce, AclOperation.Write);
        record = await TypedRecordEncoder.EncodeAsync(request, record);
        var key = BytesOf(record.Key, "key");
        RecordHeader[] headers =
        [
            .. (record.Headers ?? []).Select(static header =>
                header is null
                    ? throw ApiException.Invalid("A header is null. Each header must be an object with a key.")
                    : new RecordHeader(header.Key, BytesOf(header.Value, $"value of header '{header.Key}'"))
            ),
        ];
        var timestampMs = request.Services.NowMs;
        ReadOnlyMemory<byte> batch = new RecordBatchBuilder()
            .Append(timestampMs, key, BytesOf(record.Value, "value"), headers)
            .ToArray();
        var count = topic.Partitions.Length;
        var partition = ApiRequest.PartitionOf(
            topic,
            record.Partition ?? (key is null ? request.Services.Random.Next(count) : Murmur2.PartitionOf(key, count))
        );

        var row = await SendAsync(request, topic, partition, batch);
        return new(partition, row.BaseOffset, row.LogAppendTimeMs >= 0 ? row.LogAppendTimeMs : timestampMs);
    }

    /// <summary>Produces a batch of one record.</summary>
    /// <exception cref="ApiException">The record was not acknowledged.</exception>
    internal static async Task<ProduceResponse.PartitionProduceResponse> SendAsync(
        ApiRequest request,
        TopicImage topic,
        int partition,
        ReadOnlyMemory<byte> batch
    )
    {
        var produceRequest = new ProduceRequest
        {
            TransactionalId = null,
            Acks = -1,
            TimeoutMs = ClientCalls.ChangeTimeoutMs,
            TopicData = [new() { Name = topic.Name, PartitionData = [new() { Index = partition, Records = batch }] }],
        };
        var produceResponse = await request.Services.Calls.ChangeAsync<ProduceResponse>(
            request.Caller,
            Leaders.Require(request, topic, partition),
            produceRequest,
            version: 9,
            ($"topic {topic.Name}", $"a record for partition {partition}"),
            static response => RowOf(response).ErrorCode
        );
        var row = RowOf(produceResponse);
        return row.ErrorCode == ErrorCode.None
            ? row
            : throw ApiException.Of(
                row.ErrorCode,
                $"{topic.Name}-{partition} did not acknowledge the record",
                row.RecordErrors.FirstOrDefault()?.BatchIndexErrorMessage ?? row.ErrorMessage
            );
    }

    private static ProduceResponse.PartitionProduceResponse RowOf(ProduceResponse response) =>
        response.Responses[0].PartitionResponses[0];

    private static byte[]? BytesOf(NewBytes? given, string fieldName) =>
        given switch
        {
            null => null,
            { Text: { } text, Base64: null } => Encoding.UTF8.GetBytes(text),
            { Text: null, Base64: { } bytes } => bytes,
            _ => throw ApiException.Invalid($"The {fieldName} must have either text or base64, but not both."),
        };
}
