using RaftLog.Replication.Replicas;
using RaftLog.Replication.Writing;
using RaftLog.Simulation;
using RaftLog.Storage.Disks;
using RaftLog.Storage.Node;

namespace RaftLog.Replication.Tests.Brokers;

/// <summary>
/// Truncating a deposed leader's unreplicated entries also reverts all state derived from them (trap 28).
/// </summary>
public sealed class TruncationTests
{
    [Fact]
    public void Trap_26_what_waits_at_a_deposed_leader_is_not_answered_by_what_others_commit_in_its_place()
    {
        using var cluster = new ReplicationTestCluster();

        var responses = DeposeFirst(cluster);

        Assert.Equal(ProduceStatus.NotLeader, responses[0].Status);
    }

    [Fact]
    public void Trap_28_a_truncated_batch_is_no_duplicate_of_its_own_retry()
    {
        using var cluster = new ReplicationTestCluster();
        DeposeFirst(cluster);

        cluster.Leader()!.Partition().TransferLeadershipAsync(new NodeId(1));
        cluster.RunUntil(
            () => cluster.Leader() == cluster[1] && cluster[1].Partition().Status.CanServe,
            4000,
            "it leads again"
        );
        var retried = cluster.Produce(producerId: 7, sequence: 0);

        Assert.Equal((ProduceStatus.Ok, 2L), (retried.Status, retried.BaseOffset.Value));
        Assert.Equal(3, cluster[1].Partition().Status.HighWatermark.Value);
    }

    [Fact]
    public void Trap_31_what_a_deposed_leader_still_owes_is_not_filled_from_its_present_log()
    {
        using var cluster = new ReplicationTestCluster();
        DeposeFirst(cluster);
        var (owed, entries) = cluster[1].LastAppend;
        Assert.Equal(new Term(1), owed.Term);

        Assert.False(entries.TryRead(owed.Term, owed.PrevIndex + 1, owed.LastIndex, 1 << 20, []));
    }

    [Theory]
    [InlineData(CrashMode.KeepingAll)]
    [InlineData(CrashMode.LosingAllUnsynced)]
    public void A_log_that_was_truncated_to_nothing_and_then_failed_by_its_disk_is_empty_and_not_lost(CrashMode crash)
    {
        using var cluster = new ReplicationTestCluster();
        cluster.Run(300);
        foreach (var other in new[] { cluster[2], cluster[3] })
            other.Disk.Inject(
                new SimulatedFault(DiskOperation.Write, ".log", Times: int.MaxValue) { Failure = DiskFailure.Full }
            );
        cluster.Open();
        cluster.RunUntil(
            () => cluster[1].Partition().Replica.Store.AckableIndex == new LogIndex(1),
            300,
            "only the first has the first entry"
        );
        foreach (var node in cluster.Nodes)
            node.Kill();
        foreach (var other in new[] { cluster[2], cluster[3] })
            other.Disk.HealFaults();
        cluster[2].Start();
        cluster[3].Start();
        cluster.RunUntil(() => cluster.Leader()?.Partition().Status.CanServe == true, 4000, "a leader of the two");

        // The first fsync is for the truncation, and the second for the replacement entry.
        cluster[1].Disk.Inject(new SimulatedFault(DiskOperation.SyncData, ".log", Skip: 1));
        cluster[1].Start();
        cluster.RunUntil(() => cluster[1].Partition().Status.Health == ReplicaHealth.Failed, 4000, "failed");
        cluster[1].Kill(isNoticed: true, crash);
        cluster[1].Start();

        Assert.Equal(ReplicaHealth.Healthy, cluster[1].Partition().Status.Health);
        Assert.False(cluster[1].Partition().IsRefilling);
        Assert.Empty(cluster[1].Disk.ListDirectories(DataDirectory.QuarantineDirectory));
    }

    [Fact]
    public void A_deposed_leader_becomes_a_follower_even_if_a_retained_batch_is_corrupt()
    {
        using var cluster = new ReplicationTestCluster();

        DeposeFirst(cluster, decays: true);

        Assert.Equal(ReplicaHealth.Healthy, cluster[1].Partition().Status.Health);
    }

    /// <summary>
    /// Broker 1 appends an unreplicated batch, which a new leader overwrites. Returns the producer's responses.
    /// </summary>
    private static RecordingProduceObserver DeposeFirst(ReplicationTestCluster cluster, bool decays = false)
    {
        cluster.Run(300);
        cluster.Open();
        cluster.RunUntil(() => cluster.Leader()?.Partition().Status.CanServe == true, 300, "a leader");
        cluster.Produce();
        Assert.Equal(cluster[1], cluster.Leader());
        cluster.CutBoth(1, 2);
        cluster.CutBoth(1, 3);
        var responses = new RecordingProduceObserver();
        cluster[1].Partition().Produce(cluster.Batch(producerId: 7, sequence: 0), AckLevel.Quorum, responses, 0);
        cluster.RunUntil(() => cluster.Leader() is { } leader && leader != cluster[1], 4000, "another leader");
        cluster.Produce();
        if (decays)
            cluster[1]
                .Disk.FlipBit(
                    $"{cluster[1].Partition().Replica.Store.Directory}/00000000000000000001.log",
                    128 + 64 + 64 + 80,
                    3
                );
        cluster.Heal();
        cluster.RunUntil(
            () => cluster[1].Partition().Status.HighWatermark.Value == 2,
            4000,
            "the deposed leader follows"
        );
        return responses;
    }
}
