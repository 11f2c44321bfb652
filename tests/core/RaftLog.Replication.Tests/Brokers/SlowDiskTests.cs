using RaftLog.PeerProtocol;
using RaftLog.Replication.Writing;
using RaftLog.Simulation;
using RaftLog.Storage.Disks;

namespace RaftLog.Replication.Tests.Brokers;

/// <summary>A broker transfers its leaderships if its disk is much slower than the others, and only then.</summary>
public sealed class SlowDiskTests
{
    private static readonly ReplicationOptions Options = new()
    {
        MaintenanceInterval = TimeSpan.FromHours(1),
        SlowDiskThreshold = TimeSpan.FromSeconds(5),
    };

    [Fact]
    public void A_hung_disk_moves_busy_and_quiesced_partitions_to_other_brokers()
    {
        using var cluster = LedByBrokerOne(partitions: 4);

        cluster[1].Flushes = false;
        cluster.Produce(partition: 0);
        cluster.RunUntil(() => LeadersOf(cluster, 4).All(static leader => leader is 2 or 3), 7000, "the transfers");

        Assert.Equal(DiskState.Failed, StateOf(cluster[1]));
        cluster.RunUntil(() => cluster[2].Host!.Disk.StateOf(cluster[1].Id) == DiskState.Failed, 200, "a heartbeat");
        for (var partition = 0; partition < 4; partition++)
            Assert.Equal(ProduceStatus.Ok, cluster.Produce(partition).Status);
    }

    [Fact]
    public void A_partition_with_a_witness_leaves_a_hung_disk()
    {
        using var cluster = new ReplicationTestCluster(options: Options);
        cluster.OpenWithWitness();
        cluster.Run(3000);

        cluster[1].Flushes = false;
        cluster.RunUntil(() => cluster.Leader() == cluster[2], 7000, "the transfer");

        Assert.Equal(ProduceStatus.Ok, cluster.Produce().Status);
    }

    [Fact]
    public void A_recovered_broker_regains_its_preferred_leadership_after_a_delay()
    {
        using var cluster = LedByBrokerOne();
        foreach (var node in cluster.Nodes)
            node.Partition().PreferLeader(cluster[1].Id);
        cluster[1].Flushes = false;
        cluster.Run(30_000);
        Assert.NotEqual(cluster[1], cluster.Leader());

        cluster[1].Flushes = true;
        var untilHealthy = cluster.RunUntil(() => StateOf(cluster[1]) == DiskState.Healthy, 11_000, "the recovery");
        var untilLeader = cluster.RunUntil(() => cluster.Leader() == cluster[1], 20_000, "the transfer back");

        Assert.True(untilHealthy >= TimeSpan.FromSeconds(9));
        Assert.True(untilLeader >= Options.PreferredLeaderDelay);
    }

    [Fact]
    public void Leadership_stays_if_all_disks_hang_and_recover_one_after_the_other()
    {
        using var cluster = LedByBrokerOne();
        var epoch = cluster[1].Partition().Status.LeaderEpoch;

        foreach (var node in cluster.Nodes)
            node.Flushes = false;
        cluster[1].Partition().Produce(cluster.Batch(), AckLevel.Quorum, new RecordingProduceObserver(), 0);
        cluster.Run(30_000);
        Assert.All(cluster.Nodes, static node => Assert.Equal(DiskState.Slow, StateOf(node)));
        foreach (var node in cluster.Nodes.Reverse())
        {
            node.Flushes = true;
            cluster.Run(2000);
        }

        cluster.Run(20_000);
        Assert.All(cluster.Nodes, static node => Assert.Equal(DiskState.Healthy, StateOf(node)));
        Assert.Equal(epoch, cluster[1].Partition().Status.LeaderEpoch);
    }

    [Fact]
    public void A_leader_whose_vote_is_needed_keeps_its_partition()
    {
        using var cluster = LedByBrokerOne();
        var epoch = cluster[1].Partition().Status.LeaderEpoch;
        cluster[3].Kill(isNoticed: true);

        cluster[1].Flushes = false;
        cluster.Run(20_000);

        Assert.Equal(DiskState.Failed, StateOf(cluster[1]));
        Assert.Equal(
            (true, epoch),
            (cluster[1].Partition().Status.IsLeader, cluster[1].Partition().Status.LeaderEpoch)
        );
    }

    [Theory]
    [InlineData(DiskFailure.Io, DiskState.Failed)]
    [InlineData(DiskFailure.Access, DiskState.Failed)]
    [InlineData(DiskFailure.Full, DiskState.Healthy)]
    public void An_idle_broker_notices_that_its_disk_rejects_every_write(DiskFailure failure, DiskState expected)
    {
        using var cluster = LedByBrokerOne();

        cluster[1].Disk.Inject(new SimulatedFault(DiskOperation.Write, "", Times: int.MaxValue) { Failure = failure });
        cluster.Run(7000);
        Assert.Equal(expected, StateOf(cluster[1]));

        cluster[1].Disk.HealFaults();
        cluster.RunUntil(() => StateOf(cluster[1]) == DiskState.Healthy, 12_000, "the recovery");
    }

    [Fact]
    public void Pauses_below_the_threshold_change_nothing()
    {
        using var cluster = LedByBrokerOne();

        for (var pause = 0; pause < 5; pause++)
        {
            cluster[1].Flushes = false;
            cluster.Produce();
            cluster.Run(4500);
            cluster[1].Flushes = true;
            cluster.Run(100);
        }

        Assert.Equal(DiskState.Healthy, StateOf(cluster[1]));
        Assert.InRange(cluster[1].Host!.Disk.Report.Latency.TotalSeconds, 4, 5);
        Assert.Equal(cluster[1], cluster.Leader());
    }

    [Fact]
    public void A_stopping_broker_does_not_choose_a_successor_with_a_failed_disk()
    {
        using var cluster = LedByBrokerOne();
        cluster[2].Flushes = false;
        cluster.Run(7000);

        // Broker 2 cannot persist a vote, so broker 3 wins only with the vote of broker 1.
        Assert.Equal(0, cluster.Await(cluster[1].Host!.DrainAsync(TimeSpan.FromSeconds(5))));
        cluster.RunUntil(() => cluster.Leader() == cluster[3], 100, "the transfer");
    }

    private static ReplicationTestCluster LedByBrokerOne(int partitions = 1)
    {
        var cluster = new ReplicationTestCluster(options: Options);
        for (var partition = 0; partition < partitions; partition++)
            cluster.Open(partition);
        cluster.Run(3000);
        Assert.All(LeadersOf(cluster, partitions), static leader => Assert.Equal(1, leader));
        return cluster;
    }

    private static IEnumerable<int?> LeadersOf(ReplicationTestCluster cluster, int partitions) =>
        Enumerable.Range(0, partitions).Select(partition => cluster.Leader(partition)?.Id.Value);

    private static DiskState StateOf(TestNode node) => node.Host!.Disk.Report.State;
}
