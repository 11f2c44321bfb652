using RaftLog.Configs;
using RaftLog.Coordination.Metadata;
using RaftLog.Coordination.Metadata.Records;
using RaftLog.Protocol;
using RaftLog.Server.Cluster;

namespace RaftLog.ClusterSimulator.Tests;

public sealed class FormatLevelHoldTests
{
    private const short Newest = ClusterFeatures.FormatLevelMax;
    private const short Previous = Newest - 1;

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public Task One_broker_holds_the_level_so_that_every_broker_can_go_back(int brokers) =>
        SimulateAsync(async () =>
        {
            var cluster = await ScenarioCluster.FormedAsync(brokers, Previous);

            await RestartAllAsync(cluster, Newest, holder: 1);
            await RestartAllAsync(cluster, Newest, holder: 1);
            await RestartAllAsync(cluster, Previous);

            Assert.Equal(Previous, await LevelAsync(cluster));
        });

    [Fact]
    public Task A_holder_that_is_down_still_holds_the_level_after_a_controller_failover() =>
        SimulateAsync(async () =>
        {
            var cluster = await ScenarioCluster.FormedAsync(3, Previous);
            await RestartAllAsync(cluster, Newest, holder: 1);

            cluster.Kill(1);
            await cluster.StopAsync(2);
            await cluster.StartAsync(2);

            Assert.Equal(Previous, await LevelAsync(cluster));
        });

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public Task The_level_rises_once_no_broker_holds_it(int brokers) =>
        SimulateAsync(async () =>
        {
            var cluster = await ScenarioCluster.FormedAsync(brokers, Previous);
            await RestartAllAsync(cluster, Newest, holder: 1);

            await RestartAllAsync(cluster, Newest);

            await EventuallyAsync(() => cluster.Image(1).FormatLevel == Newest);
        });

    [Fact]
    public Task UpdateFeatures_raises_a_held_level_and_a_holder_still_restarts() =>
        SimulateAsync(async () =>
        {
            var cluster = await ScenarioCluster.FormedAsync(3, ClusterFeatures.HistoryLevel - 1);
            Assert.Equal(ErrorCode.InvalidUpdateVersion, await SetLevelAsync(Newest));
            await RestartAllAsync(cluster, Newest, holder: 1);

            Assert.Equal(ErrorCode.None, await SetLevelAsync(Newest));
            await EventuallyAsync(() => cluster.Image(1).Lineage.Length == 1);
            await RestartAllAsync(cluster, Newest, holder: 1);

            Assert.Equal(ErrorCode.InvalidUpdateVersion, await SetLevelAsync(Previous));
            Assert.Equal(Newest, await LevelAsync(cluster));

            async Task<ErrorCode> SetLevelAsync(short level) =>
                (
                    await cluster.DecideAsync(m =>
                        m.DecideUpdateFeatures([new(ClusterFeatures.FormatLevelFeature, level)], false)
                    )
                )[0].Error;
        });

    [Fact]
    public Task The_controller_writes_no_record_above_the_level() =>
        SimulateAsync(async () =>
        {
            var cluster = await ScenarioCluster.FormedAsync(1, ClusterFeatures.HistoryLevel - 1);
            cluster.ExpectLogged<InvalidOperationException>();
            Decision<bool> premature = new([new ExtendLineageRecord(new(1, [1]))], true);

            await Assert.ThrowsAsync<MetadataUnavailableException>(() =>
                cluster[1].Member.Metadata.DecideAsync(_ => premature, TestContext.Current.CancellationToken)
            );

            Assert.Equal(0, cluster.Image(1).Lineage.Length);
        });

    private static Task<int> LevelAsync(ScenarioCluster cluster) =>
        cluster.DecideAsync(static machine => new Decision<int>([], machine.Image.FormatLevel));

    private static async Task RestartAllAsync(ScenarioCluster cluster, int formatLevelMax, int? holder = null)
    {
        cluster.FormatLevelMax = formatLevelMax;
        foreach (var id in cluster.Brokers.Select(static broker => broker.Member.Metadata.SelfId.Value).ToList())
        {
            await cluster.StopAsync(id);
            await cluster.StartAsync(id, options => options.Cluster.HoldFormatLevel = id == holder);
        }
    }
}
