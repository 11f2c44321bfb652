using System.Security.Cryptography;
using RaftLog.Primitives;
using RaftLog.Simulation;
using RaftLog.Storage.Disks;

namespace RaftLog.ClusterSimulator.Tests;

/// <summary>Brokers that have the cluster's id, but the data of a lost or rolled-back history (ADR 0008).</summary>
public sealed class OtherHistoryTests
{
    private const string ClusterId = "AAAAAAAAAAAAAAAAAAAAAQ";
    private const string OtherOrigin = "bootstrapped separately";
    private const string RolledBack = "rolled back to an offline backup";
    private const int Learner = 7;

    [Fact]
    public Task A_disk_of_a_lost_cluster_is_rejected_and_stays_unchanged() =>
        SimulateAsync(async () =>
        {
            var lost = await LostClusterAsync();
            var cluster = await StartAsync();
            cluster.Kill(3);
            var own = cluster.DiskOf(3);
            cluster.Mount(3, lost[3]);
            var before = Fingerprint(lost[3]);

            await AssertRejectedAsync(cluster, 3, OtherOrigin);

            Assert.Equal(before, Fingerprint(lost[3]));
            cluster.Mount(3, own);
            await cluster.StartAllAsync(3);
        });

    [Fact]
    public Task A_majority_of_lost_disks_elects_no_controller_beside_a_running_broker() =>
        SimulateAsync(async () =>
        {
            var lost = await LostClusterAsync();
            var cluster = await StartAsync();
            cluster.Kill(2, 3);
            cluster.Mount(2, lost[2]);
            cluster.Mount(3, lost[3]);

            await Task.WhenAll(
                AssertRejectedAsync(cluster, 2, OtherOrigin),
                AssertRejectedAsync(cluster, 3, OtherOrigin)
            );
        });

    [Fact]
    public Task A_lost_disk_that_starts_first_neither_joins_nor_blocks_the_others() =>
        SimulateAsync(async () =>
        {
            var lost = await LostClusterAsync();
            var cluster = await StartAsync();
            cluster.Kill(1, 2, 3);
            cluster.Mount(3, lost[3]);
            using var giveUp = new CancellationTokenSource();
            var start = cluster.StartAsync(3, giveUp);
            await EventuallyAsync(() => cluster.Log.HasMessage("No controller is reachable"));

            await cluster.StartAllAsync(1, 2);
            await cluster.CreateAsync("new", 1, 2);

            Assert.DoesNotContain(cluster[1].Node.Network!.Connected, static peer => peer.Value == 3);
            await giveUp.CancelAsync();
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => start);
            Assert.Equal(["lost"], cluster.Inspect(3).Image.TopicsByName.Keys);
        });

    [Fact]
    public Task Lost_disks_that_started_in_isolation_stay_apart_and_an_empty_broker_joins_neither_side() =>
        SimulateAsync(async () =>
        {
            var lost = await LostClusterAsync();
            var cluster = await StartAsync();
            cluster.Kill(2, 3);
            cluster.Network.Isolate(1, 2, 3);
            cluster.Mount(2, lost[2]);
            cluster.Mount(3, lost[3]);
            await cluster.StartAllAsync(2, 3);

            cluster.Network.Heal();

            Assert.Empty(cluster[1].Node.Network!.Connected);
            await AssertRejectedAsync(cluster, Learner, OtherOrigin);
        });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task A_disk_from_before_a_rollback_is_rejected(bool isSnapshot) =>
        SimulateAsync(async () =>
        {
            var cluster = await StartAsync();
            var backup = await BackUpAndContinueAsync(cluster, isSnapshot, 1, 2, 3);
            cluster.Kill(1, 2, 3);
            var abandoned = cluster.DiskOf(3);
            Restore(cluster, backup, 1, 2, 3);
            await cluster.StartAllAsync(1, 2, 3);
            await cluster.CreateAsync("new", 1, 2, 3);
            cluster.Kill(3);
            cluster.Mount(3, abandoned);

            await AssertRejectedAsync(cluster, 3, RolledBack);

            Assert.Equal(["undone"], cluster.Inspect(3).Image.TopicsByName.Keys);
            cluster.Wipe(3);
            await cluster.StartAllAsync(3);
            Assert.Equal(["new"], cluster.Image(3).TopicsByName.Keys);
        });

    [Theory]
    [InlineData(1, 1, true)]
    [InlineData(3, 3, true)]
    [InlineData(3, 1, false)]
    public Task A_partition_skips_leader_epochs_if_all_its_replicas_are_copies(int brokers, int copies, bool skips) =>
        SimulateAsync(async () =>
        {
            var cluster = await ScenarioCluster.FormedAsync(brokers);
            await cluster.Operator.CreateTopicAsync("orders", partitions: 1, replicas: (short)brokers);
            await cluster.ProduceAsync("orders");
            int[] copied = [.. Enumerable.Range(1, copies)];
            cluster.Kill(copied);
            await CurrentWorld.DelayAsync(TimeSpan.FromSeconds(5));
            Array.ForEach(copied, cluster.MoveToNewDisk);

            await cluster.StartAllAsync(copied);
            await CurrentWorld.DelayAsync(TimeSpan.FromSeconds(30));

            Assert.True(cluster[1].Node.Host.TryGet(new TopicPartition("orders", 0), out var partition));
            Assert.Equal(skips, partition.Status.LeaderEpoch.Value > 1000);
        });

    [Fact]
    public Task A_rollback_is_recorded_before_the_first_registration() =>
        SimulateAsync(async () =>
        {
            var cluster = await ScenarioCluster.FormedAsync(3);
            int[] all = [1, 2, 3];
            cluster.Kill(all);
            await CurrentWorld.DelayAsync(TimeSpan.FromSeconds(5));
            Array.ForEach(all, cluster.MoveToNewDisk);
            var before = Registrations();

            _ = cluster.StartAllAsync(all);
            while (Registrations() == before)
                await CurrentWorld.DelayAsync(TimeSpan.FromMicroseconds(50));
            cluster.Kill(all);

            Assert.Contains(all, id => cluster.Inspect(id).Image.RecoveryId != Guid.Empty);

            int Registrations() =>
                cluster.Log.Lines.Count(static line => line.Contains(" registered with ", StringComparison.Ordinal));
        });

    [Fact]
    public Task A_learner_that_runs_through_a_rollback_stops_with_its_log_intact() =>
        SimulateAsync(async () =>
        {
            var cluster = await StartAsync();
            await cluster.StartAllAsync(Learner);
            var backup = await BackUpAndContinueAsync(cluster, isSnapshot: false, 1, 2, 3, Learner);
            cluster.Kill(1, 2, 3);
            var lineage = cluster.Image(Learner).Lineage;
            Restore(cluster, backup, 1, 2, 3);

            // Once a voter has committed another id, the handshake already keeps it away from the learner.
            var first = cluster.StartAllAsync(1);
            await EventuallyAsync(() => cluster[Learner].Node.Network!.Connected.Any(static peer => peer.Value == 1));
            await Task.WhenAll(first, cluster.StartAllAsync(2, 3));

            var failure = await Assert.ThrowsAsync<BrokerStartException>(() =>
                cluster[Learner].Completion.WithTimeoutAsync()
            );
            Assert.Contains(RolledBack, failure.Message, StringComparison.Ordinal);
            cluster.Kill(Learner);
            await cluster.CreateAsync("new", 1, 2, 3);
            Assert.Equal(["undone"], cluster.Inspect(Learner).Image.TopicsByName.Keys);
            Assert.Equal(lineage.Latest, cluster.Inspect(Learner).Image.Lineage.Latest);
        });

    [Fact]
    public Task A_learner_that_was_not_rolled_back_and_starts_first_is_rejected() =>
        SimulateAsync(async () =>
        {
            var cluster = await StartAsync();
            await cluster.StartAllAsync(Learner);
            var backup = await BackUpAndContinueAsync(cluster, isSnapshot: false, 1, 2, 3, Learner);
            cluster.Kill(1, 2, 3, Learner);
            Restore(cluster, backup, 1, 2, 3);

            await Task.WhenAll(AssertRejectedAsync(cluster, Learner, RolledBack), cluster.StartAllAsync(1, 2, 3));

            Assert.Equal(["undone"], cluster.Inspect(Learner).Image.TopicsByName.Keys);
        });

    [Fact]
    public Task A_learner_that_was_rolled_back_too_may_start_late() =>
        SimulateAsync(async () =>
        {
            var cluster = await StartAsync();
            await cluster.StartAllAsync(Learner);
            var backup = await BackUpAndContinueAsync(cluster, isSnapshot: false, 1, 2, 3, Learner);
            cluster.Kill(1, 2, 3, Learner);
            Restore(cluster, backup, 1, 2, 3, Learner);
            await cluster.StartAllAsync(1, 2, 3);
            await cluster.CreateAsync("new", 1, 2, 3);

            await cluster.StartAllAsync(Learner);

            Assert.Equal(["new"], cluster.Image(Learner).TopicsByName.Keys);
        });

    [Fact]
    public Task A_voter_that_was_not_rolled_back_undoes_the_rollback_of_the_others() =>
        SimulateAsync(async () =>
        {
            var cluster = await StartAsync();
            var backup = await BackUpAndContinueAsync(cluster, isSnapshot: false, 1, 2, 3);
            cluster.Kill(1, 2, 3);
            Restore(cluster, backup, 1, 2);

            await cluster.StartAllAsync(1, 2, 3);

            Assert.All(cluster.Brokers, static broker =>
                Assert.Equal(["undone"], broker.Member.Metadata.Image.TopicsByName.Keys)
            );
        });

    [Fact]
    public Task A_recovery_from_a_backup_refills_a_broker_whose_lineage_has_diverged() =>
        SimulateAsync(async () =>
        {
            var cluster = await StartAsync();
            var backup = await BackUpAndContinueAsync(cluster, isSnapshot: false, 1, 2, 3);
            cluster.Kill(1, 2, 3);
            Restore(cluster, backup, 1, 2);
            var term = cluster.Recover(1);
            await cluster.StartAllAsync(1);
            await cluster.StartAllAsync(2);

            await cluster.StartAllAsync(3);

            await cluster.AllSeedsVoteAsync(term);
            Assert.Empty(cluster.Image(3).TopicsByName);
            Assert.True(cluster.Image(1).Lineage.Continues(cluster.Image(3).Lineage));
        });

    private static async Task<ScenarioCluster> StartAsync()
    {
        var cluster = new ScenarioCluster(3) { ClusterId = ClusterId };
        await cluster.StartAllAsync(1, 2, 3);
        return cluster;
    }

    private static async Task<Dictionary<int, SimulatedDisk>> LostClusterAsync()
    {
        var cluster = await StartAsync();
        await cluster.CreateAsync("lost", 1, 2, 3);
        cluster.Kill(1, 2, 3);
        return Enumerable.Range(1, 3).ToDictionary(static id => id, cluster.DiskOf);
    }

    /// <summary>Takes an offline backup, restarts the brokers, and creates the topic <c>undone</c>.</summary>
    private static async Task<Dictionary<int, SimulatedDisk>> BackUpAndContinueAsync(
        ScenarioCluster cluster,
        bool isSnapshot,
        params int[] ids
    )
    {
        cluster.Kill(ids);
        var backup = ids.ToDictionary(
            static id => id,
            id => isSnapshot ? cluster.DiskOf(id).Clone() : cluster.DiskOf(id).Copy()
        );
        await cluster.StartAllAsync(ids);
        await cluster.CreateAsync("undone", 1, 2, 3);
        return backup;
    }

    private static void Restore(ScenarioCluster cluster, Dictionary<int, SimulatedDisk> backup, params int[] ids)
    {
        foreach (var id in ids)
            cluster.Mount(id, backup[id]);
    }

    private static async Task AssertRejectedAsync(ScenarioCluster cluster, int id, string cause)
    {
        var rejection = await Assert.ThrowsAsync<BrokerStartException>(() => cluster.StartAllAsync(id));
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
