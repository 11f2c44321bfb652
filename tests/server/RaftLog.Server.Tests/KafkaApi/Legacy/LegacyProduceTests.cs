using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Records;
using RaftLog.TestKit.Brokers;

namespace RaftLog.Server.Tests.KafkaApi.Legacy;

public sealed class LegacyProduceTests(SharedBroker shared) : IClassFixture<SharedBroker>
{
    private readonly string _topic = shared.NewTopicName();

    public static MatrixTheoryData<byte, CompressionCodec> Formats =>
        new([0, 1], [CompressionCodec.None, CompressionCodec.Gzip, CompressionCodec.Snappy, CompressionCodec.Lz4]);

    public static TheoryData<byte[], ErrorCode> Invalid =>
        new()
        {
            { MessageSets.Of(1, "a", "cut")[..^1], ErrorCode.CorruptMessage },
            { [.. MessageSets.Of(1, "flipped")[..^1], 0], ErrorCode.CorruptMessage },
            { MessageSets.Message(1, BatchAttributes.LogAppendTime, [1]), ErrorCode.InvalidTimestamp },
            { MessageSets.Message(1, (BatchAttributes)CompressionCodec.Gzip, [1, 2]), ErrorCode.UnknownServerError },
            {
                MessageSets.Compressed(1, CompressionCodec.Zstd, MessageSets.Of(1, "a")),
                ErrorCode.UnsupportedCompressionType
            },
            {
                MessageSets.Compressed(
                    1,
                    CompressionCodec.Gzip,
                    MessageSets.Compressed(1, CompressionCodec.Gzip, MessageSets.Of(1, "nested"))
                ),
                ErrorCode.InvalidRecord
            },
        };

    [Fact]
    public async Task An_empty_message_set_is_ignored()
    {
        using var client = await ConnectAsync();

        var empty = await ProduceAsync(client, [], version: 2);
        var next = await ProduceAsync(client, MessageSets.Of(1, "a"), version: 2);

        Assert.Equal((ErrorCode.None, -1, 0), (empty.ErrorCode, empty.BaseOffset, next.BaseOffset));
    }

    [Theory]
    [MemberData(nameof(Formats))]
    public async Task A_message_set_is_stored_as_one_batch_with_its_codec(byte magic, CompressionCodec codec)
    {
        using var client = await ConnectAsync();
        var startMs = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();
        var first = MessageSets.Of(magic, "a", "b");
        byte[] messages =
        [
            .. codec == CompressionCodec.None ? first : MessageSets.Compressed(magic, codec, first),
            .. MessageSets.Of(magic, "c"),
        ];

        var produced = await ProduceAsync(client, messages, version: (short)(2 * magic));
        var fetched = await FetchAsync(client);

        Assert.Equal((ErrorCode.None, 0), (produced.ErrorCode, produced.BaseOffset));
        Assert.Equal(["a", "b", "c"], fetched.Values());
        var header = new RecordBatchHeader(fetched.Records.Bytes.Span);
        Assert.Equal((3, codec), (header.RecordsCount, header.Codec));
        if (magic == 0)
            Assert.InRange(header.MaxTimestamp, startMs, long.MaxValue);
        else
            Assert.Equal(MessageSets.Timestamp, header.MaxTimestamp);
    }

    [Theory]
    [MemberData(nameof(Invalid), DisableDiscoveryEnumeration = true)]
    public async Task An_invalid_set_is_rejected_whole(byte[] messages, ErrorCode expected)
    {
        using var client = await ConnectAsync();

        Assert.Equal(expected, (await ProduceAsync(client, messages)).ErrorCode);
        Assert.Equal(0, (await ProduceAsync(client, MessageSets.Of(1, "next"))).BaseOffset);
    }

    [Fact]
    public async Task The_wrappers_of_a_set_share_the_limit_on_decompression()
    {
        var options = new TestBrokerOptions { Handlers = static each => each with { DecompressedBytesMax = 1 << 20 } };
        await using var broker = await TestBroker.StartAsync(options);
        using var client = await broker.ConnectAsync();
        await client.CreateTopicAsync(_topic);
        var wrapper = MessageSets.Compressed(1, CompressionCodec.Gzip, MessageSets.Of(1, new string('x', 600_000)));

        Assert.Equal(ErrorCode.None, (await ProduceAsync(client, wrapper)).ErrorCode);
        Assert.Equal(ErrorCode.MessageTooLarge, (await ProduceAsync(client, [.. wrapper, .. wrapper])).ErrorCode);
    }

    [Fact]
    public async Task Pipelined_requests_of_any_version_and_acks_keep_their_order()
    {
        using var client = await ConnectAsync();
        var values = Enumerable.Range(0, 90).Select(static i => $"{i}").ToList();

        foreach (var (i, value) in values.Index())
        {
            var records = i % 3 == 0 ? Batches.Of(value) : MessageSets.Of(1, value);
            await client.SendAsync(
                Batches.Produce(_topic, 0, records, acks: 0),
                i % 3 == 0 ? (short)9 : (short)2,
                expectsAnswer: false
            );
        }

        await ProduceAsync(client, MessageSets.Of(1, "last"));
        Assert.Equal([.. values, "last"], (await FetchAsync(client)).Values());
    }

    [Fact]
    public async Task A_rejected_set_without_acks_closes_the_connection()
    {
        using var client = await ConnectAsync();

        await client.SendAsync(Batches.Produce(_topic, 0, [1, 2, 3], acks: 0), 1, expectsAnswer: false);

        await client.AssertClosedAsync();
    }

    private async Task<RawClient> ConnectAsync()
    {
        var client = await shared.Broker.ConnectAsync();
        await client.CreateTopicAsync(_topic);
        return client;
    }

    private async Task<ProduceResponse.PartitionProduceResponse> ProduceAsync(
        RawClient client,
        byte[] messages,
        short version = 2
    ) =>
        (
            await client.RoundTripAsync<ProduceRequest, ProduceResponse>(Batches.Produce(_topic, 0, messages), version)
        ).Only();

    private async Task<FetchResponse.PartitionData> FetchAsync(RawClient client) =>
        (await client.RoundTripAsync<FetchRequest, FetchResponse>(Batches.Fetch(_topic, 0, 0), 11)).Only();
}
