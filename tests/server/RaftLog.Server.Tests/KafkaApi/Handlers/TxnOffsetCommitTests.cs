using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Server.Tests.CoordinatorRuntime.Groups;
using RaftLog.Server.Tests.CoordinatorRuntime.Transactions;

namespace RaftLog.Server.Tests.KafkaApi.Handlers;

/// <summary>Transactional offset commits, with real group and transaction coordinators.</summary>
public sealed class TxnOffsetCommitTests : IAsyncLifetime
{
    private TransactionCluster _cluster = null!; // set by InitializeAsync
    private OffsetProducer _producer = null!; // set by InitializeAsync

    public async ValueTask InitializeAsync()
    {
        _cluster = await TransactionCluster.StartAsync(brokers: 1);
        _producer = await OffsetProducer.StartAsync(_cluster);
        await _producer.InitAsync();
    }

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [Fact]
    public async Task Offsets_share_the_fate_of_their_transaction_in_every_version()
    {
        for (_producer.Version = 0; _producer.Version <= 5; _producer.Version++)
        {
            await _producer.SendAsync(_producer.Version);
            Assert.True(await _producer.IsUnstableAsync());
            await _producer.EndAsync(commits: true);
            await _producer.SendAsync(99);
            await _producer.EndAsync(commits: false);

            Assert.Equal(_producer.Version, await _producer.StablePositionAsync());
        }
    }

    [Theory]
    [InlineData(3, ErrorCode.InvalidTxnState)]
    [InlineData(4, ErrorCode.TransactionAbortable)]
    [InlineData(5, ErrorCode.InvalidProducerEpoch)]
    public async Task Offsets_that_come_after_their_transaction_has_ended_are_refused(short version, ErrorCode expected)
    {
        _producer.Version = version;
        var epoch = _producer.Identity.Epoch;
        await _producer.SendAsync(1);
        await _producer.EndAsync(commits: true);
        Assert.Equal(1, await _producer.StablePositionAsync());

        Assert.Equal([expected], await _producer.TrySendAsync(2, request => request.ProducerEpoch = epoch));
        Assert.False(await _producer.IsUnstableAsync());
    }

    [Fact]
    public async Task A_successor_aborts_the_offsets_of_a_producer_and_fences_it()
    {
        await _producer.SendAsync(1);

        await new OffsetProducer(_cluster).InitAsync();

        Assert.Equal([ErrorCode.InvalidProducerEpoch], await _producer.TrySendAsync(2));
        Assert.Equal(-1, await _producer.StablePositionAsync());
    }

    [Fact]
    public async Task A_producer_of_another_cluster_is_rejected_before_any_transaction_has_run()
    {
        await using var empty = await TransactionCluster.StartAsync(brokers: 1);
        var stranger = await OffsetProducer.StartAsync(empty);
        stranger.Version = 5;

        Assert.Equal([ErrorCode.InvalidProducerIdMapping], await stranger.TrySendAsync(1));
    }

    [Fact]
    public async Task Request_errors_are_reported_per_partition_and_the_rest_is_applied()
    {
        await _producer.SendAsync(1);

        Assert.Equal(
            [ErrorCode.UnknownTopicOrPartition, ErrorCode.None, ErrorCode.OffsetMetadataTooLarge],
            await _producer.TrySendAsync(2, static request =>
            {
                request.Topics[0].Partitions.Add(new() { CommittedMetadata = new string('m', 5000) });
                request.Topics.Insert(0, new() { Name = "absent", Partitions = [new()] });
            })
        );
        Assert.Equal(
            [ErrorCode.InvalidGroupId],
            await _producer.TrySendAsync(3, static request => request.GroupId = "")
        );
        Assert.Equal(
            [ErrorCode.UnknownMemberId],
            await _producer.TrySendAsync(3, static request => (request.MemberId, request.GenerationId) = ("gone", 1))
        );
        Assert.Equal(
            [ErrorCode.InvalidProducerIdMapping],
            await _producer.TrySendAsync(3, static request => request.TransactionalId = "another")
        );
        Assert.Equal(
            [ErrorCode.InvalidProducerIdMapping],
            await _producer.TrySendAsync(3, static request => request.ProducerId = -1)
        );
        await _producer.EndAsync(commits: true);

        Assert.Equal(2, await _producer.StablePositionAsync());
    }

    [Fact]
    public async Task A_broker_that_has_just_started_does_not_list_its_groups_and_transactions_as_empty()
    {
        await _producer.CommitAsync(1);
        await _cluster.Nodes.StopAsync(1);
        await _cluster.StartBrokerAsync(1);

        var groups = await _cluster.RoundTripAsync<ListGroupsResponse>(new ListGroupsRequest(), 4);
        var transactions = await _cluster.RoundTripAsync<ListTransactionsResponse>(new ListTransactionsRequest(), 0);

        Assert.Single(groups.Groups);
        Assert.Single(transactions.TransactionStates);
    }
}
