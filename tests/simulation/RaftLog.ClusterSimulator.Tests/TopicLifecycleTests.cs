using RaftLog.Coordination.Metadata;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Server.Cluster;

namespace RaftLog.ClusterSimulator.Tests;

/// <summary>Topic creation, expansion, config changes and deletion do not block each other, and are logged.</summary>
public sealed class TopicLifecycleTests
{
    [Fact]
    public Task A_leaderless_partition_does_not_block_changes_to_other_topics() =>
        SimulateAsync(async () =>
        {
            var cluster = await ScenarioCluster.FormedAsync(3, hasLongTimeouts: true);
            var controller = await cluster.ControllerAsync();
            var away = controller == 3 ? 2 : 3;
            var metadata = cluster[controller].Member.Metadata;
            var before = metadata.Image;
            cluster.Kill(away);
            var stuck = new NewTopic
            {
                Name = "stuck",
                Id = metadata.NewTopicId(),
                Assignments = [new(0, [controller, away])],
            };
            var created = await metadata.DecideAsync(
                m => m.DecideCreateTopics([stuck], validateOnly: false),
                TestContext.Current.CancellationToken
            );
            Assert.Equal(ErrorCode.None, created[0].Error);

            var stuckIsLed = metadata.WaitForLeadersAsync(before, ["stuck"], ControllerTimeouts.LeaderWaitMax);
            using var client = cluster[controller].Connect();
            await client.CreateTopicAsync("orders");
            await client.RoundTripAsync<CreatePartitionsRequest, CreatePartitionsResponse>(
                new CreatePartitionsRequest { TimeoutMs = 30_000, Topics = [new() { Name = "orders", Count = 3 }] },
                3
            );

            Assert.False(stuckIsLed.IsCompleted);
            var deleted = await client.RoundTripAsync<DeleteTopicsRequest, DeleteTopicsResponse>(
                new DeleteTopicsRequest
                {
                    TimeoutMs = 30_000,
                    Topics = [new() { Name = "stuck" }, new() { Name = "orders" }],
                },
                6
            );
            Assert.All(deleted.Responses, static row => Assert.Equal(ErrorCode.None, row.ErrorCode));
        });

    [Fact]
    public Task Topic_changes_are_logged_with_the_requesting_client() =>
        SimulateAsync(async () =>
        {
            var cluster = await ScenarioCluster.FormedAsync(1);
            using var client = cluster[1].Connect();
            client.ClientId = "deployer";

            await client.CreateTopicAsync("orders", partitions: 2);
            await client.RoundTripAsync<CreatePartitionsRequest, CreatePartitionsResponse>(
                new CreatePartitionsRequest { TimeoutMs = 30_000, Topics = [new() { Name = "orders", Count = 3 }] },
                3
            );
            await client.RoundTripAsync<MetadataRequest, MetadataResponse>(
                new MetadataRequest { Topics = [new() { Name = "on-demand" }], AllowAutoTopicCreation = true },
                9
            );
            await client.RoundTripAsync<DeleteTopicsRequest, DeleteTopicsResponse>(
                new DeleteTopicsRequest { TimeoutMs = 30_000, Topics = [new() { Name = "orders" }] },
                6
            );

            string[] wanted =
            [
                "Created topic orders (partitions: 2, replicas: 1), requested by client 'deployer' at 127.0.0.1:",
                "Topic orders has grown from 2 to 3 partitions (replicas: 1), requested by client 'deployer' at 127.0.0.1:",
                "Created topic on-demand (partitions: 1, replicas: 1), requested by client 'deployer' at 127.0.0.1:",
                "Deleted topic orders (partitions: 3, replicas: 1), requested by client 'deployer' at 127.0.0.1:",
            ];
            Assert.All(wanted, text =>
                Assert.Single(cluster.Log.Lines, line => line.Contains(text, StringComparison.Ordinal))
            );
        });
}
