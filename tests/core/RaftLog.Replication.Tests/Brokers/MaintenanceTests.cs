using RaftLog.Replication.Writing;
using RaftLog.Storage.Node;

namespace RaftLog.Replication.Tests.Brokers;

/// <summary>Broker-wide state: the recovery checkpoint and counters.</summary>
public sealed class MaintenanceTests
{
    private static readonly ReplicationOptions Caring = new()
    {
        MaintenanceInterval = TimeSpan.FromSeconds(1),
        CheckpointInterval = TimeSpan.FromSeconds(5),
    };

    [Fact]
    public void The_checkpoint_follows_what_is_durable_and_is_not_rewritten_while_nothing_is_new()
    {
        using var cluster = Ready();
        Assert.Equal(ProduceStatus.Ok, cluster.Produce().Status);
        cluster.Run(6000);
        Assert.True(RecoveryCheckpoint.Load(cluster[1].Disk).TryGet(ReplicationTestCluster.Group(), out var entry));
        Assert.Equal(cluster[1].Partition().Replica.Store.LastIndex, entry.SyncedIndex);

        var writes = 0;
        cluster[1].Disk.BeforeChange = (_, path) =>
            writes += path.StartsWith(RecoveryCheckpoint.Path, StringComparison.Ordinal) ? 1 : 0;
        cluster.Run(20_000);
        Assert.Equal(0, writes);
        Assert.Equal(ProduceStatus.Ok, cluster.Produce().Status);
        cluster.Run(6000);
        Assert.True(writes > 0);
    }

    [Fact]
    public void A_refilled_or_recreated_log_is_not_checked_against_its_old_checkpoint()
    {
        using var cluster = Ready();
        for (var i = 0; i < 20; i++)
            Assert.Equal(ProduceStatus.Ok, cluster.Produce().Status);
        cluster.Run(6000);

        cluster[3].Host!.DeletePartition(ReplicationTestCluster.Group());
        cluster[3].Kill();
        cluster[3].Start();
        cluster.Run(2000);

        Assert.False(cluster[3].Partition().IsRefilling);
        Assert.Equal(20, cluster[3].Partition().Status.HighWatermark.Value);
    }

    [Fact]
    public void A_missing_checkpointed_entry_is_corruption_even_after_an_unclean_stop()
    {
        using var cluster = Ready();
        for (var i = 0; i < 20; i++)
            Assert.Equal(ProduceStatus.Ok, cluster.Produce().Status);
        cluster.Run(6000);
        cluster[3].Kill();
        var folder = cluster[3]
            .Disk.ListDirectories("")
            .Single(d => d.StartsWith("orders-0.", StringComparison.Ordinal));
        using (
            var file = cluster[3].Disk.Open($"{folder}/00000000000000000001.log", Storage.Disks.DiskOpenMode.ReadWrite)
        )
            file.SetLength(file.Length / 2);

        cluster[3].Start();

        Assert.True(cluster[3].Partition().IsRefilling);
        cluster.RunUntil(() => !cluster[3].Partition().IsRefilling, 2000, "refilled");
    }

    [Fact]
    public void Elections_leaders_and_commits_are_counted_where_they_happen()
    {
        using var cluster = Ready();
        Assert.Equal(ProduceStatus.Ok, cluster.Produce().Status);
        cluster.Run(200);
        Assert.Equal((1, 0), (cluster[1].Observed.Won, cluster[1].Observed.Lost));
        Assert.All(cluster.Nodes, n => Assert.Equal([1], n.Observed.Leaders.Select(l => l.Value)));
        Assert.Single(cluster[1].Observed.Commits);

        cluster[1].Kill(isNoticed: true);
        cluster.RunUntil(() => cluster.Leader()?.Partition().Status.CanServe == true, 2000, "another leader");
        cluster.Run(200);

        var leader = cluster.Leader()!.Id;
        Assert.All(cluster.Nodes.Skip(1), n =>
            Assert.Equal([1, leader.Value], n.Observed.Leaders.Select(l => l.Value))
        );
        Assert.Equal(1, cluster[2].Observed.Won + cluster[3].Observed.Won);
    }

    private static ReplicationTestCluster Ready()
    {
        var cluster = new ReplicationTestCluster(options: Caring);
        cluster.Run(300);
        cluster.Open();
        cluster.RunUntil(() => cluster.Leader()?.Partition().Status.CanServe == true, 300, "a leader");
        return cluster;
    }
}
