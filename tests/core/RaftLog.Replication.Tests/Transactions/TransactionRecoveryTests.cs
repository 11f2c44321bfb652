using RaftLog.Replication.Reading;
using RaftLog.Replication.Settings;
using RaftLog.Replication.Tests.Brokers;
using RaftLog.Replication.Writing;
using RaftLog.Simulation;

namespace RaftLog.Replication.Tests.Transactions;

/// <summary>Transactions across crashes, elections and corruption.</summary>
public sealed class TransactionRecoveryTests
{
    [Theory]
    [InlineData(400, true)]
    [InlineData(1 << 20, true)]
    [InlineData(1 << 20, false)]
    public void A_power_cut_takes_no_marker_and_leaves_open_what_was_open(int segmentBytes, bool syncs)
    {
        var settings = new PartitionSettings { SegmentBytes = segmentBytes, SyncsBeforeAck = syncs };
        var disk = new SimulatedDisk(1);
        var before = TransactionSteps.On(new Broker(disk), settings);
        before.Write(7, 0);
        before.End(7, commits: false);
        for (var sequence = 1; sequence < 8; sequence++)
            before.Write(7, sequence);
        before.End(8, commits: true);
        disk.Crash(CrashMode.LosingAllUnsynced);

        using var broker = new Broker(disk);
        var after = TransactionSteps.On(broker, settings);

        Assert.True(after.End(7, commits: false).IsDuplicate);
        Assert.Equal(((2, 10), "7@0"), (after.Ends, after.Read(0).Aborted));
    }

    [Fact]
    public void A_deposed_leader_reverts_its_marker_and_abandons_its_verifications()
    {
        using var cluster = new ReplicationTestCluster();
        cluster.Run(300);
        cluster.Open();
        cluster.RunUntil(() => cluster[1].Partition().Status.CanServe, 300, "the first leads");
        var deposed = new TransactionSteps(cluster[1].Partition(), cluster.Settle);
        deposed.Write(7, 0);
        cluster.CutBoth(1, 2);
        cluster.CutBoth(1, 3);
        deposed.Verifies = true;
        var (marker, unverified) = (deposed.End(7, commits: false), deposed.Write(8, 0));

        cluster.RunUntil(() => cluster.Leader() is { } leader && leader != cluster[1], 4000, "another leader");
        cluster.Produce();
        cluster.Heal();
        cluster.RunUntil(() => deposed.Ends.HighWatermark == 2, 4000, "the deposed leader follows");

        Assert.Equal(
            (ProduceStatus.NotLeader, ProduceStatus.NotLeader, (0, 2)),
            (marker.Status, unverified.Status, deposed.Ends)
        );
        Assert.Empty(deposed.Partition.AbortedBetween(Offset.Zero, new Offset(2)));
    }

    [Fact]
    public void The_next_commit_does_not_expose_records_whose_marker_is_corrupt()
    {
        var disk = new SimulatedDisk(1);
        var before = TransactionSteps.On(new Broker(disk));
        before.Write(8, 0, isTransactional: false);
        before.Write(7, 0);
        var markerAt = before.Partition.Replica.Store.SegmentBoundaries[0].Bytes;
        before.End(7, commits: false);
        before.Write(7, 1);
        before.End(7, commits: true, timeMs: 2);
        disk.Crash(CrashMode.KeepingAll);
        disk.FlipBit($"{before.Partition.Replica.Store.Directory}/00000000000000000001.log", markerAt + 130, bit: 2);

        // The second start finds a saved state, and replays nothing.
        for (var starts = 0; starts < 2; starts++)
        {
            using var broker = new Broker(disk, new ReplicationOptions { StateIntervalBytes = 1 });
            var after = TransactionSteps.On(broker);

            Assert.Equal((ReadStatus.Ok, 1, ""), after.Read(0));
            Assert.Equal((ReadStatus.Corrupt, 1, ""), after.Read(1));
            Assert.Equal((ReadStatus.Ok, 5, ""), after.Read(3));
            broker.Stop();
        }
    }

    [Fact]
    public void An_open_transaction_whose_first_batch_is_corrupt_exposes_no_record()
    {
        var disk = new SimulatedDisk(1);
        var before = TransactionSteps.On(new Broker(disk));
        before.Write(8, 0, isTransactional: false);
        var batchAt = before.Partition.Replica.Store.SegmentBoundaries[0].Bytes;
        before.Write(7, 0);
        before.Write(8, 1, isTransactional: false);
        before.Write(7, 1);
        before.Write(8, 2, isTransactional: false);
        disk.Crash(CrashMode.KeepingAll);
        disk.FlipBit($"{before.Partition.Replica.Store.Directory}/00000000000000000001.log", batchAt + 110, bit: 2);

        using var broker = new Broker(disk);
        var after = TransactionSteps.On(broker);

        Assert.Equal((3, 5), after.Ends);
        Assert.Equal((ReadStatus.Ok, 1, ""), after.Read(0));
        Assert.Equal((ReadStatus.Corrupt, 1, ""), after.Read(1));
        Assert.Equal((ReadStatus.Ok, 3, ""), after.Read(2));
    }
}
