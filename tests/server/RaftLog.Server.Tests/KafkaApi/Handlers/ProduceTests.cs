using System.Buffers.Binary;
using K4os.Hash.xxHash;
using RaftLog.Configs;
using RaftLog.PeerProtocol;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Records;
using RaftLog.Server.KafkaApi.Produce;
using RaftLog.Server.KafkaApi.Requests;
using RaftLog.TestKit.Brokers;

namespace RaftLog.Server.Tests.KafkaApi.Handlers;

public sealed class ProduceTests(SharedBroker shared) : IClassFixture<SharedBroker>
{
    private readonly string _topic = shared.NewTopicName();

    [Theory]
    [InlineData((short)2)]
    [InlineData((short)-2)]
    public async Task Acks_other_than_minus_1_0_and_1_are_refused(short acks)
    {
        using var client = await shared.Broker.ConnectAsync();
        await client.CreateTopicAsync(_topic);

        var response = await client.ProduceAsync(_topic, Batches.Of("x"), acks);

        Assert.Equal((ErrorCode.InvalidRequiredAcks, -1L), (response.ErrorCode, response.BaseOffset));
        Assert.Equal(0, shared.Broker.PartitionOf(_topic).Status.LogEndOffset.Value);
    }

    [Fact]
    public void A_batch_that_cannot_be_replicated_is_rejected_before_the_limits_of_its_topic_apply()
    {
        var records = GC.AllocateUninitializedArray<byte>(PeerTransportOptions.EntryBytesMax + 1);

        var rejection = BatchAdmission.Admit(
            new ReceivedRecords(records, frame: null, new PayloadPool()),
            new TopicPartition(_topic, 0),
            TopicSettings.Default,
            version: 9,
            verifier: null,
            nowMs: 0,
            decompressedBytesMax: 0,
            recordErrorsLeft: 0,
            out _,
            out _
        );

        Assert.Equal(ErrorCode.MessageTooLarge, rejection?.Error);
        Assert.Contains("for replication between brokers", rejection?.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Each_partition_gets_a_response_for_itself_and_in_the_order_asked()
    {
        await using var broker = await TestBroker.StartAsync();
        using var client = await broker.ConnectAsync();
        await client.CreateTopicAsync(_topic, partitions: 2);
        broker.Partitions.Hidden = broker.PartitionOf(_topic, 1);
        var corrupt = Batches.Of("x");
        corrupt[^1] ^= 1;
        var request = new ProduceRequest
        {
            Acks = -1,
            TimeoutMs = 20_000,
            TopicData =
            [
                Topic(_topic, (1, Batches.Of("x")), (7, Batches.Of("x")), (0, Batches.Of("x")), (0, corrupt), (0, [])),
                Topic("none", (0, Batches.Of("x"))),
            ],
        };

        var response = await client.RoundTripAsync<ProduceRequest, ProduceResponse>(request, 10);

        Assert.Equal([_topic, "none"], response.Responses.Select(static topic => topic.Name));
        Assert.Equal([1, 7, 0, 0, 0], response.Responses[0].PartitionResponses.Select(static row => row.Index));
        Assert.Equal(
            [
                ErrorCode.NotLeaderOrFollower,
                ErrorCode.UnknownTopicOrPartition,
                ErrorCode.None,
                ErrorCode.CorruptMessage,
                ErrorCode.InvalidRecord,
            ],
            response.Responses[0].PartitionResponses.Select(static row => row.ErrorCode)
        );
        Assert.Equal(ErrorCode.UnknownTopicOrPartition, response.Responses[1].PartitionResponses[0].ErrorCode);
    }

    /// <summary>
    /// The first batch fills most of its frame and retains the buffer. The others share a frame and are copied.
    /// </summary>
    [Fact]
    public async Task Large_batches_are_stored_as_they_were_sent_whether_they_come_alone_or_together()
    {
        using var client = await shared.Broker.ConnectAsync();
        await client.CreateTopicAsync(_topic, 2, ("message.timestamp.type", "LogAppendTime"));
        var values = Enumerable.Range(0, 5).Select(static i => new string((char)('a' + i), 300_000)).ToList();

        await client.ProduceAsync(_topic, Batches.Of(values[0]));
        var together = new ProduceRequest
        {
            Acks = -1,
            TimeoutMs = 20_000,
            TopicData =
            [
                Topic(_topic, (0, Batches.Of(values[1])), (1, Batches.Of(values[2])), (0, Batches.Of(values[3]))),
            ],
        };
        await client.RoundTripAsync<ProduceRequest, ProduceResponse>(together, 9);
        await client.ProduceAsync(_topic, Batches.Of(values[4]), partition: 1);

        Assert.Equal([values[0], values[1], values[3]], await ReadAsync(0));
        Assert.Equal([values[2], values[4]], await ReadAsync(1));

        async Task<List<string>> ReadAsync(int partition) =>
            (await client.RoundTripAsync<FetchRequest, FetchResponse>(Batches.Fetch(_topic, partition, 0), 11))
                .Only()
                .Values();
    }

    [Fact]
    public async Task Batches_behind_one_that_arrived_before_its_partition_existed_do_not_overtake_it()
    {
        await using var broker = await TestBroker.StartAsync();
        using var client = await broker.ConnectAsync();
        await client.CreateTopicAsync(_topic);

        broker.Partitions.Hidden = broker.PartitionOf(_topic, 0);
        var responses = new List<ErrorCode> { await SendAsync(0) };
        broker.Partitions.Hidden = null;
        responses.AddRange([await SendAsync(1), await SendAsync(0), await SendAsync(1)]);

        Assert.Equal(
            [ErrorCode.NotLeaderOrFollower, ErrorCode.NotLeaderOrFollower, ErrorCode.None, ErrorCode.None],
            responses
        );

        async Task<ErrorCode> SendAsync(int sequence)
        {
            var batch = Batches.Of(
                new RecordBatchOptions
                {
                    ProducerId = 7,
                    ProducerEpoch = 0,
                    BaseSequence = sequence,
                },
                $"{sequence}"
            );
            return (await client.RoundTripAsync<ProduceRequest, ProduceResponse>(Batches.Produce(_topic, 0, batch), 10))
                .Only()
                .ErrorCode;
        }
    }

    [Fact]
    public async Task An_unanswered_produce_that_fails_closes_the_connection_after_what_came_before()
    {
        await using var broker = await TestBroker.StartAsync();
        using var client = await broker.ConnectAsync();
        await client.CreateTopicAsync(_topic);

        await client.SendAsync(Batches.Produce(_topic, 0, Batches.Of("x")), 9);
        await client.SendAsync(Batches.Produce("none", 0, Batches.Of("x"), acks: 0), 9, expectsAnswer: false);

        Assert.Equal(ErrorCode.None, (await client.ReadAsync<ProduceResponse>()).Only().ErrorCode);
        await client.AssertClosedAsync();
        await broker.Metrics.WaitForAsync(static metrics => metrics.Ends.Contains(ConnectionCloseReason.RequestFailed));
    }

    [Fact]
    public async Task A_batch_above_max_message_bytes_is_too_large()
    {
        using var client = await shared.Broker.ConnectAsync();
        await client.CreateTopicAsync(_topic, 1, ("max.message.bytes", "200"));

        var fits = await client.ProduceAsync(_topic, Batches.Of(new string('x', 100)));
        var doesNot = await client.ProduceAsync(_topic, Batches.Of(new string('x', 200)));

        Assert.Equal(ErrorCode.None, fits.ErrorCode);
        Assert.Equal(
            (
                ErrorCode.MessageTooLarge,
                "The record batch has 270 bytes; the topic accepts at most 200 (max.message.bytes)."
            ),
            (doesNot.ErrorCode, doesNot.ErrorMessage)
        );
    }

    [Fact]
    public async Task A_transactional_id_is_optional_for_plain_records_and_required_for_transactional_ones()
    {
        using var client = await shared.Broker.ConnectAsync();
        await client.CreateTopicAsync(_topic);
        var transactional = new RecordBatchOptions
        {
            ProducerId = 7,
            ProducerEpoch = 0,
            BaseSequence = 0,
            IsTransactional = true,
        };
        var plain = Batches.Produce(_topic, 0, Batches.Of("x"));
        plain.TransactionalId = "tx";

        var accepted = (await client.RoundTripAsync<ProduceRequest, ProduceResponse>(plain, 9)).Only();
        var rejected = await client.ProduceAsync(_topic, Batches.Of(transactional, "x"));

        Assert.Equal(
            (ErrorCode.None, ErrorCode.TransactionalIdAuthorizationFailed),
            (accepted.ErrorCode, rejected.ErrorCode)
        );
        Assert.StartsWith(
            "A transactional batch requires a transactional id",
            rejected.ErrorMessage,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task A_compacted_topic_names_every_record_that_lacks_a_key()
    {
        await using var broker = await TestBroker.StartAsync();
        using var client = await broker.ConnectAsync();
        await client.CreateTopicAsync(_topic, 1, ("cleanup.policy", "compact"));
        var batch = new RecordBatchBuilder();
        for (var i = 0; i < 8; i++)
            batch.Append(1, i % 2 == 0 ? NullableBytes.Null : new NullableBytes("k"u8), "v"u8);

        var response = await client.ProduceAsync(_topic, batch.ToArray());

        Assert.Equal(ErrorCode.InvalidRecord, response.ErrorCode);
        Assert.StartsWith(
            "One or more records have been rejected due to 4 record errors in total, and only showing the first three errors at most: [RecordError(batchIndex=0, ",
            response.ErrorMessage,
            StringComparison.Ordinal
        );
        Assert.Equal([0, 2, 4, 6], response.RecordErrors.Select(static error => error.BatchIndex));
        Assert.All(response.RecordErrors, error =>
            Assert.Equal(
                $"Compacted topic cannot accept message without key in topic partition {_topic}-0",
                error.BatchIndexErrorMessage
            )
        );
    }

    [Fact]
    public async Task An_invalid_timestamp_takes_precedence_over_other_record_errors()
    {
        using var client = await shared.Broker.ConnectAsync();
        await client.CreateTopicAsync(
            _topic,
            1,
            ("cleanup.policy", "compact"),
            ("message.timestamp.before.max.ms", "3600000")
        );
        var nowMs = TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds();
        var batch = new RecordBatchBuilder()
            .Append(nowMs, default, "v"u8)
            .Append(nowMs, "k"u8, "v"u8)
            .Append(5, "k"u8, "v"u8)
            .ToArray();

        var response = await client.ProduceAsync(_topic, batch);

        Assert.Equal(
            (ErrorCode.InvalidTimestamp, "One or more records have been rejected due to invalid timestamp"),
            (response.ErrorCode, response.ErrorMessage)
        );
        Assert.Equal([0, 2], response.RecordErrors.Select(static error => error.BatchIndex));
        Assert.StartsWith(
            "Timestamp 5 of message with offset 2 is out of range. ",
            response.RecordErrors[1].BatchIndexErrorMessage,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task A_response_names_ten_thousand_bad_records_and_counts_them_all()
    {
        using var client = await shared.Broker.ConnectAsync();
        await client.CreateTopicAsync(_topic, 1, ("cleanup.policy", "compact"));
        var batch = new RecordBatchBuilder();
        for (var i = 0; i < 10_001; i++)
            batch.Append(1, default, default);

        var response = await client.ProduceAsync(_topic, batch.ToArray());

        Assert.Equal(10_000, response.RecordErrors.Count);
        Assert.Contains("due to 10001 record errors", response.ErrorMessage, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(0, 3)]
    [InlineData(5, 5)]
    [InlineData(10_000, 9)]
    public void Record_error_messages_are_built_only_while_they_fit_in_the_response(int room, int made)
    {
        var batch = new RecordBatchBuilder();
        for (var i = 0; i < 9; i++)
            batch.Append(1, default, default);
        var rules = new BatchValidationRules
        {
            BatchBytesMax = 1 << 20,
            DecompressedBytesMax = 1 << 20,
            RequireKeys = true,
        };

        var rejection = BatchRejection.Of(
            BatchValidationResult.KeyMissing,
            batch.ToArray(),
            rules,
            new TopicPartition(_topic, 0),
            room
        );

        Assert.Equal(made, rejection.RecordErrors.Count);
        Assert.Contains("due to 9 record errors", rejection.Message, StringComparison.Ordinal);
        Assert.Contains("batchIndex=2", rejection.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Lz4_frames_with_linked_blocks_are_refused_since_java_clients_cannot_read_them()
    {
        using var client = await shared.Broker.ConnectAsync();
        await client.CreateTopicAsync(_topic);
        var linked = Batches.Of(new RecordBatchOptions { Codec = CompressionCodec.Lz4 }, "x");
        linked[RecordBatchHeader.Bytes + 4] &= 0xDF;
        linked[RecordBatchHeader.Bytes + 6] = (byte)(
            XXH32.DigestOf(linked.AsSpan(RecordBatchHeader.Bytes + 4, 2)) >> 8
        );
        BinaryPrimitives.WriteUInt32BigEndian(linked.AsSpan(17), RecordBatch.ComputeCrc(linked));

        var response = await client.ProduceAsync(_topic, linked);

        Assert.Equal(ErrorCode.UnknownServerError, response.ErrorCode);
        Assert.Contains("independent blocks", response.ErrorMessage, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Log_append_time_is_stamped_and_reported()
    {
        using var client = await shared.Broker.ConnectAsync();
        await client.CreateTopicAsync(_topic, 1, ("message.timestamp.type", "LogAppendTime"));

        var response = await client.ProduceAsync(_topic, new RecordBatchBuilder().Append(5, default, "v"u8).ToArray());
        var fetched = (
            await client.RoundTripAsync<FetchRequest, FetchResponse>(Batches.Fetch(_topic, 0, 0), 11)
        ).Only();

        Assert.InRange(response.LogAppendTimeMs, 1_600_000_000_000, long.MaxValue);
        var header = new RecordBatchHeader(fetched.Records.Bytes.Span);
        Assert.Equal(
            (TimestampType.LogAppendTime, response.LogAppendTimeMs),
            (header.TimestampType, header.MaxTimestamp)
        );
        Assert.Equal(["v"], fetched.Values());
    }

    [Fact]
    public async Task The_topic_codec_overrides_the_producer_codec()
    {
        using var client = await shared.Broker.ConnectAsync();
        await client.CreateTopicAsync(_topic, 1, ("compression.type", "gzip"));

        await client.ProduceAsync(
            _topic,
            Batches.Of(new RecordBatchOptions { Codec = CompressionCodec.Lz4 }, "a", "b")
        );
        var fetched = (
            await client.RoundTripAsync<FetchRequest, FetchResponse>(Batches.Fetch(_topic, 0, 0), 11)
        ).Only();

        Assert.Equal(CompressionCodec.Gzip, new RecordBatchHeader(fetched.Records.Bytes.Span).Codec);
        Assert.Equal(["a", "b"], fetched.Values());
    }

    [Theory]
    [InlineData(10_000, false)]
    [InlineData(300_000, false)]
    [InlineData(10_000, true)]
    public async Task Recompression_leaves_the_socket_thread_and_keeps_the_order(int bytes, bool isQueueFull)
    {
        await using var broker = await TestBroker.StartAsync();
        using var client = await broker.ConnectAsync();
        await client.CreateTopicAsync(_topic, 1, ("compression.type", "gzip"));
        broker.Blocking.IsFull = isQueueFull;
        string[] values = [new('a', bytes), "b", new('c', bytes), "d"];
        var offered = broker.Blocking.Offered;

        foreach (var value in values)
            await client.SendAsync(Batches.Produce(_topic, 0, Batches.Of(value)), 9);
        for (var i = 0; i < values.Length; i++)
            Assert.Equal(i, (await client.ReadAsync<ProduceResponse>()).Only().BaseOffset);

        Assert.Equal(2, broker.Blocking.Offered - offered);
        broker.Blocking.IsFull = false;
        var fetched = (
            await client.RoundTripAsync<FetchRequest, FetchResponse>(Batches.Fetch(_topic, 0, 0), 11)
        ).Only();
        Assert.Equal(CompressionCodec.Gzip, new RecordBatchHeader(fetched.Records.Bytes.Span).Codec);
        Assert.Equal(values, fetched.Values());
    }

    [Theory]
    [InlineData("zstd", "19", 1)]
    [InlineData("lz4", "17", 1)]
    [InlineData("zstd", "3", 0)]
    [InlineData("lz4", "9", 0)]
    public async Task A_small_request_leaves_the_socket_thread_only_at_a_high_level(string type, string level, int jobs)
    {
        await using var broker = await TestBroker.StartAsync();
        using var client = await broker.ConnectAsync();
        await client.CreateTopicAsync(_topic, 1, ("compression.type", type), ($"compression.{type}.level", level));
        var value = new string('a', 100_000);
        var offered = broker.Blocking.Offered;

        await client.ProduceAsync(_topic, Batches.Of(new RecordBatchOptions { Codec = CompressionCodec.Gzip }, value));

        Assert.Equal(jobs, broker.Blocking.Offered - offered);
        var fetched = (
            await client.RoundTripAsync<FetchRequest, FetchResponse>(Batches.Fetch(_topic, 0, 0), 11)
        ).Only();
        Assert.Equal([value], fetched.Values());
    }

    [Theory]
    [InlineData("gzip", CompressionCodec.None, ErrorCode.None)]
    [InlineData("uncompressed", CompressionCodec.Gzip, ErrorCode.None)]
    [InlineData("producer", CompressionCodec.None, ErrorCode.RecordListTooLarge)]
    public async Task A_batch_must_fit_a_segment_before_or_after_recompression(
        string type,
        CompressionCodec codec,
        ErrorCode expected
    )
    {
        using var client = await shared.Broker.ConnectAsync();
        await client.CreateTopicAsync(_topic, 1, ("compression.type", type), ("segment.bytes", "2048"));
        var batch = Batches.Of(new RecordBatchOptions { Codec = codec }, new string('a', 20_000));

        await client.SendAsync(Batches.Produce(_topic, 0, batch), 9);

        Assert.Equal(expected, (await client.ReadAsync<ProduceResponse>()).Only().ErrorCode);
    }

    [Fact]
    public async Task Zstd_needs_version_7()
    {
        using var client = await shared.Broker.ConnectAsync();
        await client.CreateTopicAsync(_topic);
        var request = Batches.Produce(
            _topic,
            0,
            Batches.Of(new RecordBatchOptions { Codec = CompressionCodec.Zstd }, "a")
        );

        var old = await client.RoundTripAsync<ProduceRequest, ProduceResponse>(request, 6);
        var current = await client.RoundTripAsync<ProduceRequest, ProduceResponse>(request, 7);

        Assert.Equal(ErrorCode.UnsupportedCompressionType, old.Only().ErrorCode);
        Assert.Equal(ErrorCode.None, current.Only().ErrorCode);
    }

    [Fact]
    public async Task A_retried_idempotent_batch_gets_its_first_offset_and_a_gap_is_refused()
    {
        using var client = await shared.Broker.ConnectAsync();
        await client.CreateTopicAsync(_topic);
        var init = await client.RoundTripAsync<InitProducerIdRequest, InitProducerIdResponse>(
            new InitProducerIdRequest { TransactionalId = null },
            4
        );

        byte[] Batch(int sequence) =>
            Batches.Of(
                new RecordBatchOptions
                {
                    ProducerId = init.ProducerId,
                    ProducerEpoch = init.ProducerEpoch,
                    BaseSequence = sequence,
                },
                "a",
                "b"
            );

        Assert.Equal(0, (await client.ProduceAsync(_topic, Batch(0))).BaseOffset);
        Assert.Equal(2, (await client.ProduceAsync(_topic, Batch(2))).BaseOffset);
        Assert.Equal(0, (await client.ProduceAsync(_topic, Batch(0))).BaseOffset);
        Assert.Equal(ErrorCode.OutOfOrderSequenceNumber, (await client.ProduceAsync(_topic, Batch(9))).ErrorCode);
        var producers = await client.RoundTripAsync<DescribeProducersRequest, DescribeProducersResponse>(
            new DescribeProducersRequest
            {
                Topics = [new DescribeProducersRequest.TopicRequest { Name = _topic, PartitionIndexes = [0] }],
            },
            0
        );
        var producer = Assert.Single(producers.Topics[0].Partitions[0].ActiveProducers);
        Assert.Equal((init.ProducerId, 3), (producer.ProducerId, producer.LastSequence));
    }

    [Fact]
    public async Task Only_what_is_appended_counts_as_received()
    {
        await using var broker = await TestBroker.StartAsync();
        using var client = await broker.ConnectAsync();
        await client.CreateTopicAsync(_topic);
        var batch = Batches.Of(
            new RecordBatchOptions
            {
                ProducerId = 7,
                ProducerEpoch = 0,
                BaseSequence = 0,
            },
            "a",
            "b"
        );
        var ahead = Batches.Of(
            new RecordBatchOptions
            {
                ProducerId = 7,
                ProducerEpoch = 0,
                BaseSequence = 9,
            },
            "c"
        );

        Assert.Equal(ErrorCode.None, (await client.ProduceAsync(_topic, batch)).ErrorCode);
        Assert.Equal(ErrorCode.None, (await client.ProduceAsync(_topic, batch)).ErrorCode);
        Assert.Equal(ErrorCode.OutOfOrderSequenceNumber, (await client.ProduceAsync(_topic, ahead)).ErrorCode);

        Assert.Equal(batch.Length, broker.Metrics.ReceivedBytes);
    }

    [Fact]
    public async Task Version_13_names_topics_by_id()
    {
        using var client = await shared.Broker.ConnectAsync();
        await client.CreateTopicAsync(_topic);
        Assert.True(shared.Broker.Cluster.Image.TryGetTopic(_topic, out var topic));
        var known = Batches.Produce("", 0, Batches.Of("x"));
        known.TopicData[0].TopicId = topic.Id;
        var unknown = Batches.Produce("", 0, Batches.Of("x"));
        unknown.TopicData[0].TopicId = Guid.NewGuid();

        Assert.Equal(
            ErrorCode.None,
            (await client.RoundTripAsync<ProduceRequest, ProduceResponse>(known, 13)).Only().ErrorCode
        );
        Assert.Equal(
            ErrorCode.UnknownTopicId,
            (await client.RoundTripAsync<ProduceRequest, ProduceResponse>(unknown, 13)).Only().ErrorCode
        );
    }

    [Fact]
    public async Task Buffers_borrowed_by_a_request_are_returned()
    {
        await using var broker = await TestBroker.StartAsync();
        using var client = await broker.ConnectAsync();
        await client.CreateTopicAsync(_topic);

        for (var i = 0; i < 20; i++)
            await client.ProduceAsync(_topic, Batches.Of("x"));
        await client.ProduceAsync(_topic, Batches.Of(new string('x', 200)), acks: 7);

        Assert.Equal(0, broker.Connections.RequestMemory.HeldBytes);
        Assert.Equal(0, broker.Handlers.Deadlines.Count);
    }

    private static ProduceRequest.TopicProduceData Topic(
        string name,
        params (int Partition, byte[] Batch)[] partitions
    ) =>
        new()
        {
            Name = name,
            PartitionData =
            [
                .. partitions.Select(static row => new ProduceRequest.PartitionProduceData
                {
                    Index = row.Partition,
                    Records = new WireRecords(row.Batch),
                }),
            ],
        };
}
