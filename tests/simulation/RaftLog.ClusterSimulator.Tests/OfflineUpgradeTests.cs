using RaftLog.ClusterSimulator.Brokers;
using RaftLog.ClusterSimulator.Upgrades;
using RaftLog.Configs;
using RaftLog.Coordination.Metadata;
using RaftLog.Server.Cluster.Recovery;
using RaftLog.Server.Configuration;

namespace RaftLog.ClusterSimulator.Tests;

/// <summary>This release plays the earlier one, and a simulated release needs the next format level.</summary>
public sealed class OfflineUpgradeTests
{
    private const int Old = ClusterFeatures.FormatLevelMax;
    private const int New = Old + 1;
    private static readonly TimeSpan LongerThanASession = TimeSpan.FromSeconds(20);

    [Theory]
    [InlineData("0.1.0-86393a8")]
    [InlineData("0.4.0-d62d821")]
    public Task Stored_data_survives_an_upgrade_with_crashes(string release) =>
        SimulateAsync(() => new UpgradeModel(CurrentWorld, ClusterOf(release)).RunAsync());

    [Fact]
    public Task A_metadata_recovery_raises_the_level_of_an_old_directory() =>
        SimulateAsync(async () =>
        {
            var cluster = new SimulatedCluster(CurrentWorld, seeds: 3);
            ClusterOf("0.1.0-86393a8").Install(cluster, new());

            MetadataRecovery.Recover(cluster[1].Disk, "survivor", Clock.GetUtcNow(), SeededRandom);
            var image = (await cluster[1].Start().Started.WithTimeoutAsync()).Member.Metadata.Image;

            Assert.Equal(ClusterFeatures.FormatLevelMin, image.FormatLevel);
            Assert.Contains("orders", image.TopicsByName.Keys);
        });

    [Fact]
    public Task Nothing_is_committed_or_opened_until_the_last_broker_starts() =>
        SimulateAsync(async () =>
        {
            var cluster = await StoppedClusterAsync();
            var before = Snapshot(cluster, 1);
            cluster.DiskOf(1).BeforeFileCall = static (_, path) =>
                Assert.DoesNotContain("orders", path, StringComparison.Ordinal);

            var first = Task.WhenAll(cluster.StartAsync(1), cluster.StartAsync(2));
            await CurrentWorld.DelayAsync(LongerThanASession);

            Assert.False(first.IsCompleted);
            Assert.True(cluster.Log.HasMessage($"Offline upgrade to format level {New} is waiting for broker 3"));
            cluster.DiskOf(1).BeforeFileCall = null;
            Assert.Equal(before, Snapshot(cluster, 1));
            await Task.WhenAll(first, cluster.StartAsync(3)).WithTimeoutAsync();
            await AssertUpgradedAsync(cluster);
        });

    [Fact]
    public Task An_abandoned_upgrade_leaves_the_cluster_to_the_earlier_release() =>
        SimulateAsync(async () =>
        {
            var cluster = await StoppedClusterAsync();
            _ = Task.WhenAll(cluster.StartAsync(1), cluster.StartAsync(2));
            await CurrentWorld.DelayAsync(LongerThanASession);
            cluster.Kill(1, 2);

            cluster.FormatLevels = (Old, Old);
            await cluster.StartAllAsync(1, 2, 3);

            Assert.Equal(1, await cluster.ProduceAsync("orders"));
        });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task A_hold_fails_the_start_and_blocks_the_upgrade(bool isWiped) =>
        SimulateAsync(async () =>
        {
            var cluster = await StoppedClusterAsync();
            if (isWiped)
                cluster.Wipe(3);
            var others = Task.WhenAll(cluster.StartAsync(1), cluster.StartAsync(2));

            var failure = await Assert.ThrowsAsync<BrokerStartException>(() => cluster.StartAsync(3, Hold));
            await CurrentWorld.DelayAsync(LongerThanASession);

            Assert.Contains(
                $"level {Old}, and this release needs level {New}, but cluster.holdFormatLevel is set",
                failure.Message,
                StringComparison.Ordinal
            );
            Assert.False(others.IsCompleted);
            await Task.WhenAll(others, cluster.StartAsync(3)).WithTimeoutAsync();
            await AssertUpgradedAsync(cluster);
        });

    [Fact]
    public Task The_consent_of_a_broker_ends_when_it_stops() =>
        SimulateAsync(async () =>
        {
            var cluster = await StoppedClusterAsync(brokers: 5);
            var others = Task.WhenAll(cluster.StartAsync(1), cluster.StartAsync(2), cluster.StartAsync(3));
            await EventuallyAsync(() => cluster.Log.HasMessage("is waiting for brokers 4 and 5"));
            _ = cluster.StartAsync(4);
            await CurrentWorld.DelayAsync(LongerThanASession);
            cluster.Kill(4);
            await CurrentWorld.DelayAsync(LongerThanASession);

            _ = cluster.StartAsync(5);
            await CurrentWorld.DelayAsync(LongerThanASession);

            Assert.False(others.IsCompleted);
        });

    [Fact]
    public Task The_operator_can_upgrade_without_a_dead_broker_which_returns_later() =>
        SimulateAsync(async () =>
        {
            var cluster = await StoppedClusterAsync();

            await Task.WhenAll(cluster.StartAsync(1), cluster.StartAsync(2, static o => o.Cluster.UpgradeWithout = [3]))
                .WithTimeoutAsync();

            Assert.True(cluster.Log.HasMessage($"raised the format level from {Old} to {New}, without broker 3"));
            await AssertUpgradedAsync(cluster);
            await cluster.StartAllAsync(3);
            await cluster.EverywhereAsync("orders", static partition => partition.State.InSync.Length == 3);
        });

    [Fact]
    public Task A_running_cluster_rejects_a_new_broker_and_stays_available() =>
        SimulateAsync(async () =>
        {
            var cluster = await RunningClusterAsync(brokers: 3);
            await cluster.StopAsync(3);
            cluster.FormatLevels = (New, New);

            var failure = await Assert.ThrowsAsync<BrokerStartException>(() => cluster.StartAsync(3));

            Assert.Contains("stop all brokers", failure.Message, StringComparison.Ordinal);
            Assert.Equal(1, await cluster.ProduceAsync("orders"));
            cluster.FormatLevels = (Old, Old);
            await cluster.StartAllAsync(3);
        });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task A_new_controller_stops_instead_of_rejecting_an_earlier_release(bool isOlderStarting) =>
        SimulateAsync(async () =>
        {
            var cluster = await RunningClusterAsync(brokers: 3);
            if (isOlderStarting)
                cluster.Kill(3);
            else
                cluster.CutOff(3, [1, 2], TimeSpan.FromSeconds(10));
            cluster.Kill(1, 2);
            cluster.FormatLevels = (New, New);
            var either = Task.WhenAny(cluster.StartAsync(1), cluster.StartAsync(2));
            await EventuallyAsync(() => cluster.Log.HasMessage("is waiting for broker 3"));
            cluster.FormatLevels = (Old, Old);
            var older = isOlderStarting ? cluster.StartAsync(3) : cluster[3].Completion;

            var failure = await Assert.ThrowsAsync<BrokerStartException>(() => either.Unwrap().WithTimeoutAsync());

            Assert.Contains("an earlier release still runs on broker 3", failure.Message, StringComparison.Ordinal);
            Assert.False(older.IsFaulted);
        });

    private static StoredCluster ClusterOf(string release) =>
        StoredCluster.Outdated.Single(each => each.Name == Path.Combine(release, "cluster"));

    private static void Hold(BrokerOptions options) => options.Cluster.HoldFormatLevel = true;

    private static async Task<ScenarioCluster> RunningClusterAsync(int brokers)
    {
        var cluster = await ScenarioCluster.FormedAsync(brokers);
        await cluster.CreateAsync("orders", 1, 2, 3);
        await cluster.ProduceAsync("orders");
        await cluster.EverywhereAsync("orders", static partition => partition.State.InSync.Length == 3);
        await CurrentWorld.DelayAsync(LongerThanASession);
        return cluster;
    }

    private static async Task<ScenarioCluster> StoppedClusterAsync(int brokers = 3)
    {
        var cluster = await RunningClusterAsync(brokers);
        cluster.Kill([.. Enumerable.Range(1, brokers)]);
        cluster.FormatLevels = (New, New);
        return cluster;
    }

    private static async Task AssertUpgradedAsync(ScenarioCluster cluster)
    {
        Assert.All(cluster.Brokers, static broker => Assert.Equal(New, broker.Member.Metadata.Image.FormatLevel));
        Assert.Equal(1, await cluster.ProduceAsync("orders"));
    }

    private static byte[] Snapshot(ScenarioCluster cluster, int id)
    {
        var output = new System.Buffers.ArrayBufferWriter<byte>();
        MetadataMachine.TakeSnapshot(MetadataRecovery.Inspect(cluster.DiskOf(id).Clone(), $"{id}").Image, output);
        return output.WrittenSpan.ToArray();
    }
}
