using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Records;
using RaftLog.TestKit.Brokers;

namespace RaftLog.Server.Tests.KafkaApi.Limits;

public sealed class DecompressionTests
{
    [Fact]
    public async Task The_batches_of_one_request_share_a_limit_on_decompression()
    {
        await using var broker = await TestBroker.StartAsync();
        using var client = await broker.ConnectAsync();
        await client.CreateTopicAsync("t");
        var request = Batches.Produce(
            "t",
            0,
            Batches.Of(new RecordBatchOptions { Codec = CompressionCodec.Zstd }, new string('x', 6 << 20))
        );
        var batches = request.TopicData[0].PartitionData;
        batches.AddRange(Enumerable.Repeat(batches[0], 49));

        var rows = (await client.RoundTripAsync<ProduceRequest, ProduceResponse>(request, 9))
            .Responses[0]
            .PartitionResponses;

        Assert.Equal(21, rows.Count(static row => row.ErrorCode == ErrorCode.None));
        Assert.Equal(ErrorCode.MessageTooLarge, rows[^1].ErrorCode);
    }
}
