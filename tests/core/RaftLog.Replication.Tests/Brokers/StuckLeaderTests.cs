using RaftLog.Replication.Settings;
using RaftLog.Replication.Writing;
using RaftLog.Simulation;

namespace RaftLog.Replication.Tests.Brokers;

/// <summary>
/// A leader that cannot read what a follower needs, while nothing can be committed without that follower.
/// </summary>
public sealed class StuckLeaderTests
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_new_leader_that_cannot_replicate_repairs_its_log_or_yields_leadership(bool canRepair)
    {
        using var cluster = new ReplicationTestCluster(4);
        cluster.Run(300);
        cluster.Open(0, new PartitionSettings { SegmentBytes = 8192 }, 2, 1, 3, 4);
        cluster.RunUntil(
            () => cluster.Leader() == cluster[2] && cluster[2].Partition().Status.CanServe,
            500,
            "a leader"
        );
        cluster.CutBoth(2, 3);
        cluster.CutBoth(4, 3);
        RefillTests.Fill(cluster, 80);
        cluster.Run(100);

        // Node 1 has all entries and is about to lead. It has not read its old segment since it started.
        cluster[1].Kill(isNoticed: true);
        cluster[1].Disk.FlipBit($"{RefillTests.FolderOf(cluster[1])}/00000000000000000001.log", 2000, 3);
        cluster[1].Start();
        cluster.Run(500);
        Assert.Null(cluster[1].Partition().Corruption);
        if (!canRepair)
            cluster[1].Disk.Inject(new SimulatedFault(DiskOperation.Write, ".swap", Times: int.MaxValue));
        cluster[4].Kill(isNoticed: true);
        cluster[2].Partition().TransferLeadershipAsync(cluster[1].Id);
        cluster.RunUntil(() => cluster.Leader() == cluster[1], 2000, "the next leader");
        cluster.Heal();

        cluster.RunUntil(() => cluster[canRepair ? 1 : 2].Partition().Status.CanServe, 5000, "one that can");

        Assert.Equal(ProduceStatus.Ok, cluster.Produce().Status);
    }

    [Fact]
    public void A_leader_whose_only_copy_of_an_uncommitted_entry_is_corrupt_steps_down_once_the_others_can_elect()
    {
        using var cluster = new ReplicationTestCluster();
        cluster.Open(0, new PartitionSettings { SegmentBytes = 8192 }, 1, 2, 3);
        cluster.RunUntil(() => cluster[1].Partition().Status.CanServe, 500, "a leader");
        RefillTests.Fill(cluster, 3);
        cluster.Run(100);
        cluster.CutBoth(1, 2);
        cluster.CutBoth(1, 3);
        for (var i = 0; i < 80; i++)
            cluster[1]
                .Partition()
                .Produce(cluster.Batch(valueBytes: 200), AckLevel.Quorum, new RecordingProduceObserver(), i);
        cluster.Run(100);
        foreach (var node in cluster.Nodes)
            node.Kill(isNoticed: true);
        cluster[1].Disk.FlipBit($"{RefillTests.FolderOf(cluster[1])}/00000000000000000001.log", 4000, 3);
        cluster.Heal();
        cluster[1].Start();
        cluster[2].Start();
        cluster.RunUntil(() => cluster.Leader() == cluster[1], 9000, "the longest log as leader");
        var term = cluster[1].Partition().Status.LeaderEpoch;
        cluster.Run(10_000);
        Assert.Equal(
            (term, false),
            (cluster[1].Partition().Status.LeaderEpoch, cluster[1].Partition().Status.CanServe)
        );

        cluster[3].Start();

        cluster.RunUntil(() => cluster.Leader()?.Partition().Status.CanServe == true, 20_000, "a leader that commits");
        Assert.InRange(cluster.Produce().BaseOffset.Value, 3, 82);
        cluster.RunUntil(() => cluster[1].Partition().Corruption is null, 60_000, "the end of the corruption");
        cluster.Run(2000);
        RefillTests.AssertEqualLogs(cluster);
    }
}
