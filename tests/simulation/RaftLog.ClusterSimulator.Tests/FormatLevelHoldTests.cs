using RaftLog.Configs;
using RaftLog.Coordination.Metadata;
using RaftLog.Protocol;

namespace RaftLog.ClusterSimulator.Tests;

public sealed class FormatLevelHoldTests
{
    private const short Previous = ClusterFeatures.FormatLevelMax;
    private const short Newest = Previous + 1;

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public Task One_broker_holds_the_level_so_that_every_broker_can_go_back(int brokers) =>
        SimulateAsync(async () =>
        {
            var cluster = await ScenarioCluster.FormedAsync(brokers);

            await RestartAllAsync(cluster, Newest, holder: 1);
            await RestartAllAsync(cluster, Newest, holder: 1);
            await RestartAllAsync(cluster, Previous);

            Assert.Equal(Previous, await LevelAsync(cluster));
        });

    [Fact]
    public Task A_holder_that_is_down_still_holds_the_level_after_a_controller_failover() =>
        SimulateAsync(async () =>
        {
            var cluster = await ScenarioCluster.FormedAsync(3);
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
            var cluster = await ScenarioCluster.FormedAsync(brokers);
            await RestartAllAsync(cluster, Newest, holder: 1);

            await RestartAllAsync(cluster, Newest);

            await EventuallyAsync(() => cluster.Image(1).FormatLevel == Newest);
        });

    [Fact]
    public Task UpdateFeatures_raises_a_held_level_and_a_holder_still_restarts() =>
        SimulateAsync(async () =>
        {
            var cluster = await ScenarioCluster.FormedAsync(3);
            Assert.Equal(ErrorCode.InvalidUpdateVersion, await SetLevelAsync(Newest));
            await RestartAllAsync(cluster, Newest, holder: 1);
            var lineage = await cluster.DecideAsync(static m => new Decision<long>([], m.Image.Lineage.Length));

            Assert.Equal(ErrorCode.None, await SetLevelAsync(Newest));
            await EventuallyAsync(() => cluster.Image(1).Lineage.Length == lineage + 1);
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

    private static Task<int> LevelAsync(ScenarioCluster cluster) =>
        cluster.DecideAsync(static machine => new Decision<int>([], machine.Image.FormatLevel));

    private static async Task RestartAllAsync(ScenarioCluster cluster, int formatLevelMax, int? holder = null)
    {
        cluster.FormatLevels = (Previous, formatLevelMax);
        foreach (var id in cluster.Brokers.Select(static broker => broker.Member.Metadata.SelfId.Value).ToList())
        {
            await cluster.StopAsync(id);
            await cluster.StartAsync(id, options => options.Cluster.HoldFormatLevel = id == holder);
        }
    }
}
