using RaftLog.Replication.Partitions;

namespace RaftLog.Replication.Tests.Brokers;

/// <summary>Small appends are batched for the follower that their commit does not need.</summary>
public sealed class LingerTests
{
    private const int Partitions = 12;

    [Fact]
    public void Appends_commit_with_one_follower_and_reach_the_other_on_the_next_tick()
    {
        using var cluster = Start();

        var delayed = ProduceInTurn(cluster, appends: 5, intervalMs: 1);

        Assert.Equal(0, delayed);
        Assert.Equal(4, cluster[1].Lingering!.Count);
        cluster.Run(50);
        Assert.All(cluster.Nodes, static node => Assert.Equal(1, node.Partition(4).Status.LogEndOffset.Value));
    }

    [Fact]
    public void The_followers_take_turns()
    {
        using var cluster = Start();
        ProduceInTurn(cluster, appends: 5, intervalMs: 1);
        var first = cluster[1].Lingering![0].Append.To;

        cluster.Produce(partition: 5);

        Assert.NotEqual(first, Assert.Single(cluster[1].Lingering!).Append.To);
    }

    [Theory]
    [InlineData(false, 1, 100, 1)]
    [InlineData(true, 3, 100, 1)]
    [InlineData(true, 1, 10_000, 1)]
    [InlineData(true, 1, 100, 30)]
    public void Nothing_lingers_if_switched_off_or_all_replicas_are_needed_or_appends_are_large_or_rare(
        bool isOn,
        int inSyncMin,
        int valueBytes,
        int intervalMs
    )
    {
        using var cluster = Start(isOn, inSyncMin);
        ProduceInTurn(cluster, appends: 1, intervalMs);

        Assert.Equal(0, ProduceInTurn(cluster, appends: 1, intervalMs: 0, valueBytes));
        Assert.Empty(cluster[1].Lingering!);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void A_stalled_disk_delays_one_append_and_lingering_resumes_after_it_recovers(int broker)
    {
        using var cluster = Start();
        cluster[broker].Flushes = false;

        Assert.Equal(1, ProduceInTurn(cluster, appends: 200, intervalMs: 1));

        cluster[broker].Flushes = true;
        cluster.Run(3000);
        ProduceInTurn(cluster, appends: Partitions + 3, intervalMs: 0);
        Assert.NotEmpty(cluster[1].Lingering!);
    }

    [Fact]
    public void An_acknowledged_append_survives_its_leader_while_it_lingers()
    {
        using var cluster = Start();
        ProduceInTurn(cluster, appends: 2, intervalMs: 1);
        Assert.Single(cluster[1].Lingering!);

        cluster[1].Kill(isNoticed: true);
        cluster.RunUntil(() => cluster.Leader(1)?.Partition(1).Status.CanServe == true, 2000, "a new leader");

        Assert.Equal(1, cluster.Leader(1)!.Partition(1).Status.HighWatermark.Value);
    }

    private static ReplicationTestCluster Start(bool isOn = true, int inSyncMin = 1)
    {
        var cluster = new ReplicationTestCluster(options: new ReplicationOptions { LingersAppends = isOn });
        cluster.Run(300);
        for (var partition = 0; partition < Partitions; partition++)
            cluster.Open(partition, new PartitionSettings { MinInSyncReplicas = inSyncMin });
        cluster.Run(500);
        cluster[1].Lingering = [];
        return cluster;
    }

    /// <summary>Produces to one partition after the other. Returns the number of appends that had to wait.</summary>
    private static int ProduceInTurn(ReplicationTestCluster cluster, int appends, int intervalMs, int valueBytes = 100)
    {
        var delayed = 0;
        for (var i = 0; i < appends; i++)
        {
            var sentAt = cluster.Time.GetTimestamp();
            Assert.Equal(ProduceStatus.Ok, cluster.Produce(i % Partitions, valueBytes: valueBytes).Status);
            if (cluster.Time.GetTimestamp() > sentAt)
                delayed++;
            cluster.Time.Advance(TimeSpan.FromMilliseconds(intervalMs));
        }

        return delayed;
    }
}
