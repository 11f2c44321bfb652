using System.Security.Cryptography;
using RaftLog.Configs;
using RaftLog.Server.Cluster.History;
using RaftLog.Simulation;
using RaftLog.Storage.Disks;
using RaftLog.TestKit.Brokers;

namespace RaftLog.Server.Tests.Integration;

/// <summary>Brokers that have the cluster's id, but the data of a lost or rolled-back history (ADR 0008).</summary>
[Slow(SlowBecause.RealTime)]
public sealed class OtherHistoryTests
{
    private const string ClusterId = "AAAAAAAAAAAAAAAAAAAAAQ";
    private const string OtherOrigin = "bootstrapped separately";
    private const string RolledBack = "rolled back to an offline backup";
    private const int Learner = 7;

    [Theory]
    [InlineData(ClusterFeatures.HistoryLevel)]
    [InlineData(ClusterFeatures.HistoryLevel - 1)]
    public async Task A_disk_of_a_lost_cluster_is_rejected_and_stays_unchanged(int lostLevel)
    {
        var lost = await LostClusterAsync(lostLevel);
        await using var scene = await StartAsync();
        await scene.KillAsync(3);
        var own = scene.Disk(3);
        scene.Mount(3, lost[3]);
        var before = Fingerprint(lost[3]);

        await AssertRejectedAsync(scene, 3, OtherOrigin);

        Assert.Equal(before, Fingerprint(lost[3]));
        scene.Mount(3, own);
        await scene.Cluster.StartAllAsync(3);
    }

    [Fact]
    public async Task A_majority_of_lost_disks_elects_no_controller_beside_a_running_broker()
    {
        var lost = await LostClusterAsync();
        await using var scene = await StartAsync();
        await scene.KillAsync(2, 3);
        scene.Mount(2, lost[2]);
        scene.Mount(3, lost[3]);

        await Task.WhenAll(AssertRejectedAsync(scene, 2, OtherOrigin), AssertRejectedAsync(scene, 3, OtherOrigin));
    }

    [Fact]
    public async Task A_lost_disk_that_starts_first_neither_joins_nor_blocks_the_others()
    {
        var lost = await LostClusterAsync();
        await using var scene = await StartAsync();
        await scene.KillAsync(1, 2, 3);
        scene.Mount(3, lost[3]);
        using var giveUp = new CancellationTokenSource();
        var start = scene.Cluster.StartAsync(3, giveUp);
        await BrokerCluster.EventuallyAsync(() => scene.Cluster.Log.HasMessage("No controller is reachable"));

        await scene.Cluster.StartAllAsync(1, 2);
        await scene.Cluster.CreateAsync("new", 1, 2);

        Assert.DoesNotContain(scene.Cluster[1].Node.Network!.Connected, static peer => peer.Value == 3);
        await giveUp.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => start);
        Assert.Equal(["lost"], scene.Inspect(3).Image.TopicsByName.Keys);
    }

    [Fact]
    public async Task Lost_disks_that_started_in_isolation_stay_apart_and_an_empty_broker_joins_neither_side()
    {
        var lost = await LostClusterAsync();
        await using var scene = await StartAsync();
        await scene.KillAsync(2, 3);
        scene.Cluster.Network.Isolate(1, 2, 3);
        scene.Mount(2, lost[2]);
        scene.Mount(3, lost[3]);
        await scene.Cluster.StartAllAsync(2, 3);

        scene.Cluster.Network.Heal();

        Assert.Empty(scene.Cluster[1].Node.Network!.Connected);
        await AssertRejectedAsync(scene, Learner, OtherOrigin);
    }

    [Fact]
    public async Task An_upgrade_starts_the_lineage_and_a_broker_that_was_down_catches_up()
    {
        await using var scene = await StartAsync(ClusterFeatures.HistoryLevel - 1);
        var cluster = scene.Cluster;
        cluster.FormatLevelMax = ClusterFeatures.HistoryLevel;
        foreach (var id in new[] { 1, 2 })
        {
            await cluster.StopAsync(id);
            await cluster.StartAllAsync(id);
        }

        await cluster.StartAllAsync(Learner);
        await scene.KillAsync(Learner);
        Assert.False(scene.Disk(Learner).FileExists(LineageFile.Path));
        await cluster.StopAsync(3);
        await cluster.StartAllAsync(3);
        await cluster.DecideAsync(static machine => machine.DecideRaiseFormatLevel());
        await cluster.StopAsync(3);
        await cluster.StartAllAsync(3);
        await cluster.StartAllAsync(Learner);

        Assert.True(cluster.Image(Learner).Lineage.Length >= 2);
        Assert.True(scene.Disk(Learner).FileExists(LineageFile.Path));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_disk_from_before_a_rollback_is_rejected(bool isSnapshot)
    {
        await using var scene = await StartAsync();
        var backup = await BackUpAndContinueAsync(scene, isSnapshot, 1, 2, 3);
        await scene.KillAsync(1, 2, 3);
        var abandoned = scene.Disk(3);
        Restore(scene, backup, 1, 2, 3);
        await scene.Cluster.StartAllAsync(1, 2, 3);
        await scene.Cluster.CreateAsync("new", 1, 2, 3);
        await scene.KillAsync(3);
        scene.Mount(3, abandoned);

        await AssertRejectedAsync(scene, 3, RolledBack);

        Assert.Equal(["undone"], scene.Inspect(3).Image.TopicsByName.Keys);
        scene.Wipe(3);
        await scene.Cluster.StartAllAsync(3);
        Assert.Equal(["new"], scene.Cluster.Image(3).TopicsByName.Keys);
    }

    [Fact]
    public async Task A_learner_that_runs_through_a_rollback_stops_with_its_log_intact()
    {
        await using var scene = await StartAsync();
        await scene.Cluster.StartAllAsync(Learner);
        var backup = await BackUpAndContinueAsync(scene, isSnapshot: false, 1, 2, 3, Learner);
        await scene.KillAsync(1, 2, 3);
        var lineage = scene.Cluster.Image(Learner).Lineage;
        Restore(scene, backup, 1, 2, 3);

        // Once a voter has committed another id, the handshake already keeps it away from the learner.
        var first = scene.Cluster.StartAllAsync(1);
        await BrokerCluster.EventuallyAsync(() =>
            scene.Cluster[Learner].Node.Network!.Connected.Any(static peer => peer.Value == 1)
        );
        await Task.WhenAll(first, scene.Cluster.StartAllAsync(2, 3));

        var failure = await Assert.ThrowsAsync<BrokerStartException>(() =>
            scene
                .Cluster[Learner]
                .Completion.WaitAsync(BrokerCluster.WaitTimeout, TestContext.Current.CancellationToken)
        );
        Assert.Contains(RolledBack, failure.Message, StringComparison.Ordinal);
        await scene.KillAsync(Learner);
        await scene.Cluster.CreateAsync("new", 1, 2, 3);
        Assert.Equal(["undone"], scene.Inspect(Learner).Image.TopicsByName.Keys);
        Assert.Equal(lineage.Latest, scene.Inspect(Learner).Image.Lineage.Latest);
    }

    [Fact]
    public async Task A_learner_that_was_not_rolled_back_and_starts_first_is_rejected()
    {
        await using var scene = await StartAsync();
        await scene.Cluster.StartAllAsync(Learner);
        var backup = await BackUpAndContinueAsync(scene, isSnapshot: false, 1, 2, 3, Learner);
        await scene.KillAsync(1, 2, 3, Learner);
        Restore(scene, backup, 1, 2, 3);

        await Task.WhenAll(AssertRejectedAsync(scene, Learner, RolledBack), scene.Cluster.StartAllAsync(1, 2, 3));

        Assert.Equal(["undone"], scene.Inspect(Learner).Image.TopicsByName.Keys);
    }

    [Fact]
    public async Task A_learner_that_was_rolled_back_too_may_start_late()
    {
        await using var scene = await StartAsync();
        await scene.Cluster.StartAllAsync(Learner);
        var backup = await BackUpAndContinueAsync(scene, isSnapshot: false, 1, 2, 3, Learner);
        await scene.KillAsync(1, 2, 3, Learner);
        Restore(scene, backup, 1, 2, 3, Learner);
        await scene.Cluster.StartAllAsync(1, 2, 3);
        await scene.Cluster.CreateAsync("new", 1, 2, 3);

        await scene.Cluster.StartAllAsync(Learner);

        Assert.Equal(["new"], scene.Cluster.Image(Learner).TopicsByName.Keys);
    }

    [Fact]
    public async Task A_voter_that_was_not_rolled_back_undoes_the_rollback_of_the_others()
    {
        await using var scene = await StartAsync();
        var backup = await BackUpAndContinueAsync(scene, isSnapshot: false, 1, 2, 3);
        await scene.KillAsync(1, 2, 3);
        Restore(scene, backup, 1, 2);

        await scene.Cluster.StartAllAsync(1, 2, 3);

        Assert.All(scene.Cluster.Brokers, static broker =>
            Assert.Equal(["undone"], broker.Member.Metadata.Image.TopicsByName.Keys)
        );
    }

    [Fact]
    public async Task A_recovery_from_a_backup_refills_a_broker_whose_lineage_has_diverged()
    {
        await using var scene = await StartAsync();
        var backup = await BackUpAndContinueAsync(scene, isSnapshot: false, 1, 2, 3);
        await scene.KillAsync(1, 2, 3);
        Restore(scene, backup, 1, 2);
        var term = scene.Recover(1);
        await scene.Cluster.StartAllAsync(1);
        await scene.Cluster.StartAllAsync(2);

        await scene.Cluster.StartAllAsync(3);

        await scene.AllSeedsVoteAsync(term);
        Assert.Empty(scene.Cluster.Image(3).TopicsByName);
        Assert.True(scene.Cluster.Image(1).Lineage.Continues(scene.Cluster.Image(3).Lineage));
    }

    private static async Task<RecoveryScenario> StartAsync(int formatLevelMax = ClusterFeatures.FormatLevelMax)
    {
        var scene = new RecoveryScenario(ClusterId);
        scene.Cluster.FormatLevelMax = formatLevelMax;
        await scene.Cluster.StartAllAsync(1, 2, 3);
        return scene;
    }

    private static async Task<Dictionary<int, SimulatedDisk>> LostClusterAsync(
        int level = ClusterFeatures.FormatLevelMax
    )
    {
        await using var scene = await StartAsync(level);
        await scene.Cluster.CreateAsync("lost", 1, 2, 3);
        return Enumerable.Range(1, 3).ToDictionary(static id => id, scene.Disk);
    }

    /// <summary>Takes an offline backup, restarts the brokers, and creates the topic <c>undone</c>.</summary>
    private static async Task<Dictionary<int, SimulatedDisk>> BackUpAndContinueAsync(
        RecoveryScenario scene,
        bool isSnapshot,
        params int[] ids
    )
    {
        await scene.KillAsync(ids);
        var backup = ids.ToDictionary(
            static id => id,
            id => isSnapshot ? scene.Disk(id).Clone() : scene.Disk(id).Copy()
        );
        await scene.Cluster.StartAllAsync(ids);
        await scene.Cluster.CreateAsync("undone", 1, 2, 3);
        return backup;
    }

    private static void Restore(RecoveryScenario scene, Dictionary<int, SimulatedDisk> backup, params int[] ids)
    {
        foreach (var id in ids)
            scene.Mount(id, backup[id]);
    }

    private static async Task AssertRejectedAsync(RecoveryScenario scene, int id, string cause)
    {
        var rejection = await Assert.ThrowsAsync<BrokerStartException>(() => scene.Cluster.StartAllAsync(id));
        Assert.StartsWith("Cluster history mismatch", rejection.Message, StringComparison.Ordinal);
        Assert.Contains(cause, rejection.Message, StringComparison.Ordinal);
    }

    private static List<string> Fingerprint(IDisk disk, string folder = "") =>
        [
            .. disk.ListFiles(folder).Order().Select(name => HashOf(disk, DiskPath.Combine(folder, name))),
            .. disk.ListDirectories(folder)
                .Order()
                .SelectMany(name => Fingerprint(disk, DiskPath.Combine(folder, name))),
        ];

    private static string HashOf(IDisk disk, string path)
    {
        using var file = disk.Open(path, DiskOpenMode.Read);
        var content = new byte[file.Length];
        file.Read(content, 0);
        return $"{path} {Convert.ToHexString(SHA256.HashData(content))}";
    }
}
