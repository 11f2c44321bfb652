using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Records;
using RaftLog.Replication.Writing;
using RaftLog.Server.KafkaApi.Legacy;
using RaftLog.TestKit.Brokers;

namespace RaftLog.Server.Tests.KafkaApi.Legacy;

public sealed class LegacyFetchTests(SharedBroker shared) : IClassFixture<SharedBroker>
{
    private const int BytesPerSecond = 2000;

    private readonly string _topic = shared.NewTopicName();

    [Theory]
    [InlineData(0, 0)]
    [InlineData(1, 0)]
    [InlineData(2, 1)]
    [InlineData(3, 1)]
    public async Task Records_arrive_from_the_fetch_offset_on_in_the_format_of_the_version(short version, byte magic)
    {
        using var client = await ConnectAsync();
        var batch = new RecordBatchBuilder(new() { Codec = CompressionCodec.Lz4 })
            .Append(5, "k"u8, "skipped"u8)
            .Append(6, "k"u8, "with header"u8, new RecordHeader("h", [1]))
            .Append(7, "k"u8, default);
        await client.ProduceAsync(_topic, batch.ToArray());

        var fetched = await FetchAsync(client, offset: 1, version: version);

        Assert.Equal(["1:with header", "2:null"], fetched.Messages());
        Assert.Equal(3, fetched.HighWatermark);
        var bytes = fetched.Records.Bytes.Span;
        Assert.True(LegacyMessage.TryRead(ref bytes, out var first));
        Assert.Equal((magic, magic == 0 ? -1 : 6), (first.Magic, first.Timestamp));
    }

    [Fact]
    public async Task A_batch_that_expands_beyond_the_limit_arrives_in_parts_of_at_least_one_message()
    {
        using var client = await ConnectAsync();
        var value = new string('x', 1000);
        await client.ProduceAsync(
            _topic,
            Batches.Of(new RecordBatchOptions { Codec = CompressionCodec.Gzip }, value, value, value)
        );

        Assert.Equal([$"0:{value}", $"1:{value}"], (await FetchAsync(client, 0, bytesMax: 2500)).Messages());
        Assert.Equal([$"2:{value}"], (await FetchAsync(client, 2, bytesMax: 10)).Messages());
    }

    [Fact]
    public void Mirrored_records_that_share_an_offset_arrive_together_beyond_the_limit()
    {
        const int FirstRecord = 61,
            OffsetDelta = 3;
        var batch = Batches.Of("a", "b").ToArray();
        batch[FirstRecord + 1 + (batch[FirstRecord] / 2) + OffsetDelta] = 0;
        var (converter, partition) = (new DownConverter(magic: 1, 10), new FetchedMessages(new(_topic, 0), 0, 10));
        converter.LimitTo(10, mayExceedLimits: true);

        converter.Convert(batch, partition);

        Assert.Equal(
            ["0:a", "0:b"],
            new FetchResponse.PartitionData { Records = partition.Messages.WrittenMemory }.Messages()
        );
    }

    [Fact]
    public async Task A_fetch_passes_markers_that_fill_its_limit()
    {
        using var client = await ConnectAsync();
        for (var producer = 0; producer < 5; producer++)
            await AppendMarkerAsync(producer);
        await client.ProduceAsync(_topic, Batches.Of("after"));

        Assert.Equal(["5:after"], (await FetchAsync(client, 0, bytesMax: 100)).Messages());
    }

    [Fact]
    public async Task A_fetch_at_a_final_marker_waits_for_the_next_record()
    {
        using var client = await ConnectAsync();
        using var consumer = await shared.Broker.ConnectAsync();
        await AppendMarkerAsync(producer: 1);

        await consumer.SendAsync(Batches.Fetch(_topic, 0, 0, maxWaitMs: 3_600_000), 2);
        await AppendMarkerAsync(producer: 2);
        await client.ProduceAsync(_topic, Batches.Of("next"));

        Assert.Equal(["2:next"], (await consumer.ReadAsync<FetchResponse>()).Only().Messages());
    }

    [Fact]
    public async Task Each_partition_of_a_fixed_list_gets_its_oversized_record_in_turn()
    {
        using var client = await ConnectAsync(partitions: 2);
        var request = Batches.Fetch(_topic, 0, 0);
        request.Topics = [Batches.Topic(_topic, 0, 0, bytesMax: 10), Batches.Topic(_topic, 1, 0, bytesMax: 10)];
        await client.ProduceAsync(_topic, Batches.Of("first"), partition: 0);
        await client.ProduceAsync(_topic, Batches.Of("second"), partition: 1);

        foreach (var expected in (string[])["0:first", "0:second"])
        {
            var response = await client.RoundTripAsync<FetchRequest, FetchResponse>(request, 1);
            Assert.Equal([expected], response.Responses.Single().Partitions.SelectMany(static each => each.Messages()));
        }
    }

    [Fact]
    public async Task Each_partition_gets_its_turn_from_a_consumer_that_sends_every_second_fetch()
    {
        using var client = await ConnectAsync(partitions: 2);
        var request = Batches.Fetch(_topic, 0, 0);
        request.Topics = [Batches.Topic(_topic, 0, 0, bytesMax: 10), Batches.Topic(_topic, 1, 0, bytesMax: 10)];
        await client.ProduceAsync(_topic, Batches.Of("first"), partition: 0);
        await client.ProduceAsync(_topic, Batches.Of("second"), partition: 1);
        SortedSet<string> received = [];

        for (var fetch = 0; fetch < 10; fetch++)
        {
            var response = await client.RoundTripAsync<FetchRequest, FetchResponse>(request, 1);
            if (fetch % 2 == 0)
                received.UnionWith(response.Responses.Single().Partitions.SelectMany(static each => each.Messages()));
        }

        Assert.Equal(["0:first", "0:second"], received);
    }

    [Fact]
    public async Task A_record_that_expands_beyond_the_partitions_limit_waits_for_no_turn()
    {
        using var client = await ConnectAsync(partitions: 2);
        var request = Batches.Fetch(_topic, 0, 0);
        request.Topics = [Batches.Topic(_topic, 0, 0, bytesMax: 1000), Batches.Topic(_topic, 1, 0, bytesMax: 1000)];
        var compressed = Batches.Of(new RecordBatchOptions { Codec = CompressionCodec.Gzip }, new string('x', 5000));
        foreach (var partition in (int[])[0, 1])
            await client.ProduceAsync(_topic, compressed, partition: partition);

        var response = await client.RoundTripAsync<FetchRequest, FetchResponse>(request, 3);

        Assert.All(response.Responses.Single().Partitions, static each => Assert.Single(each.Messages()));
    }

    [Theory]
    [InlineData(2, 1)]
    [InlineData(3, 0)]
    public async Task Each_partition_gets_its_turn_whatever_the_clients_order(short version, int secondFirst)
    {
        using var client = await ConnectAsync(partitions: 2);
        List<int> served = [];
        foreach (var partition in (int[])[0, 1])
            await client.ProduceAsync(_topic, Batches.Of("oversized"), partition: partition);

        foreach (var first in (int[])[0, secondFirst])
        {
            var request = Batches.Fetch(_topic, first, 0);
            request.Topics[0].Partitions.Add(new() { Partition = 1 - first });
            request.Topics[0].Partitions.ForEach(static each => each.PartitionMaxBytes = 1);
            var response = await client.RoundTripAsync<FetchRequest, FetchResponse>(request, version);
            Assert.All(response.Responses[0].Partitions, static each => Assert.Equal(1, each.HighWatermark));
            served.Add(response.Responses[0].Partitions.Single(static each => each.Records.Length > 0).PartitionIndex);
        }

        Assert.Equal([0, 1], served);
    }

    [Fact]
    public async Task A_zstd_batch_is_an_error_once_the_earlier_records_are_read()
    {
        using var client = await ConnectAsync();
        await client.ProduceAsync(_topic, Batches.Of("plain"));
        await client.ProduceAsync(_topic, Batches.Of(new RecordBatchOptions { Codec = CompressionCodec.Zstd }, "zstd"));

        Assert.Equal(["0:plain"], (await FetchAsync(client, 0)).Messages());
        Assert.Equal(ErrorCode.UnsupportedCompressionType, (await FetchAsync(client, 1)).ErrorCode);
    }

    [Fact]
    public async Task A_long_poll_gets_only_the_memory_that_is_free_when_it_ends()
    {
        await using var broker = await TestBroker.StartAsync();
        using var client = await broker.ConnectAsync();
        using var producer = await broker.ConnectAsync();
        await client.CreateTopicAsync(_topic);
        var request = Batches.Fetch(_topic, 0, 0);
        (request.MinBytes, request.MaxWaitMs) = (1, int.MaxValue);
        await client.SendAsync(request, 2);
        await Waiting.UntilAsync(() => broker.Handlers.Deadlines.Count > 0);

        broker.Connections.CountUnsent(broker.Connections.Options.UnsentBytesHardMax + 1);
        await producer.ProduceAsync(
            _topic,
            Batches.Of(new RecordBatchOptions { Codec = CompressionCodec.Gzip }, new string('x', 100_000))
        );

        var withheld = (await client.ReadAsync<FetchResponse>()).Only();
        Assert.Equal((0, -1), (withheld.Records.Length, withheld.HighWatermark));
    }

    [Theory]
    [InlineData(CompressionCodec.Gzip, 1 << 20, true)]
    [InlineData(CompressionCodec.None, 100, false)]
    public async Task The_quota_counts_the_bytes_of_the_messages(CompressionCodec codec, int bytesMax, bool isThrottled)
    {
        await using var broker = await TestBroker.StartAsync();
        using var client = await ConnectWithQuotaAsync(broker);
        await client.ProduceAsync(
            _topic,
            Batches.Of(new RecordBatchOptions { Codec = codec }, "a", new string('x', 90_000))
        );
        var request = Batches.Fetch(_topic, 0, isThrottled ? 1 : 0);
        request.Topics[0].Partitions[0].PartitionMaxBytes = bytesMax;

        var response = await client.RoundTripAsync<FetchRequest, FetchResponse>(request, 2);

        Assert.Single(response.Only().Messages());
        Assert.Equal(isThrottled, response.ThrottleTimeMs > 0);
    }

    [Fact]
    public async Task A_compressed_batch_does_not_expand_beyond_the_quotas_burst()
    {
        await using var broker = await TestBroker.StartAsync();
        using var client = await ConnectWithQuotaAsync(broker);
        var values = Enumerable.Repeat(new string('x', 1000), 500).ToArray();
        await client.ProduceAsync(_topic, Batches.Of(new RecordBatchOptions { Codec = CompressionCodec.Gzip }, values));

        Assert.InRange((await FetchAsync(client, 0)).Records.Length, 1, 10 * BytesPerSecond);
    }

    [Fact]
    public async Task A_topic_can_forbid_the_conversion()
    {
        using var client = await shared.Broker.ConnectAsync();
        await client.CreateTopicAsync(_topic, 1, ("message.downconversion.enable", "false"));
        await client.ProduceAsync(_topic, Batches.Of("a"));

        Assert.Equal(ErrorCode.UnsupportedVersion, (await FetchAsync(client, 0)).ErrorCode);
        Assert.Equal(ErrorCode.OffsetOutOfRange, (await FetchAsync(client, 9)).ErrorCode);
    }

    private Task<ProduceOutcome> AppendMarkerAsync(long producer) =>
        shared
            .Broker.PartitionOf(_topic)
            .AppendMarkerAsync(
                new(ControlRecordType.Commit, producer, 0, CoordinatorEpoch: 0, TimestampMs: 1),
                MarkerKind.KeepsEpoch
            );

    private async Task<RawClient> ConnectWithQuotaAsync(TestBroker broker)
    {
        var client = await broker.ConnectAsync();
        await client.CreateTopicAsync(_topic);
        var quota = new AlterClientQuotasRequest.EntryData
        {
            Entity = [new() { EntityType = "client-id", EntityName = "raw" }],
            Ops = [new() { Key = "consumer_byte_rate", Value = BytesPerSecond }],
        };
        await client.RoundTripAsync<AlterClientQuotasRequest, AlterClientQuotasResponse>(
            new() { Entries = [quota] },
            1
        );
        return client;
    }

    private async Task<RawClient> ConnectAsync(int partitions = 1)
    {
        var client = await shared.Broker.ConnectAsync();
        await client.CreateTopicAsync(_topic, partitions);
        return client;
    }

    private async Task<FetchResponse.PartitionData> FetchAsync(
        RawClient client,
        long offset,
        int bytesMax = 1 << 20,
        short version = 2
    )
    {
        var request = Batches.Fetch(_topic, 0, offset);
        request.Topics[0].Partitions[0].PartitionMaxBytes = bytesMax;
        return (await client.RoundTripAsync<FetchRequest, FetchResponse>(request, version)).Only();
    }
}
