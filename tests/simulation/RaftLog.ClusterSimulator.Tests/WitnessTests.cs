using RaftLog.Coordination.Metadata;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;

namespace RaftLog.ClusterSimulator.Tests;

/// <summary>Two replicas and a witness: any one broker may be lost, and clients see two replicas.</summary>
public sealed class WitnessTests
{
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public Task Two_replicas_tolerate_the_loss_of_any_broker_and_refill_it_when_it_returns_empty(int lost) =>
        SimulateAsync(async () =>
        {
            var cluster = await ScenarioCluster.FormedAsync(3);
            await cluster.CreateAsync("orders", 1, 2);
            await ProduceAsync(cluster, "orders", "before");

            cluster.Kill(lost);
            cluster.Wipe(lost);
            await ProduceAsync(cluster, "orders", "meanwhile");
            await cluster.StartAsync(lost);

            await EventuallyAsync(() => cluster.Brokers.All(b => IsWhole(b.Member.Metadata.Image, "orders")));
            cluster.Kill(lost == 1 ? 2 : 1);
            await ProduceAsync(cluster, "orders", "after");
            Assert.Equal(["before", "meanwhile", "after"], (await ReadAsync(cluster, "orders")).Distinct());
        });

    [Fact]
    public Task Clients_see_the_two_replicas_and_no_witness() =>
        SimulateAsync(async () =>
        {
            var cluster = await ScenarioCluster.FormedAsync(3);
            await cluster.CreateAsync("orders", 1, 2);
            await EventuallyAsync(() => cluster.Brokers.All(b => IsWhole(b.Member.Metadata.Image, "orders")));
            using var client = cluster[3].Connect();

            var metadata = await client.RoundTripAsync<MetadataRequest, MetadataResponse>(
                new MetadataRequest { Topics = [new() { Name = "orders" }] },
                9
            );
            var described = await client.RoundTripAsync<
                DescribeTopicPartitionsRequest,
                DescribeTopicPartitionsResponse
            >(
                new DescribeTopicPartitionsRequest
                {
                    Topics = [new() { Name = "orders" }],
                    ResponsePartitionLimit = 10,
                },
                0
            );
            var folders = await client.RoundTripAsync<DescribeLogDirsRequest, DescribeLogDirsResponse>(
                new DescribeLogDirsRequest { Topics = null },
                4
            );

            var partition = Assert.Single(Assert.Single(metadata.Topics).Partitions);
            Assert.Equal([1, 2], partition.ReplicaNodes);
            Assert.Equal([1, 2], partition.IsrNodes);
            Assert.Empty(partition.OfflineReplicas);
            Assert.Equal([1, 2], Assert.Single(Assert.Single(described.Topics).Partitions).ReplicaNodes);
            Assert.DoesNotContain(Assert.Single(folders.Results).Topics, static topic => topic.Name == "orders");
            Assert.NotEmpty(cluster[3].Node.Host.Witnesses.Partitions);
        });

    [Fact]
    public Task A_witness_is_added_with_the_third_broker_and_can_swap_with_a_replica() =>
        SimulateAsync(async () =>
        {
            var cluster = await ScenarioCluster.FormedAsync(2);
            using var client = cluster[1].Connect();
            var created = await client.RoundTripAsync<CreateTopicsRequest, CreateTopicsResponse>(
                new CreateTopicsRequest
                {
                    TimeoutMs = 30_000,
                    Topics =
                    [
                        new()
                        {
                            Name = "orders",
                            NumPartitions = 1,
                            ReplicationFactor = 2,
                            Assignments = [],
                            Configs = [],
                        },
                    ],
                },
                7
            );
            Assert.Equal(ErrorCode.None, Assert.Single(created.Topics).ErrorCode);
            Assert.Contains(
                "no other broker is available to host its witnesses",
                created.Topics[0].ErrorMessage,
                StringComparison.Ordinal
            );
            Assert.True(
                cluster.Log.HasMessage("Topic orders has 2 replicas, and no spare broker to host its witnesses")
            );

            await cluster.StartAsync(3);
            await EventuallyAsync(() => cluster.Brokers.All(b => IsWhole(b.Member.Metadata.Image, "orders")));
            Assert.Single(cluster[3].Node.Host.Witnesses.Partitions);

            var moved = await client.RoundTripAsync<
                AlterPartitionReassignmentsRequest,
                AlterPartitionReassignmentsResponse
            >(
                new AlterPartitionReassignmentsRequest
                {
                    TimeoutMs = 30_000,
                    Topics =
                    [
                        new() { Name = "orders", Partitions = [new() { PartitionIndex = 0, Replicas = [3, 1] }] },
                    ],
                },
                0
            );
            Assert.Equal(ErrorCode.None, Assert.Single(Assert.Single(moved.Responses).Partitions).ErrorCode);
            await EventuallyAsync(() =>
                cluster.Brokers.All(b =>
                    IsWhole(b.Member.Metadata.Image, "orders")
                    && b.Member.Metadata.Image.TopicsByName["orders"]
                        .Partitions[0]
                        .Replicas.SequenceEqual([new NodeId(3), new NodeId(1)])
                )
            );
            await EventuallyAsync(() =>
                cluster[2].Node.Host.Witnesses.Partitions.Any() && !cluster[3].Node.Host.Witnesses.Partitions.Any()
            );
            await EventuallyAsync(() =>
                !cluster[2].Node.Host.Partitions.Any() && cluster[3].Node.Host.Partitions.Any()
            );

            // After a restart, each broker reopens its replica or witness.
            cluster.Kill(2);
            await cluster.StartAsync(2);
            Assert.Single(cluster[2].Node.Host.Witnesses.Partitions);
            Assert.Empty(cluster[2].Node.Host.Partitions);
        });

    /// <summary>
    /// True if all replicas are in-sync voters, the witness votes, and no reassignment is in progress.
    /// </summary>
    private static bool IsWhole(MetadataImage image, string name)
    {
        if (!image.TryGetTopic(name, out var topic))
            return false;
        var partition = topic.Partitions[0];
        return !partition.HasTarget
            && !partition.LacksWitness
            && partition.State.IsReported
            && partition.HasExactVoters(partition.Assignment)
            && partition.State.InSync.Length == partition.Replicas.Length
            && partition.Assignment.All(image.IsReplicaLive);
    }

    /// <summary>Retries an acks=all produce until it succeeds, so duplicates are possible.</summary>
    private static async Task ProduceAsync(ScenarioCluster cluster, string topic, string value)
    {
        while (true)
        {
            using var client = cluster[await LeaderAsync(cluster, topic)].Connect();
            if ((await client.ProduceAsync(topic, BatchOf(value))).ErrorCode == ErrorCode.None)
                return;
        }
    }

    private static async Task<List<string>> ReadAsync(ScenarioCluster cluster, string topic)
    {
        FetchResponse.PartitionData read = new();
        await EventuallyAsync(async () =>
        {
            using var client = cluster[await LeaderAsync(cluster, topic)].Connect();
            read = (await client.RoundTripAsync<FetchRequest, FetchResponse>(Batches.Fetch(topic, 0, 0), 11)).Only();
            return read is { ErrorCode: ErrorCode.None, HighWatermark: >= 0 };
        });
        return read.Values();
    }

    private static async Task<int> LeaderAsync(ScenarioCluster cluster, string topic)
    {
        var leader = 0;
        await EventuallyAsync(() =>
            (leader = cluster.Brokers.FirstOrDefault(LeadsHere)?.Node.Identity.Node.Value ?? 0) > 0
        );
        return leader;

        bool LeadsHere(ScenarioBroker broker) =>
            broker.Member.Metadata.Image.TryGetTopic(topic, out var image)
            && broker.Node.Partitions.TryGet(image.GroupOf(0), out var replica)
            && replica.Status is { IsLeader: true, CanServe: true };
    }
}
