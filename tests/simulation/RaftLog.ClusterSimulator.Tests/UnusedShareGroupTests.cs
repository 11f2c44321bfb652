using RaftLog.Admin.Models;
using RaftLog.ClusterSimulator.Clients;
using RaftLog.Configs;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;

namespace RaftLog.ClusterSimulator.Tests;

/// <summary>The expiry of share groups, and the warning before a partition's limit.</summary>
public sealed class UnusedShareGroupTests
{
    private const string Jobs = "jobs";
    private const string Queue = "mailers";

    private static readonly TimeSpan Expiry = TimeSpan.FromSeconds(20);

    [Theory]
    [InlineData(false, null, true)]
    [InlineData(true, null, false)]
    [InlineData(true, "always", true)]
    public Task A_group_with_unfinished_records_expires_only_by_choice(bool hasBacklog, string? policy, bool expires) =>
        SimulateAsync(async () =>
        {
            var cluster = await StartAsync();
            if (hasBacklog)
                await cluster.ProduceAsync(Jobs);
            if (policy is not null)
                await cluster.Operator.SetGroupConfigAsync(Queue, GroupConfigs.ShareExpiryPolicy, policy);

            await CurrentWorld.DelayAsync(Expiry * 0.8);
            Assert.Equal(ErrorCode.None, (await DescribeAsync(cluster)).ErrorCode);
            await CurrentWorld.DelayAsync(Expiry);

            Assert.Equal(expires, (await DescribeAsync(cluster)).ErrorCode == ErrorCode.GroupIdNotFound);
            Assert.Equal(expires ? 0 : 1, GroupsInPartition(cluster));
        });

    [Fact]
    public Task A_group_can_opt_out() =>
        SimulateAsync(async () =>
        {
            var cluster = await StartAsync();
            await cluster.Operator.SetGroupConfigAsync(Queue, GroupConfigs.ShareExpiryMs, "-1");

            await CurrentWorld.DelayAsync(Expiry * 2);

            Assert.Equal(1, GroupsInPartition(cluster));
        });

    [Fact]
    public Task The_time_counts_from_the_last_member_and_survives_a_restart() =>
        SimulateAsync(async () =>
        {
            var cluster = await StartAsync();
            await HeartbeatAsync(cluster, epoch: 0);
            await CurrentWorld.DelayAsync(Expiry * 1.5);
            Assert.Equal(-1, (await DescribeAsync(cluster)).UnusedSinceMs);
            await HeartbeatAsync(cluster, epoch: -1);
            var leftAtMs = Clock.GetUtcNow().ToUnixTimeMilliseconds();

            cluster.Kill(1, 2, 3);
            await StartBrokersAsync(cluster);

            Assert.InRange((await DescribeAsync(cluster)).UnusedSinceMs, leftAtMs - 1000, leftAtMs);
            await EventuallyAsync(async () => (await DescribeAsync(cluster)).ErrorCode == ErrorCode.GroupIdNotFound);
        });

    [Fact]
    public Task A_group_is_kept_while_a_partition_may_hide_unfinished_records() =>
        SimulateAsync(async () =>
        {
            var cluster = await StartAsync();
            await cluster.CreateAsync("single", 3);
            await cluster.Operator.SeekQueueToStartAsync(Queue, "single", partitions: 1);
            await cluster.ProduceAsync("single");

            cluster.Kill(3);
            await CurrentWorld.DelayAsync(Expiry * 2);

            Assert.Equal(ErrorCode.None, (await DescribeAsync(cluster)).ErrorCode);
            Assert.Equal(1, GroupsInPartition(cluster));
        });

    [Fact]
    public Task A_standby_keeps_its_groups_while_the_source_is_down() =>
        SimulateAsync(async () =>
        {
            var primary = await ScenarioCluster.FormedAsync(1);
            await primary.Operator.CreateTopicAsync(Jobs, partitions: 1, replicas: 1);
            await primary.Operator.SeekQueueToStartAsync(Queue, Jobs, partitions: 1);
            var standby = new ScenarioCluster(3, source: primary);
            await StartBrokersAsync(standby);
            await standby[1].SendAsync(HttpMethod.Post, $"{Admin.AdminContract.ApiPrefix}mirrors/primary/start", "{}");
            await EventuallyAsync(() => GroupsInPartition(standby) == 1);

            primary.Kill(1);
            await CurrentWorld.DelayAsync(Expiry * 2);

            var unusedMs = Clock.GetUtcNow().ToUnixTimeMilliseconds() - (await DescribeAsync(standby)).UnusedSinceMs;
            Assert.InRange(unusedMs, 0, Expiry.TotalMilliseconds * 0.6);
            Assert.Equal(1, GroupsInPartition(standby));
        });

    [Fact]
    public Task Health_warns_before_a_partition_rejects_new_groups() =>
        SimulateAsync(async () =>
        {
            var cluster = await ScenarioCluster.FormedAsync(1);
            await cluster.Operator.CreateTopicAsync(Jobs, partitions: 1, replicas: 1);
            foreach (var number in Enumerable.Range(1, 799))
                await cluster.Operator.SeekQueueToStartAsync($"test-{number}", Jobs, partitions: 1);
            Assert.DoesNotContain(cluster[1].Health.Checks(), static check => check.Name == "shareGroups");

            await cluster.Operator.SeekQueueToStartAsync(Queue, Jobs, partitions: 1);

            await EventuallyAsync(async () =>
                (await cluster.Operator.Api.GetAsync<Overview>("overview"))?.Problems.Any(static finding =>
                    finding.Code == "shareGroupLimit"
                    && finding.Message.Contains("jobs-0 has 800 of at most 1000", StringComparison.Ordinal)
                ) == true
            );
        });

    private static async Task<ScenarioCluster> StartAsync()
    {
        var cluster = new ScenarioCluster(3);
        await StartBrokersAsync(cluster);
        await cluster.Operator.CreateTopicAsync(Jobs, partitions: 1, replicas: 3);
        await cluster.Operator.SeekQueueToStartAsync(Queue, Jobs, partitions: 1);
        return cluster;
    }

    private static Task<ScenarioBroker[]> StartBrokersAsync(ScenarioCluster cluster) =>
        Task.WhenAll(
            Enumerable
                .Range(1, 3)
                .Select(id => cluster.StartAsync(id, static options =>
                    {
                        options.Groups[GroupConfigs.ShareExpiryMs] = $"{Expiry.TotalMilliseconds}";
                        options.Groups[BrokerConfigs.OffsetsRetentionCheckIntervalMs] = "1000";
                        options.Groups[BrokerConfigs.OffsetsTopicNumPartitions] = "1";
                    }))
        );

    private static int GroupsInPartition(ScenarioCluster cluster) =>
        cluster
            .Brokers.SelectMany(static broker => broker.Node.Host.Partitions)
            .Where(static partition => partition.Name.Topic == Jobs)
            .Sum(static partition => partition.Shares.GroupsCount);

    private static async Task<ShareGroupDescribeResponse.DescribedGroup> DescribeAsync(ScenarioCluster cluster) =>
        (
            await cluster.Operator.Client.CallAsync<ShareGroupDescribeResponse>(
                Coordinator.OfGroup(Queue),
                new ShareGroupDescribeRequest { GroupIds = [Queue] },
                1
            )
        ).Groups[0];

    private static Task<ShareGroupHeartbeatResponse> HeartbeatAsync(ScenarioCluster cluster, int epoch) =>
        cluster.Operator.Client.CallAsync<ShareGroupHeartbeatResponse>(
            Coordinator.OfGroup(Queue),
            new ShareGroupHeartbeatRequest
            {
                GroupId = Queue,
                MemberId = "worker",
                MemberEpoch = epoch,
                SubscribedTopicNames = [Jobs],
            },
            1
        );
}
