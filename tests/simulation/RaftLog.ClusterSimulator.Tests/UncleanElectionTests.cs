using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Records;
using RaftLog.Storage.Node;

namespace RaftLog.ClusterSimulator.Tests;

/// <summary>
/// ADR 0013, end to end: a partition on brokers 1, 7 and 8 loses the last two, while the metadata group on 1, 2 and 3
/// stays available.
/// </summary>
public sealed class UncleanElectionTests
{
    private static readonly TopicPartition Orders = new("orders", 0);

    [Fact]
    public Task A_partition_resumes_from_the_survivor_and_rebuilds_its_replicas_on_empty_brokers() =>
        SimulateAsync(async () =>
        {
            var cluster = await WithRecordsAsync(5);
            await cluster.LoseAsync(7, 8);

            await ElectSuccessfullyAsync(cluster);

            Assert.Equal(5, await ProduceAsync(cluster, records: 2));
            Assert.True(cluster.Log.HasMessage("orders-0 has lost its majority and continues from broker 1's replica"));
            Assert.True(
                cluster.Log.HasMessage(
                    "orders-0 has permanently lost its majority and continues from this broker's replica alone"
                )
            );
            Assert.Equal(ErrorCode.ElectionNotNeeded, (await ElectAsync(cluster)).Error);
            cluster.Wipe(7);
            cluster.Wipe(8);
            await cluster.StartAllAsync(7, 8);
            await WholeAsync(cluster, records: 7);
        });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public Task A_partition_whose_only_replica_is_lost_restarts_empty_when_it_is_named(bool isReplaced) =>
        SimulateAsync(async () =>
        {
            var cluster = await ScenarioCluster.FormedAsync(3);
            await cluster.StartAsync(7);
            await cluster.CreateAsync(Orders.Topic, 7);
            await ProduceAsync(cluster, records: 5);
            await cluster.LoseAsync(7);
            cluster.Wipe(7);
            if (isReplaced)
                await cluster.StartAsync(7);
            else
                await cluster.DecideAsync(static machine => machine.DecideUnregisterBroker(new NodeId(7)));

            await EventuallyAsync(async () => (await ElectAsync(cluster)).Error == ErrorCode.None);

            Assert.Equal(0, await ProduceAsync(cluster, records: 2));
        });

    [Fact]
    public Task Returning_old_replicas_give_up_their_logs_and_are_refilled() =>
        SimulateAsync(async () =>
        {
            var cluster = await WithRecordsAsync(5);
            await cluster.LoseAsync(7, 8);
            await ElectSuccessfullyAsync(cluster);
            Assert.Equal(5, await ProduceAsync(cluster, records: 2));

            await cluster.StartAllAsync(7, 8);

            await WholeAsync(cluster, records: 7);
            Assert.All([7, 8], id =>
                Assert.Single(cluster.DiskOf(id).ListDirectories(DataDirectory.QuarantineDirectory))
            );
        });

    [Fact]
    public Task An_old_disk_of_the_survivor_does_not_start_the_partition_over() =>
        SimulateAsync(async () =>
        {
            var cluster = await WithRecordsAsync(5);
            cluster.Kill(1);
            var old = cluster.DiskOf(1).Clone();
            await cluster.StartAsync(1);
            await cluster.LoseAsync(7, 8);
            await ElectSuccessfullyAsync(cluster);
            Assert.Equal(5, await ProduceAsync(cluster, records: 2));
            await cluster.StartAllAsync(7, 8);
            await WholeAsync(cluster, records: 7);

            cluster.Kill(1);
            cluster.Mount(1, old);
            await cluster.StartAsync(1);

            await WholeAsync(cluster, records: 7);
            Assert.Single(cluster.DiskOf(1).ListDirectories(DataDirectory.QuarantineDirectory));
        });

    [Fact]
    public Task Old_disks_serve_nothing_while_the_survivor_is_away() =>
        SimulateAsync(async () =>
        {
            var cluster = await WithRecordsAsync(5);
            await cluster.LoseAsync(7, 8);
            await ElectSuccessfullyAsync(cluster);
            Assert.Equal(5, await ProduceAsync(cluster, records: 2));
            cluster.Kill(1);

            await cluster.StartAllAsync(7, 8);

            await EventuallyAsync(() =>
                new[] { 7, 8 }.All(id => cluster[id].Node.Host.TryGet(Orders, out var replica) && replica.IsRefilling)
            );
            var ready = await cluster[7].GetAsync("/readyz?verbose");
            Assert.Contains(
                "[!] storage: recovering, may lack records until resynchronized by a leader: orders-0\n",
                ready.Text,
                StringComparison.Ordinal
            );
            Assert.Equal("1", await cluster[7].GaugeAsync("raftlog_partitions_refilling"));
            Assert.Equal(1, cluster.Image(2).TopicsByName["orders"].Partitions[0].Leader.Value);
            await cluster.StartAsync(1);
            await WholeAsync(cluster, records: 7);
        });

    [Fact]
    public Task An_unclean_election_of_all_partitions_skips_those_with_a_majority() =>
        SimulateAsync(async () =>
        {
            var cluster = await WithRecordsAsync(1);
            await cluster[2]
                .Member.Metadata.CreateInternalTopicAsync("__consumer_offsets", TestContext.Current.CancellationToken);
            await cluster.MoveAsync(new TopicPartition("__consumer_offsets", 4), 2, 7, 8);
            await cluster.LoseAsync(7, 8);

            var response = await AskAsync(
                cluster,
                new()
                {
                    ElectionType = 1,
                    TopicPartitions = null,
                    TimeoutMs = 20_000,
                }
            );

            var rows = response.ReplicaElectionResults.SelectMany(static t =>
                t.PartitionResult.Select(row => (t.Topic, row.PartitionId, row.ErrorCode))
            );
            Assert.Contains(("orders", 0, ErrorCode.None), rows);
            Assert.Contains(("__consumer_offsets", 4, ErrorCode.None), rows);
            var image = cluster.Image(await cluster.ControllerAsync());
            Assert.All(image.TopicsByName.Values.SelectMany(static topic => topic.Partitions), static p =>
                Assert.Equal(p.Assignment.Count(static r => r.Node.Value >= 7) >= 2, p.Survivor is not null)
            );
        });

    private static async Task<ScenarioCluster> WithRecordsAsync(int count)
    {
        var cluster = new ScenarioCluster(3);
        await cluster.StartAllAsync(1, 2, 3);
        await cluster.StartAllAsync(7, 8);
        await cluster.CreateAsync(Orders.Topic, 1, 7, 8);
        Assert.Equal(0, await ProduceAsync(cluster, count));

        // The other two replicas can commit without the future survivor, so wait until it has caught up.
        await EventuallyAsync(() =>
            cluster[1].Node.Host.TryGet(Orders, out var replica) && replica.Status.HighWatermark.Value == count
        );
        return cluster;
    }

    private static async Task ElectSuccessfullyAsync(ScenarioCluster cluster)
    {
        var (error, message) = await ElectAsync(cluster);
        Assert.Equal(ErrorCode.None, error);
        Assert.Matches(@"^Records starting at offset \d+ may be lost\.", message);
    }

    private static async Task<(ErrorCode Error, string? Message)> ElectAsync(ScenarioCluster cluster)
    {
        var request = RecoverySteps.UncleanElectionOf(Orders.Topic);
        var row = Assert.Single(
            Assert.Single((await AskAsync(cluster, request)).ReplicaElectionResults).PartitionResult
        );
        return (row.ErrorCode, row.ErrorMessage);
    }

    private static async Task<ElectLeadersResponse> AskAsync(ScenarioCluster cluster, ElectLeadersRequest request)
    {
        using var client = cluster[2].Connect();
        return await client.RoundTripAsync<ElectLeadersRequest, ElectLeadersResponse>(request, 2);
    }

    /// <summary>
    /// Produces to the current leader as a new idempotent producer, so a retried batch is written once. Returns the
    /// first offset.
    /// </summary>
    private static async Task<long> ProduceAsync(ScenarioCluster cluster, int records)
    {
        var producer = new RecordBatchOptions
        {
            ProducerId = cluster.NewProducerId(),
            ProducerEpoch = 0,
            BaseSequence = 0,
        };
        var batch = BatchOf(producer, [.. Enumerable.Range(0, records).Select(static i => $"v{i}")]);
        ProduceResponse.PartitionProduceResponse response = new();
        await EventuallyAsync(async () =>
        {
            if (cluster.LeaderOf(Orders.Topic) is not { } leader)
                return false;
            using var client = leader.Connect();
            response = await client.ProduceAsync(Orders.Topic, batch);
            return response.ErrorCode != ErrorCode.NotLeaderOrFollower;
        });
        Assert.Equal(ErrorCode.None, response.ErrorCode);
        return response.BaseOffset;
    }

    private static async Task WholeAsync(ScenarioCluster cluster, int records)
    {
        await EventuallyAsync(() =>
            cluster.Image(2).TopicsByName["orders"].Partitions[0] is { HasTarget: false, State.InSync.Length: 3 }
        );
        await EventuallyAsync(() =>
            new[] { 1, 7, 8 }.All(id =>
                cluster[id].Node.Host.TryGet(Orders, out var replica)
                && replica.Status.HighWatermark.Value == records
                && !replica.IsRefilling
            )
        );
    }
}
