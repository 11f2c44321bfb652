using RaftLog.Protocol.Messages;
using RaftLog.Records;
using RaftLog.Replication.Writing;
using RaftLog.TestKit.Brokers;

namespace RaftLog.Server.Tests.KafkaApi.Handlers;

/// <summary>The client's view of a partition's transactions, which are written here without a coordinator.</summary>
public sealed class ReadCommittedTests(SharedBroker shared) : IClassFixture<SharedBroker>
{
    private readonly string _topic = shared.NewTopicName();

    [Fact]
    public async Task A_reader_waits_at_an_open_transaction_until_its_marker_and_receives_the_aborted_transactions()
    {
        var broker = shared.Broker;
        using var client = await broker.ConnectAsync();
        using var reader = await broker.ConnectAsync();
        await OpenTransactionAsync(broker, client);
        var request = Batches.Fetch(_topic, 0, 1, maxWaitMs: 3_600_000);
        request.IsolationLevel = 1;

        await reader.SendAsync(request, 11);
        await client.ProduceAsync(_topic, Batches.Of("moves the high watermark only"));
        await AbortAsync(broker);
        var fetched = (await reader.ReadAsync<FetchResponse>()).Only();

        Assert.Equal((5, 5, 4), (fetched.HighWatermark, fetched.LastStableOffset, fetched.Values().Count));
        var aborted = Assert.Single(fetched.AbortedTransactions!);
        Assert.Equal((7, 1), (aborted.ProducerId, aborted.FirstOffset));
    }

    [Theory]
    [InlineData(0, 3)]
    [InlineData(1, 1)]
    public async Task The_latest_offset_depends_on_the_isolation_level(sbyte isolation, long latest)
    {
        using var client = await shared.Broker.ConnectAsync();
        await OpenTransactionAsync(shared.Broker, client);
        var request = new ListOffsetsRequest
        {
            ReplicaId = -1,
            IsolationLevel = isolation,
            Topics = [new() { Name = _topic, Partitions = [new() { Timestamp = -1, CurrentLeaderEpoch = -1 }] }],
        };

        var response = await client.RoundTripAsync<ListOffsetsRequest, ListOffsetsResponse>(request, 7);

        Assert.Equal(latest, response.Topics[0].Partitions[0].Offset);
    }

    [Fact]
    public async Task A_producer_is_described_with_its_open_transaction_and_its_coordinators_epoch()
    {
        var broker = shared.Broker;
        using var client = await broker.ConnectAsync();
        await OpenTransactionAsync(broker, client);

        Assert.Equal((1, -1), await DescribeAsync());
        await AbortAsync(broker);
        Assert.Equal((-1, 4), await DescribeAsync());

        async Task<(long TransactionStart, int CoordinatorEpoch)> DescribeAsync()
        {
            var request = new DescribeProducersRequest { Topics = [new() { Name = _topic, PartitionIndexes = [0] }] };
            var response = await client.RoundTripAsync<DescribeProducersRequest, DescribeProducersResponse>(request, 0);
            var producer = Assert.Single(response.Topics[0].Partitions[0].ActiveProducers);
            return (producer.CurrentTxnStartOffset, producer.CoordinatorEpoch);
        }
    }

    /// <summary>Three records, of which the second opens a transaction of producer 7.</summary>
    private async Task OpenTransactionAsync(TestBroker broker, RawClient client)
    {
        await client.CreateTopicAsync(_topic);
        await client.ProduceAsync(_topic, Batches.Of("before"));
        var bytes = Batches.Of(
            new RecordBatchOptions
            {
                ProducerId = 7,
                ProducerEpoch = 0,
                BaseSequence = 0,
                IsTransactional = true,
            },
            "open"
        );
        var batch = new ProducedBatch
        {
            Payload = broker.Handlers.Payloads.Copy(bytes),
            RecordSpan = 1,
            ProducerId = 7,
            ProducerEpoch = 0,
            BaseSequence = 0,
            IsTransactional = true,
        };
        broker.PartitionOf(_topic).Produce(batch, AckLevel.None, null, 0);
        await client.ProduceAsync(_topic, Batches.Of("after"));
    }

    private Task<ProduceOutcome> AbortAsync(TestBroker broker) =>
        broker
            .PartitionOf(_topic)
            .AppendMarkerAsync(
                new TransactionMarker(ControlRecordType.Abort, 7, 0, CoordinatorEpoch: 4, TimestampMs: 1),
                MarkerKind.KeepsEpoch
            );
}
