using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.TestKit.Brokers;

namespace RaftLog.Server.Tests.Integration;

[Slow(SlowBecause.RealTime)]
public sealed class LostLeadershipTests
{
    /// <summary>
    /// Clients follow a leader hint immediately. A former leader that named itself would cause a retry loop without
    /// backoff.
    /// </summary>
    [Fact]
    public async Task A_leader_that_lost_its_followers_does_not_redirect_clients_to_itself()
    {
        await using var cluster = await BrokerCluster.FormedAsync(3, isSteady: true);
        using var setUp = await RawClient.ConnectAsync(cluster[1].KafkaEndpoints[0]);
        var create = new CreateTopicsRequest
        {
            Topics =
            [
                new CreateTopicsRequest.CreatableTopic
                {
                    Name = "t",
                    NumPartitions = 1,
                    ReplicationFactor = 3,
                },
            ],
            TimeoutMs = 20_000,
        };
        Assert.Equal(
            ErrorCode.None,
            (await setUp.RoundTripAsync<CreateTopicsRequest, CreateTopicsResponse>(create, 6)).Topics[0].ErrorCode
        );
        var leader = -1;
        await BrokerCluster.EventuallyAsync(() =>
            cluster.Brokers.All(b =>
                b.Member.Metadata.Image.TopicsByName.TryGetValue("t", out var topic)
                && (leader = topic.Partitions[0].State.Leader.Value) > 0
                && leader == cluster.Image(1).TopicsByName["t"].Partitions[0].State.Leader.Value
            )
        );
        var group = cluster.Image(leader).TopicsByName["t"].GroupOf(0);
        Assert.True(cluster[leader].Node.Partitions.TryGet(group, out var replica));

        foreach (var other in (int[])[1, 2, 3])
        {
            if (other != leader)
                await cluster.KillAsync(other);
        }

        // The group may have quiesced before its followers died. Such a leader keeps its role until a request wakes it.
        Assert.Null(await replica.ConfirmReadAsync());
        await BrokerCluster.EventuallyAsync(() => !replica.Status.IsLeader);
        using var client = await RawClient.ConnectAsync(cluster[leader].KafkaEndpoints[0]);
        var produced = await client.RoundTripAsync<ProduceRequest, ProduceResponse>(
            Batches.Produce("t", 0, Batches.Of("a")),
            10
        );

        Assert.Equal(
            (ErrorCode.NotLeaderOrFollower, -1, -1),
            (
                produced.Only().ErrorCode,
                produced.Only().CurrentLeader.LeaderId,
                produced.Only().CurrentLeader.LeaderEpoch
            )
        );
        Assert.Empty(produced.NodeEndpoints);
    }

    [Fact]
    public async Task A_quiesced_leader_without_followers_steps_down_when_a_consumer_keeps_fetching()
    {
        await using var cluster = await BrokerCluster.FormedAsync(3);
        await cluster.CreateAsync("t", 1, 2, 3);
        var group = cluster.Image(1).TopicsByName["t"].GroupOf(0);
        Assert.True(cluster[1].Node.Partitions.TryGet(group, out var replica));
        await BrokerCluster.EventuallyAsync(() => replica.Status.IsLeader && cluster[1].Node.Host.QuiescedCount > 0);
        using var client = await RawClient.ConnectAsync(cluster[1].KafkaEndpoints[0]);

        await cluster.KillAsync(2);
        await cluster.KillAsync(3);

        await BrokerCluster.EventuallyAsync(async () =>
            (await client.RoundTripAsync<FetchRequest, FetchResponse>(Batches.Fetch("t", 0, 0), 12)).Only().ErrorCode
            == ErrorCode.NotLeaderOrFollower
        );
    }
}
