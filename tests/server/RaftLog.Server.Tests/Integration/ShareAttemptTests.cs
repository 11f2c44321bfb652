using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Server.Tests.KafkaApi.Shares;
using RaftLog.TestKit.Brokers;

namespace RaftLog.Server.Tests.Integration;

/// <summary>Deliveries that must not use up an attempt, on whole brokers.</summary>
public sealed class ShareAttemptTests
{
    private static readonly (string, string) TwoAttempts = ("share.delivery.count.limit", "2");

    [Fact]
    public async Task A_shutdown_does_not_count_as_a_failed_delivery()
    {
        await using var cluster = await BrokerCluster.FormedAsync(1);
        using var before = await RawShareMember.StartAsync(await ConnectAsync(cluster, 1), "jobs", 1, TwoAttempts);
        Assert.Equal("0-0#1", await before.FetchAsync(1));

        await cluster.StopAsync(1);
        await cluster.StartAsync(1);

        using var after = new RawShareMember(await ConnectAsync(cluster, 1), "jobs", "b", before.Topic);
        Assert.Equal("0-0#1", await TakeAsync(after));
    }

    [Fact]
    public async Task A_member_with_an_isolated_record_gets_no_other_record_from_any_broker()
    {
        await using var cluster = await BrokerCluster.FormedAsync(2, isSteady: true);
        using var admin = new RawShareMember(await ConnectAsync(cluster, 1), "g", "m", Guid.Empty);
        Assert.Empty(await admin.ConfigureAsync(("share.auto.offset.reset", "earliest"), TwoAttempts));
        await Waiting.UntilAsync(() =>
            cluster.Brokers.All(static broker =>
                broker.Member.Metadata.Configs.GroupSettings(broker.Member.Metadata.Image, "g").DeliveryCountLimit == 2
            )
        );
        await cluster.CreateAsync("t1", 1);
        await cluster.CreateAsync("t2", 2);
        using var first = await SessionAsync(cluster, 1);
        using var second = await SessionAsync(cluster, 2);
        await Waiting.UntilAsync(async () =>
            await admin.SendAsync(new FindCoordinatorRequest { CoordinatorKeys = ["g"] }, 4) == ""
            && (await JoinAsync(first) || await JoinAsync(second))
        );
        foreach (var node in (int[])[1, 2])
        {
            using var crashing = await SessionAsync(cluster, node, "crashing");
            await Waiting.UntilAsync(async () =>
                await crashing.SendAsync(Batches.Produce($"t{node}", 0, Batches.Of("x")), 9) == ""
            );
            Assert.Equal("0-0#1", await TakeAsync(crashing));
        }

        using var other = await SessionAsync(cluster, 2, "other");
        Assert.Equal("0-0#2", await TakeAsync(other));
        Assert.Equal("", await other.CloseAsync());
        Assert.Equal("0-0#2", await TakeAsync(first));
        Assert.Equal("", await second.ReopenAsync());
        Assert.Equal("0-0#2", await other.ReopenAsync());
        Assert.Equal("", await other.SendAsync(Batches.Produce("t2", 0, Batches.Of("fresh")), 9));
        Assert.Equal("", await second.ReopenAsync());
        Assert.Equal("", await other.CloseAsync());

        Assert.Equal("", await first.AcknowledgeAsync(0, 0, 1));

        Assert.Equal("0-0#2", await second.FetchAsync(10));
    }

    private static Task<RawClient> ConnectAsync(BrokerCluster cluster, int node) =>
        RawClient.ConnectAsync(cluster[node].KafkaEndpoints[0]);

    private static async Task<RawShareMember> SessionAsync(BrokerCluster cluster, int node, string member = "m")
    {
        Assert.True(cluster.Image(node).TryGetTopic($"t{node}", out var topic));
        return new(await ConnectAsync(cluster, node), "g", member, topic.Id);
    }

    private static async Task<bool> JoinAsync(RawShareMember member)
    {
        var join = member.Heartbeat(0);
        join.SubscribedTopicNames = ["t1", "t2"];
        return await member.Client.RoundTripAsync(ApiKey.ShareGroupHeartbeat, join, 1)
            is ShareGroupHeartbeatResponse { Assignment.TopicPartitions.Count: 2 };
    }

    /// <summary>Fetches until the partition has a leader and delivers records.</summary>
    private static async Task<string> TakeAsync(RawShareMember member)
    {
        var taken = "";
        await Waiting.UntilAsync(async () => (taken = await member.FetchAsync(10)).Contains('#'));
        return taken;
    }
}
