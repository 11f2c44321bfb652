using RaftLog.Coordination.Metadata;
using RaftLog.Coordination.Transactions;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Server.Tests.KafkaApi.Handlers.Admin;
using RaftLog.Server.Tests.Security.Authorization;
using static RaftLog.Server.Tests.CoordinatorRuntime.Transactions.TransactionRequests;

namespace RaftLog.Server.Tests.CoordinatorRuntime.Transactions;

/// <summary>The APIs of transactions on one broker, which has the topics "a" and "b".</summary>
public sealed class TransactionApiTests : IAsyncLifetime
{
    private TransactionCluster _cluster = null!; // set by InitializeAsync

    public async ValueTask InitializeAsync()
    {
        _cluster = await TransactionCluster.StartAsync(1);
        await _cluster.CreateAsync("a", 1);
        await _cluster.CreateAsync("b", 1);
    }

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [Theory]
    [InlineData(false, 0)]
    [InlineData(true, 3)]
    public async Task Transactions_end_alike_in_all_their_partitions(bool isV2, short lastEpoch)
    {
        var producer = await RawProducer.StartAsync(_cluster, isV2);

        foreach (var value in "123")
        {
            await producer.SendAsync("a", $"{value}");
            await producer.SendAsync("b", $"{value}");
            await producer.EndAsync(commits: value != '2');
        }

        Assert.Equal(("1 (2) 3", "1 (2) 3"), (await _cluster.SettledAsync("a"), await _cluster.SettledAsync("b")));
        Assert.Equal(lastEpoch, producer.Identity.Epoch);
    }

    [Fact]
    public async Task A_batch_outside_its_transaction_is_refused_in_the_words_of_its_version()
    {
        var producer = await RawProducer.StartAsync(_cluster, isV2: false);
        await producer.SendAsync("a", "1");

        Assert.Equal(ErrorCode.InvalidTxnState, await producer.TryProduceAsync("b", "not added", 10));
        Assert.Equal(
            ErrorCode.None,
            await _cluster.ErrorAsync<AddPartitionsToTxnResponse>(Verify(producer.Id, producer.Identity, "a"), 4)
        );
        Assert.Equal(
            ErrorCode.InvalidTxnState,
            await _cluster.ErrorAsync<AddPartitionsToTxnResponse>(Verify(producer.Id, producer.Identity, "b"), 4)
        );
        Assert.Equal(
            ErrorCode.TransactionAbortable,
            await _cluster.ErrorAsync<AddPartitionsToTxnResponse>(Verify(producer.Id, producer.Identity, "b"), 5)
        );
        await producer.EndAsync(commits: true);
        await producer.UntilAsync(TransactionStatus.CompleteCommit);
        Assert.Equal(ErrorCode.TransactionAbortable, await producer.TryProduceAsync("a", "late", 11));
        Assert.Equal(("1", ""), (await _cluster.SettledAsync("a"), await _cluster.SettledAsync("b")));
    }

    [Fact]
    public async Task A_successor_aborts_the_open_transaction_and_fences_its_producer_in_every_version()
    {
        var zombie = await RawProducer.StartAsync(_cluster, isV2: false);
        await zombie.SendAsync("a", "old");

        var successor = await RawProducer.StartAsync(_cluster, isV2: true);
        await successor.SendAsync("a", "new");
        await successor.EndAsync(commits: true);

        Assert.Equal(ErrorCode.InvalidProducerEpoch, await zombie.TryProduceAsync("a", "x", 11));
        Assert.Equal(ErrorCode.InvalidProducerEpoch, await zombie.TryProduceAsync("b", "x", 12));
        Assert.Equal(
            ErrorCode.InvalidProducerEpoch,
            await _cluster.ErrorAsync<InitProducerIdResponse>(Init(zombie.Id, zombie.Identity), 3)
        );
        Assert.Equal(
            ErrorCode.ProducerFenced,
            await _cluster.ErrorAsync<InitProducerIdResponse>(Init(zombie.Id, zombie.Identity), 4)
        );
        for (short version = 0; version <= 5; version++)
        {
            var fenced = version < 2 ? ErrorCode.InvalidProducerEpoch : ErrorCode.ProducerFenced;
            Assert.Equal(
                fenced,
                await _cluster.ErrorAsync<EndTxnResponse>(End(zombie.Id, zombie.Identity, commits: true), version)
            );
            if (version <= 4)
                Assert.Equal(
                    fenced,
                    await _cluster.ErrorAsync<AddOffsetsToTxnResponse>(
                        AddOffsets(zombie.Id, zombie.Identity, "g"),
                        version
                    )
                );
            if (version <= 3)
                Assert.Equal(
                    fenced,
                    await _cluster.ErrorAsync<AddPartitionsToTxnResponse>(Add(zombie.Id, zombie.Identity, "a"), version)
                );
        }

        Assert.Equal("(old) new", await _cluster.SettledAsync("a"));
    }

    [Fact]
    public async Task Partitions_join_all_or_none()
    {
        var producer = await RawProducer.StartAsync(_cluster, isV2: false);

        var response = await _cluster.RoundTripAsync<AddPartitionsToTxnResponse>(
            Add(producer.Id, producer.Identity, "a", "nowhere", TopicNames.TransactionState),
            3
        );

        Assert.Equal(
            [ErrorCode.OperationNotAttempted, ErrorCode.UnknownTopicOrPartition, ErrorCode.TopicAuthorizationFailed],
            ResponseInspector.CodesIn(response.ResultsByTopicV3AndBelow)
        );
        Assert.Empty((await producer.UntilAsync(TransactionStatus.Empty)).Topics);
    }

    [Fact]
    public async Task A_transaction_that_times_out_is_aborted_and_its_producer_can_recover()
    {
        var producer = await RawProducer.StartAsync(_cluster, isV2: false, timeoutMs: 1);
        await producer.AddAsync("a");

        await producer.UntilAsync(TransactionStatus.CompleteAbort);

        Assert.Equal(ErrorCode.InvalidProducerEpoch, await producer.TryProduceAsync("a", "late", 11));
        Assert.True(_cluster.Nodes.Log.HasMessage("Aborting the transaction of tx: it timed out after 1 ms"));
        Assert.Equal(
            ErrorCode.InvalidTransactionTimeout,
            await _cluster.ErrorAsync<InitProducerIdResponse>(Init(producer.Id, producer.Identity, LongMs + 1), 5)
        );
        await producer.InitAsync();
        await producer.SendAsync("a", "again");
        await producer.EndAsync(commits: true);
        Assert.Equal("again", await _cluster.SettledAsync("a"));
    }

    [Fact]
    public async Task The_commit_of_a_timed_out_transaction_fences_a_Kafka_client()
    {
        var producer = await RawProducer.StartAsync(_cluster, isV2: true, timeoutMs: 1);
        await producer.AddAsync("a");
        await producer.UntilAsync(TransactionStatus.CompleteAbort);

        var error = await _cluster.ErrorAsync<EndTxnResponse>(End(producer.Id, producer.Identity, commits: true), 5);

        Assert.Equal(ErrorCode.ProducerFenced, error);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_deleted_topic_does_not_keep_a_transaction_from_completing(bool isCreatedAgain)
    {
        var producer = await RawProducer.StartAsync(_cluster, isV2: true);
        await producer.SendAsync("a", "1");
        await producer.SendAsync("b", "1");
        Assert.Equal(
            ErrorCode.None,
            await _cluster.ErrorAsync<DeleteTopicsResponse>(AdminRequests.DeleteByName("b"), 6)
        );
        if (isCreatedAgain)
            await _cluster.CreateAsync("b", 1);

        await producer.EndAsync(commits: true);

        await producer.UntilAsync(TransactionStatus.CompleteCommit);
        Assert.Equal("1", await _cluster.SettledAsync("a"));
    }

    [Fact]
    public async Task Transactions_are_described_listed_and_counted()
    {
        var (done, open) = (
            await RawProducer.StartAsync(_cluster, isV2: true, "done"),
            await RawProducer.StartAsync(_cluster, isV2: false, "open")
        );
        await done.SendAsync("a", "1");
        await done.EndAsync(commits: true);
        await done.UntilAsync(TransactionStatus.CompleteCommit);
        await open.SendAsync("b", "1");
        Assert.Equal(
            ErrorCode.None,
            await _cluster.ErrorAsync<AddOffsetsToTxnResponse>(AddOffsets(open.Id, open.Identity, "g"), 4)
        );

        var described = await open.UntilAsync(TransactionStatus.Ongoing);
        Assert.Equal((open.Identity.Id, LongMs), (described.ProducerId, described.TransactionTimeoutMs));
        Assert.Equal(
            [(TopicNames.ConsumerOffsets, 0), ("b", 0)],
            described.Topics.Select(static topic => (topic.Topic, topic.Partitions.Single()))
        );
        Assert.Equal(
            ErrorCode.TransactionalIdNotFound,
            await _cluster.ErrorAsync<DescribeTransactionsResponse>(
                new DescribeTransactionsRequest { TransactionalIds = ["?"] },
                0
            )
        );
        Assert.Equal("done open", await ListAsync(new()));
        Assert.Equal("open Bored", await ListAsync(new() { StateFilters = ["Ongoing", "Dead", "Bored"] }));
        Assert.Equal("done", await ListAsync(new() { ProducerIdFilters = [done.Identity.Id] }));
        Assert.Equal("open", await ListAsync(new() { TransactionalIdPattern = "o.*" }));
        Assert.Equal("", await ListAsync(new() { DurationFilter = LongMs }));
        Assert.Equal(
            nameof(ErrorCode.InvalidRegularExpression),
            await ListAsync(new() { TransactionalIdPattern = "(" })
        );

        using var http = new HttpClient();
        var scraped = await http.GetStringAsync(
            new Uri($"http://127.0.0.1:{_cluster.Nodes[1].AdminEndpoint.Port}/metrics"),
            TestContext.Current.CancellationToken
        );
        string[] series =
        [
            "raftlog_transactions_total{outcome=\"committed\"} 1",
            "raftlog_transactions_open 1",
            "raftlog_transactional_ids 2",
            "raftlog_partition_last_stable_offset{topic=\"b\",partition=\"0\"} 0",
            "raftlog_partition_high_watermark_offset{topic=\"b\",partition=\"0\"} 1",
        ];
        Assert.Empty(series.Except(scraped.Split('\n')));
    }

    [Fact]
    public async Task An_id_pattern_that_exceeds_the_work_budget_is_rejected()
    {
        ListTransactionsRequest expensive = new() { TransactionalIdPattern = "(.*[0-7](.?){20}){40}" };
        await RawProducer.StartAsync(_cluster, isV2: true, "short");
        Assert.Equal("", await ListAsync(expensive));

        for (var i = 0; i < 4; i++)
            await RawProducer.StartAsync(_cluster, isV2: true, new string('7', 30_000 + i));

        Assert.Equal(nameof(ErrorCode.InvalidRegularExpression), await ListAsync(expensive));
    }

    [Fact]
    public async Task An_operator_can_abort_but_not_commit_in_a_partition_and_is_audited()
    {
        var producer = await RawProducer.StartAsync(_cluster, isV2: true);
        await producer.SendAsync("a", "1");

        Assert.Equal(
            ErrorCode.InvalidRequest,
            await _cluster.ErrorAsync<WriteTxnMarkersResponse>(Marker(producer.Identity, "a", commits: true), 1)
        );
        Assert.Equal(
            ErrorCode.InvalidTxnState,
            await _cluster.ErrorAsync<WriteTxnMarkersResponse>(Marker(producer.Identity, "b"), 1)
        );
        Assert.Equal(
            ErrorCode.None,
            await _cluster.ErrorAsync<WriteTxnMarkersResponse>(Marker(producer.Identity, "a"), 2)
        );

        Assert.Equal("(1)", await _cluster.SettledAsync("a"));
        Assert.True(
            _cluster.Nodes.Log.HasMessage(
                $"WriteTxnMarkers partition a-0 (abort the transaction of producer {producer.Identity.Id}): None"
            )
        );
    }

    private async Task<string> ListAsync(ListTransactionsRequest request)
    {
        var response = await _cluster.RoundTripAsync<ListTransactionsResponse>(request, 2);
        return ResponseInspector.ErrorsIn(response)
            + string.Join(
                ' ',
                response
                    .TransactionStates.Select(static row => row.TransactionalId)
                    .Order()
                    .Concat(response.UnknownStateFilters)
            );
    }
}
