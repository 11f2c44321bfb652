using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;

namespace RaftLog.ClusterSimulator.Tests;

/// <summary>Partitions that leave a broker and return, as when an operator reverts a reassignment.</summary>
public sealed class RollbackTests
{
    private const int Joined = 7;

    private static readonly TopicPartition Orders = new("orders", 0);

    [Fact]
    public Task A_broker_that_gets_a_partition_back_does_not_lead_it_without_its_records() =>
        SimulateAsync(async () =>
        {
            var cluster = await ScenarioCluster.FormedAsync(3);
            await cluster.StartAsync(Joined);
            await cluster.Operator.CreateTopicAsync(Orders.Topic, partitions: 1, replicas: 1);
            await EventuallyAsync(() =>
                cluster.Brokers.All(b => b.Member.Metadata.Image.TopicsByName.ContainsKey(Orders.Topic))
            );
            var first = cluster.Image(1).TopicsByName[Orders.Topic].Partitions[0].Assignment[0].Node.Value;
            var second = first == Joined ? 1 : Joined;
            await EventuallyAsync(() =>
                cluster[first].Node.Host.TryGet(Orders, out var created) && created.Status.IsLeader
            );
            await ProduceAsync(cluster[first], records: 5);
            await MoveAsync(cluster, Orders, second);
            await EventuallyAsync(() => IsAt(cluster, first, Orders, second));
            await EventuallyAsync(() => !cluster[first].Node.Host.TryGet(Orders, out _));

            cluster.Kill(second);
            await MoveAsync(cluster, Orders, first);
            await EventuallyAsync(() => cluster[first].Node.Host.TryGet(Orders, out _));
            await cluster.StartAsync(second);

            await EventuallyAsync(() =>
                cluster.Brokers.All(b => IsAt(cluster, b.Member.Metadata.SelfId.Value, Orders, first))
            );
            Assert.True(cluster[first].Node.Host.TryGet(Orders, out var partition));
            Assert.Equal((true, 5), (partition.Status.IsLeader, partition.Status.HighWatermark.Value));
        });

    [Fact]
    public Task A_replica_reassigned_while_its_broker_was_down_is_deleted_permanently_on_restart() =>
        SimulateAsync(async () =>
        {
            var cluster = await ScenarioCluster.FormedAsync(3);
            await cluster[1]
                .Member.Metadata.CreateInternalTopicAsync("__consumer_offsets", TestContext.Current.CancellationToken);
            await cluster.EverywhereAsync("__consumer_offsets", static p =>
                !p.Leader.IsNone && p.State.InSync.Length == 3
            );
            await cluster.StartAsync(Joined);
            cluster.Kill(3);
            var moved = new TopicPartition("__consumer_offsets", 0);
            await MoveAsync(cluster, moved, 1, 2, Joined);
            await EventuallyAsync(() => IsAt(cluster, 1, moved, 1, 2, Joined));

            for (var run = 0; run < 2; run++)
            {
                await cluster.StartAsync(3);
                await EventuallyAsync(() =>
                    !cluster[3].Node.Host.TryGet(moved, out _) && cluster[3].Node.Host.ListLeftovers().Count == 0
                );
                Assert.True(cluster[3].Node.Host.TryGet(new TopicPartition("__consumer_offsets", 1), out _));
                Assert.Equal(
                    1,
                    cluster.Log.Lines.Count(l =>
                        l.Contains("__consumer_offsets-0 was reassigned", StringComparison.Ordinal)
                    )
                );
                cluster.Kill(3);
            }
        });

    private static bool IsAt(ScenarioCluster cluster, int observer, TopicPartition name, params int[] brokers) =>
        cluster.Image(observer).TopicsByName[name.Topic].Partitions[name.Partition] is { HasTarget: false } partition
        && partition.Assignment.Select(static r => r.Node.Value).SequenceEqual(brokers)
        && brokers.Contains(partition.Leader.Value);

    private static async Task MoveAsync(ScenarioCluster cluster, TopicPartition name, params int[] brokers)
    {
        var moved = await cluster.DecideAsync(m =>
            m.DecideReassign([new(name.Topic, name.Partition, [.. brokers])], allowReplicationFactorChange: false)
        );
        Assert.Equal(ErrorCode.None, moved[0].Error);
    }

    private static async Task ProduceAsync(ScenarioBroker leader, int records)
    {
        using var client = leader.Connect();
        var response = await client.RoundTripAsync<ProduceRequest, ProduceResponse>(
            Batches.Produce(
                Orders.Topic,
                Orders.Partition,
                BatchOf([.. Enumerable.Range(0, records).Select(static i => $"v{i}")])
            ),
            9
        );
        Assert.Equal(ErrorCode.None, response.Only().ErrorCode);
    }
}
