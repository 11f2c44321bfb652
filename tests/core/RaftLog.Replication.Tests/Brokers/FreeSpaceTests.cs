using RaftLog.Replication.Settings;
using RaftLog.Replication.Writing;

namespace RaftLog.Replication.Tests.Brokers;

/// <summary>The rules of ADR 0042, one at a time. The simulator's <c>disks</c> run combines them.</summary>
public sealed class FreeSpaceTests
{
    private const long VolumeBytes = 20 << 20;
    private const long MinimumBytes = VolumeBytes / 20;
    private const int RecordBytes = 50_000;

    private static readonly ReplicationOptions Options = new()
    {
        FreeDiskBytesMin = MinimumBytes,
        TuneRaft = static raft => raft with { MaxAppendBytes = 2 * RecordBytes },
    };

    private static readonly PartitionSettings SmallSegments = new() { SegmentBytes = 100_000, RetentionMs = -1 };

    [Theory]
    [InlineData(1, 1, AckLevel.Quorum, ProduceStatus.Ok)]
    [InlineData(1, 3, AckLevel.Quorum, ProduceStatus.StorageError)]
    [InlineData(1, 3, AckLevel.Leader, ProduceStatus.Ok)]
    [InlineData(2, 1, AckLevel.Quorum, ProduceStatus.StorageError)]
    [InlineData(2, 1, AckLevel.Leader, ProduceStatus.StorageError)]
    public void Records_are_accepted_only_if_enough_replicas_have_space(
        int fullFollowers,
        int minInSync,
        AckLevel acks,
        ProduceStatus expected
    )
    {
        using var cluster = LedByBrokerOne(SmallSegments with { MinInSyncReplicas = minInSync });
        LeaveFree(cluster, MinimumBytes - 1, [.. Enumerable.Range(2, fullFollowers)]);

        var responses = new RecordingProduceObserver();
        cluster[1].Partition().Produce(cluster.Batch(), acks, responses, 0);
        cluster.RunUntil(() => responses.Has(0), 2000, "a response");

        Assert.Equal(expected, responses[0].Status);
    }

    [Fact]
    public void A_full_follower_gets_no_records_and_catches_up_when_it_has_space()
    {
        using var cluster = LedByBrokerOne(SmallSegments);
        LeaveFree(cluster, MinimumBytes - 1, 3);

        Write(cluster, records: 4);
        cluster.Run(3000);
        Assert.Equal(Offset.Zero, cluster[3].Partition().Status.HighWatermark);
        cluster[3].Disk.CapacityBytes = null;

        cluster.RunUntil(() => cluster[3].Partition().Status.HighWatermark.Value == 4, 5000, "the catch-up");
    }

    [Theory]
    [InlineData(2, false)]
    [InlineData(16, true)]
    public void A_follower_goes_below_the_critical_threshold_only_for_records_that_were_in_flight_together(
        int recordsInFlightMax,
        bool isAccepted
    )
    {
        const int Committed = 15;
        var options = new ReplicationOptions
        {
            FreeDiskBytesMin = MinimumBytes,
            InFlightBytesMax = recordsInFlightMax * RecordBytes,
        };
        using var cluster = LedByBrokerOne(new() { RetentionMs = -1 }, options: options);
        LeaveFree(cluster, MinimumBytes + RecordBytes, 3);
        cluster.Cut(1, 3);
        Write(cluster, Committed);
        cluster[2].Flushes = false;
        var uncommitted = new RecordingProduceObserver();
        cluster[1].Partition().Produce(cluster.Batch(), AckLevel.Quorum, uncommitted, 0);

        cluster.Heal();
        cluster.Run(500);

        Assert.Equal(isAccepted, uncommitted.Has(0));
        Assert.InRange(
            cluster[3].Partition().Status.HighWatermark.Value,
            isAccepted ? Committed + 1 : 1,
            isAccepted ? Committed + 1 : Committed - 1
        );
    }

    [Fact]
    public void A_trim_frees_a_full_follower_that_is_far_behind()
    {
        using var cluster = LedByBrokerOne(SmallSegments);
        Write(cluster, records: 10);
        LeaveFree(cluster, MinimumBytes / 4, 3);
        Write(cluster, records: 60);

        cluster.Await(cluster[1].Partition().TrimAsync(new Offset(8)));

        cluster.RunUntil(() => cluster[3].Partition().Replica.Store.FirstOffset.Value >= 6, 5000, "the deletion");
    }

    /// <summary>The trim cannot commit without the full follower, whose only segment it must first delete.</summary>
    [Theory]
    [InlineData(1, true)]
    [InlineData(1, false)]
    [InlineData(2, true)]
    [InlineData(2, false)]
    public void A_lagging_full_follower_is_freed_while_another_broker_is_down(int down, bool isTrim)
    {
        using var cluster = LedByBrokerOne(new() { RetentionMs = -1 });
        Write(cluster, records: 40);
        LeaveFree(cluster, MinimumBytes / 4, 3);
        Write(cluster, records: 200);
        cluster.Run(300);
        cluster[down].Kill(isNoticed: true);
        cluster.Run(5000);
        var leader = cluster[3 - down].Partition();

        if (isTrim)
            _ = leader.TrimAsync(new Offset(-1));
        else
            leader.Configure(new() { RetentionMs = 1 });

        cluster.RunUntil(() => leader.Status.LogStartOffset.Value == 240, 30_000, "the trim's commit");
        cluster.Run(2000);
        Write(cluster, records: 1);
    }

    [Fact]
    public void A_shorter_retention_applies_within_seconds_while_only_followers_are_full()
    {
        using var cluster = LedByBrokerOne(SmallSegments);
        Write(cluster, records: 40);
        LeaveFree(cluster, MinimumBytes - 1, 2, 3);

        foreach (var node in cluster.Nodes)
            node.Partition().Configure(SmallSegments with { RetentionBytes = 0 });

        cluster.RunUntil(
            () => cluster.Nodes.All(static node => node.Host!.ClusterSpace.Levels.Count == 0),
            10_000,
            "free space"
        );
        Write(cluster, records: 1);
    }

    [Fact]
    public void A_learner_stops_copying_before_its_disk_is_full()
    {
        using var cluster = LedByBrokerOne(SmallSegments, nodes: 4);
        Write(cluster, records: 100);
        cluster.OpenOn(4);
        LeaveFree(cluster, 4 * MinimumBytes, 4);

        foreach (var node in cluster.Nodes)
            node.Partition().SetTarget([cluster[1].Member, cluster[2].Member, cluster[4].Member]);
        cluster.Run(10_000);

        Assert.Equal(SpaceLevel.Low, cluster[1].Host!.ClusterSpace.Levels[cluster[4].Id]);
        cluster[4].Disk.CapacityBytes = null;
        cluster.RunUntil(() => cluster[4].Partition().Replica.Node.IsVoter, 10_000, "the promotion");
    }

    [Fact]
    public void A_replica_moves_from_a_full_broker_to_the_broker_of_its_witness()
    {
        using var cluster = LedByBrokerOne(SmallSegments, hasWitness: true);
        LeaveFree(cluster, MinimumBytes - 1, 2);
        Write(cluster, records: 4);
        cluster.OpenOn(3);

        cluster[1].Partition().SetTarget([cluster[1].Member, cluster[3].Member]);

        cluster.RunUntil(() => cluster[3].Partition().Status.HighWatermark.Value == 4, 60_000, "the copy");
    }

    private static ReplicationTestCluster LedByBrokerOne(
        PartitionSettings settings,
        int nodes = 3,
        bool hasWitness = false,
        ReplicationOptions? options = null
    )
    {
        var cluster = new ReplicationTestCluster(nodes, options ?? Options);
        foreach (var node in cluster.Nodes)
        {
            using var ballast = node.Disk.Open("ballast", Storage.Disks.DiskOpenMode.CreateNew);
            ballast.SetLength(VolumeBytes);
        }

        cluster.Run(300);
        if (hasWitness)
            cluster.OpenWithWitness(0, settings);
        else
            cluster.Open(0, settings, 1, 2, 3);
        cluster.RunUntil(() => cluster[1].Partition().Status.CanServe, 300, "a leader");
        return cluster;
    }

    /// <summary>Shrinks the brokers' disks, and waits until the cluster knows their free space.</summary>
    private static void LeaveFree(ReplicationTestCluster cluster, long bytes, params int[] brokers)
    {
        cluster.Run(300);
        foreach (var id in brokers)
            cluster[id].Disk.CapacityBytes = cluster[id].Disk.UsedBytes + bytes;
        cluster.Run(2000);
    }

    private static void Write(ReplicationTestCluster cluster, int records)
    {
        for (var i = 0; i < records; i++)
            Assert.Equal(ProduceStatus.Ok, cluster.Produce(valueBytes: RecordBytes).Status);
    }
}
