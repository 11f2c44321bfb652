using System.Collections.Immutable;
using RaftLog.Raft;
using RaftLog.Replication.Replicas;
using RaftLog.Replication.Settings;
using RaftLog.Replication.Writing;

namespace RaftLog.Replication.Tests.Brokers;

/// <summary>Partition reassignment: learner first, then joint consensus, then removal (ADR 0008).</summary>
public sealed class ReassignmentTests
{
    private static readonly PartitionSettings SmallSegments = new() { SegmentBytes = 8192 };

    [Fact]
    public void A_partition_moves_to_other_brokers_one_by_one_learner_first_and_keeps_its_records()
    {
        using var cluster = Ready(nodes: 4);
        Fill(cluster, 20);
        cluster.OpenOn(4);

        SetTarget(cluster, 1, 2, 4);
        cluster.RunUntil(() => Voters(cluster) is [1, 2, 4] && !IsJoint(cluster), 3000, "moved");

        Assert.Empty(Configuration(cluster).Learners);
        Assert.Equal(1, cluster.Leader()!.Partition().Status.LeaderEpoch.Value);
        Assert.Equal(ProduceStatus.Ok, cluster.Produce().Status);
        cluster.Run(300);
        Assert.Equal(21, cluster[4].Partition().Status.HighWatermark.Value);
        Assert.Equal(0, cluster[1].Host!.ReassignmentsInProgress);
        var report = cluster[1].Partition().Report!;
        Assert.Equal([1, 2, 4], report.Voters.Select(v => v.Node.Value));
        cluster.RunUntil(
            () => new[] { 1, 2, 4 }.All(id => cluster[id].Host!.QuiescedCount == 1),
            8000,
            "quiesced after the move"
        );
    }

    [Fact]
    public void A_leader_that_is_to_leave_hands_over_first_and_its_successor_removes_it()
    {
        using var cluster = Ready(nodes: 4);
        Fill(cluster, 5);
        cluster.OpenOn(4);

        SetTarget(cluster, 2, 3, 4);
        cluster.RunUntil(() => Voters(cluster) is [2, 3, 4] && !IsJoint(cluster), 4000, "moved");

        Assert.NotEqual(1, cluster.Leader()!.Id.Value);
        Assert.Equal(2, cluster.Leader()!.Partition().Status.LeaderEpoch.Value);
        Assert.Equal(ProduceStatus.Ok, cluster.Produce().Status);
        cluster.Run(5000);
        Assert.Equal(2, cluster.Leader()!.Partition().Status.LeaderEpoch.Value);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_reassignment_waits_while_the_new_replicas_have_no_majority_and_can_be_cancelled(bool isCancelled)
    {
        using var cluster = Ready(nodes: 3);
        Fill(cluster, 5);
        cluster[2].Kill(isNoticed: true);
        cluster.Run(1000);

        SetTarget(cluster, 1, 2);
        cluster.Run(3000);

        Assert.Equal([1, 2, 3], Voters(cluster));
        Assert.Equal(ProduceStatus.Ok, cluster.Produce().Status);
        if (isCancelled)
            cluster[1].Partition().SetTarget(null);
        cluster[2].Start();
        cluster.Run(5000);
        Assert.Equal(isCancelled ? [1, 2, 3] : [1, 2], Voters(cluster));
        Assert.Equal(ProduceStatus.Ok, cluster.Produce().Status);
    }

    [Fact]
    public void A_reassignment_does_not_rely_on_a_broker_whose_connection_has_just_broken()
    {
        using var cluster = Ready(nodes: 3);
        Fill(cluster, 1);

        cluster[2].Kill(isNoticed: true);
        SetTarget(cluster, 1, 2);
        cluster.Run(3000);

        Assert.Equal([1, 2, 3], Voters(cluster));
        Assert.Equal(ProduceStatus.Ok, cluster.Produce().Status);
        cluster[2].Start();
        SetTarget(cluster, 1, 2);
        cluster.RunUntil(() => Voters(cluster) is [1, 2] && !IsJoint(cluster), 3000, "reassigned");
    }

    [Fact]
    public void All_replicas_can_be_replaced_at_once()
    {
        using var cluster = Ready(nodes: 5, replicas: 2);
        Fill(cluster, 10);
        foreach (var id in (int[])[3, 4, 5])
            cluster.OpenOn(id);

        SetTarget(cluster, 3, 4, 5);
        cluster.RunUntil(() => Voters(cluster) is [3, 4, 5] && !IsJoint(cluster), 5000, "moved");

        Assert.Equal(ProduceStatus.Ok, cluster.Produce().Status);
        Assert.Equal(11, cluster.Leader()!.Partition().Status.HighWatermark.Value);
    }

    [Fact]
    public void A_reassignment_can_raise_or_lower_the_replication_factor()
    {
        using var cluster = Ready(nodes: 3);
        Fill(cluster, 3);

        SetTarget(cluster, 1);
        cluster.RunUntil(() => Voters(cluster) is [1] && !IsJoint(cluster), 3000, "one replica");
        Assert.Equal(ProduceStatus.Ok, cluster.Produce().Status);
        SetTarget(cluster, 1, 2, 3);
        cluster.RunUntil(() => Voters(cluster) is [1, 2, 3] && !IsJoint(cluster), 3000, "three replicas");

        Assert.Equal(ProduceStatus.Ok, cluster.Produce().Status);
        cluster.Run(300);
        Assert.All(cluster.Nodes, n => Assert.Equal(5, n.Partition().Status.HighWatermark.Value));
    }

    [Fact]
    public void Acks_all_succeeds_throughout_a_replication_factor_change()
    {
        using var cluster = Ready(nodes: 4, settings: new PartitionSettings { MinInSyncReplicas = 3 });
        foreach (
            var target in (int[][])
                [
                    [1],
                    [1, 4],
                    [1, 2, 4],
                ]
        )
        {
            foreach (var id in target.Where(id => !cluster[id].Has(0)))
                cluster.OpenOn(id);
            SetTarget(cluster, target);
            while (!Voters(cluster).SequenceEqual(target) || IsJoint(cluster))
            {
                Assert.Equal(ProduceStatus.Ok, cluster.Produce().Status);
                cluster.Run(10);
            }

            cluster.Run(100);
            var leader = cluster.Leader()!.Partition();
            Assert.Equal((target.Length, target.Length), (leader.InSyncReplicasMin, leader.InSyncCount));
        }
    }

    [Fact]
    public void A_reassignment_continues_after_its_leader_dies()
    {
        using var cluster = Ready(
            nodes: 4,
            new ReplicationOptions
            {
                CatchUpBytesPerSecond = 20_000,
                MaintenanceInterval = TimeSpan.FromHours(1),
                TuneRaft = o => o with { MaxAppendBytes = 500 },
            }
        );
        Fill(cluster, 100);
        cluster.OpenOn(4);
        SetTarget(cluster, 2, 3, 4);
        cluster.RunUntil(() => Configuration(cluster).Learners.Count == 1, 500, "a learner");

        cluster[1].Kill(isNoticed: true);
        cluster.RunUntil(
            () => cluster.Leader() is not null && Voters(cluster) is [2, 3, 4] && !IsJoint(cluster),
            8000,
            "moved"
        );

        Assert.Equal(ProduceStatus.Ok, cluster.Produce().Status);
    }

    [Fact]
    public void The_only_replica_is_reassigned_even_if_the_target_arrives_before_it_leads()
    {
        using var cluster = Ready(nodes: 2, replicas: 1);
        Fill(cluster, 5);
        cluster.OpenOn(2);
        cluster[1].Kill(isNoticed: true);

        cluster[1].Start();
        SetTarget(cluster, 2);

        cluster.RunUntil(() => Voters(cluster) is [2] && !IsJoint(cluster), 3000, "moved");
        Assert.Equal(5, cluster.Leader()!.Partition().Status.HighWatermark.Value);
    }

    [Fact]
    public void A_cancelled_reassignment_keeps_the_voters_and_removes_the_learners()
    {
        using var cluster = Ready(nodes: 4);
        Fill(cluster, 5);
        SetTarget(cluster, 1, 2, 4);
        cluster.RunUntil(() => Configuration(cluster).Learners.Count == 1, 500, "a learner that never comes");
        cluster.Run(2000);
        Assert.Equal(1, cluster[1].Host!.ReassignmentsInProgress);

        foreach (var node in cluster.Nodes.Take(3))
            node.Partition().SetTarget(null);
        cluster.RunUntil(() => Configuration(cluster).Learners.Count == 0, 500, "no learner");
        cluster.Run(100);

        Assert.Equal([1, 2, 3], Voters(cluster));
        Assert.Equal(0, cluster[1].Host!.ReassignmentsInProgress);
    }

    [Fact]
    public void A_leader_without_a_reassignment_target_removes_no_learner()
    {
        using var cluster = Ready(nodes: 4);
        SetTarget(cluster, 1, 2, 4);
        cluster.RunUntil(() => Configuration(cluster).Learners.Count == 1, 500, "a learner");

        cluster[1].Kill(isNoticed: true);
        cluster[2].Kill(isNoticed: true);
        cluster[1].Start();
        cluster[2].Start();
        cluster.RunUntil(() => cluster.Leader() is not null, 4000, "a leader");
        cluster.Run(1000);

        Assert.Single(Configuration(cluster).Learners);
    }

    [Fact]
    public async Task Catching_up_is_throttled_and_its_progress_shows_while_present_writes_go_on()
    {
        using var cluster = Ready(
            nodes: 4,
            new ReplicationOptions
            {
                CatchUpBytesPerSecond = 20_000,
                MaintenanceInterval = TimeSpan.FromHours(1),
                TuneRaft = o => o with { MaxAppendBytes = 1000 },
            }
        );
        Fill(cluster, 200); // About 40 kB.
        cluster.OpenOn(4);
        SetTarget(cluster, 1, 2, 3, 4);
        cluster.Run(1000);

        var learner = Assert.Single(await cluster[1].Partition().DescribeReplicasAsync(), r => !r.IsVoter);
        Assert.InRange(learner.AckableIndex.Value, 20, 180);
        Assert.InRange(cluster[1].Host!.FollowerLags.Single(lag => lag.Follower.Value == 4).Entries, 20, 180);
        Assert.Equal(ProduceStatus.Ok, cluster.Produce().Status);
        cluster.RunUntil(() => Voters(cluster) is [1, 2, 3, 4] && !IsJoint(cluster), 6000, "promoted");
        cluster.Run(200);
        Assert.All(cluster[1].Host!.FollowerLags, static lag => Assert.Equal(0, lag.Entries));
    }

    [Fact]
    public async Task The_throttle_can_be_set_and_lifted_while_a_replica_catches_up()
    {
        using var cluster = Ready(nodes: 4);
        for (var i = 0; i < 20; i++)
            Assert.Equal(ProduceStatus.Ok, cluster.Produce(valueBytes: 900_000).Status);
        cluster[1].Host!.ThrottleCatchUp(1_000_000);
        cluster.OpenOn(4);
        SetTarget(cluster, 1, 2, 3, 4);
        cluster.Run(5000);

        var learner = Assert.Single(await cluster[1].Partition().DescribeReplicasAsync(), r => !r.IsVoter);
        Assert.InRange(learner.AckableIndex.Value, 3, 9);
        cluster[1].Host!.ThrottleCatchUp(null);
        cluster.RunUntil(() => Voters(cluster) is [1, 2, 3, 4] && !IsJoint(cluster), 2500, "promoted");
    }

    [Fact]
    public void A_newcomer_whose_entries_are_gone_gets_a_snapshot_and_then_the_log()
    {
        using var cluster = Ready(nodes: 4, settings: SmallSegments);
        Fill(cluster, 150);
        var trim = cluster.Leader()!.Partition().TrimAsync(new Offset(120));
        cluster.RunUntil(() => trim.IsCompleted, 1000, "trimmed");
        cluster.Run(100);
        cluster.OpenOn(4);

        SetTarget(cluster, 1, 2, 4);
        cluster.RunUntil(() => Voters(cluster) is [1, 2, 4] && !IsJoint(cluster), 4000, "moved");

        Assert.Equal(ProduceStatus.Ok, cluster.Produce().Status);
        cluster.Run(300);
        var status = cluster[4].Partition().Status;
        Assert.Equal((120, 151), (status.LogStartOffset.Value, status.HighWatermark.Value));
        Assert.True(cluster[4].Partition().Replica.Store.FirstIndex > new LogIndex(1));
        Assert.Equal((1, 1), (cluster[1].Observed.SnapshotsSent, cluster[4].Observed.SnapshotsReceived));
    }

    [Fact]
    public void A_wiped_disk_comes_back_under_another_uuid_and_is_filled_as_a_learner()
    {
        using var cluster = Ready(nodes: 3);
        Fill(cluster, 10);
        var fresh = new Member(new NodeId(3), Guid.NewGuid());

        foreach (var node in cluster.Nodes.Take(2))
            node.Partition().SetTarget([cluster[1].Member, cluster[2].Member, fresh]);
        cluster.RunUntil(
            () => Configuration(cluster).Learners is [var learner] && learner == fresh,
            2000,
            "a learner under the new uuid"
        );

        Assert.Equal([1, 2], Voters(cluster));
    }

    [Fact]
    public void A_replica_that_comes_back_empty_neither_stands_nor_votes_until_its_leader_has_filled_it()
    {
        using var cluster = Ready(nodes: 2, replicas: 1);
        Fill(cluster, 10);
        Replace(cluster, [1], [2]);
        cluster[2].Kill(isNoticed: true);

        cluster.OpenOn(1);
        for (var run = 0; run < 3; run++)
        {
            cluster.Run(5000);
            Assert.Null(cluster.Leader());
            cluster[1].Kill();
            cluster[1].Start();
        }

        cluster[2].Start();
        cluster.RunUntil(() => cluster.Leader() == cluster[2], 3000, "the one that has the records leads");
        SetTarget(cluster, 1);
        cluster.RunUntil(() => Voters(cluster) is [1] && !IsJoint(cluster), 5000, "moved back");
        Assert.Equal(10, cluster.Leader()!.Partition().Status.HighWatermark.Value);
        Assert.Equal(ProduceStatus.Ok, cluster.Produce().Status);
    }

    [Fact]
    public void A_majority_that_comes_back_empty_is_no_second_group_beside_a_leader_that_does_not_reach_it()
    {
        using var cluster = Ready(nodes: 6);
        Fill(cluster, 10);
        Replace(cluster, [1, 2, 3], [4, 5, 6]);
        foreach (
            var (old, present) in from old in (int[])[1, 2, 3]
            from present in (int[])[4, 5, 6]
            select (old, present)
        )
            cluster.CutBoth(old, present);

        foreach (var id in (int[])[1, 2, 3])
            cluster.OpenOn(id);
        cluster.Run(10_000);
        Assert.DoesNotContain(cluster.Nodes.Take(3), n => n.Partition().Status.IsLeader);
        Assert.Equal(ProduceStatus.Ok, cluster.Produce().Status);

        cluster.Heal();
        SetTarget(cluster, 1, 2, 3);
        cluster.RunUntil(() => Voters(cluster) is [1, 2, 3] && !IsJoint(cluster), 8000, "moved back");
        Assert.Equal(11, cluster.Leader()!.Partition().Status.HighWatermark.Value);
        Assert.Equal(ProduceStatus.Ok, cluster.Produce().Status);
    }

    [Fact]
    public void A_replica_that_returns_empty_keeps_its_term()
    {
        using var cluster = Ready(nodes: 2, replicas: 1);
        Replace(cluster, [1], [2]);
        var term = cluster.Leader()!.Partition().Status.LeaderEpoch;
        cluster[2].Kill(isNoticed: true);

        cluster.OpenOn(1);

        Assert.Equal(term, cluster[1].Partition().Status.LeaderEpoch);
        Assert.True(cluster[1].Partition().IsRefilling);
    }

    [Fact]
    public void A_crash_while_a_replica_is_deleted_leaves_a_refilling_replica_and_no_corrupt_one()
    {
        using var cluster = Ready(nodes: 2, replicas: 1);
        Fill(cluster, 10);
        cluster.OpenOn(2);
        SetTarget(cluster, 2);
        cluster.RunUntil(() => cluster[2].Partition().Report is { Voters.Length: 1 }, 8000, "reassigned");
        var report = cluster[2].Partition().Report!;

        Assert.True(cluster[1].DeleteExcluded(report));
        cluster[1].Kill();
        cluster[1].Start();
        Assert.Equal([ReplicationTestCluster.Group()], cluster[1].Host!.ListLeftovers());
        cluster.OpenOn(1);

        Assert.Equal(
            (ReplicaHealth.Healthy, true),
            (cluster[1].Partition().Status.Health, cluster[1].Partition().IsRefilling)
        );
        Assert.True(cluster[1].DeleteExcluded(report));
        Assert.Empty(cluster[1].Host!.ListLeftovers());
    }

    [Fact]
    public void A_readded_replica_is_not_deleted_by_a_stale_report()
    {
        using var cluster = Ready(nodes: 2, replicas: 1);
        Fill(cluster, 10);
        Replace(cluster, [1], [2]);
        var early = cluster[2].Partition().Report!;
        cluster.OpenOn(1);
        SetTarget(cluster, 1);
        cluster.RunUntil(() => Voters(cluster) is [1] && !IsJoint(cluster), 5000, "moved back");

        Assert.False(cluster[1].DeleteExcluded(early));
        Assert.Equal(10, cluster[1].Partition().Status.HighWatermark.Value);
    }

    /// <summary>Reassigns the partition, and deletes the replicas on the old brokers.</summary>
    private static void Replace(ReplicationTestCluster cluster, int[] from, int[] to)
    {
        foreach (var id in to)
            cluster.OpenOn(id);
        SetTarget(cluster, to);
        cluster.RunUntil(
            () =>
                Voters(cluster).SequenceEqual(to)
                && !IsJoint(cluster)
                && cluster.Leader()!.Partition().Report is { } report
                && report.Voters.Length == to.Length,
            8000,
            "moved"
        );
        cluster.Run(100);
        Assert.All(from, id => Assert.True(cluster[id].DeleteExcluded(cluster.Leader()!.Partition().Report!)));
        cluster.Settle();
    }

    private static ReplicationTestCluster Ready(
        int nodes,
        ReplicationOptions? options = null,
        PartitionSettings? settings = null,
        int replicas = 3
    )
    {
        var cluster = new ReplicationTestCluster(nodes, options);
        cluster.Run(300);
        cluster.Open(0, settings, [.. Enumerable.Range(1, replicas)]);
        cluster.RunUntil(() => cluster.Leader() is { } leader && leader.Partition().Status.CanServe, 300, "a leader");
        return cluster;
    }

    private static void Fill(ReplicationTestCluster cluster, int batches)
    {
        var responses = new RecordingProduceObserver();
        for (var i = 0; i < batches; i++)
            cluster.Leader()!.Partition().Produce(cluster.Batch(), AckLevel.Quorum, responses, i);
        cluster.RunUntil(() => responses.Count == batches, 3000, "filled");
    }

    private static void SetTarget(ReplicationTestCluster cluster, params int[] ids)
    {
        ImmutableArray<Member> target = [.. ids.Select(id => cluster[id].Member)];
        foreach (var node in cluster.Nodes.Where(n => n.Has(0)))
            node.Partition().SetTarget(target);
    }

    private static RaftConfiguration Configuration(ReplicationTestCluster cluster) =>
        cluster.Leader()!.Partition().Replica.Node.Configuration;

    private static int[] Voters(ReplicationTestCluster cluster) =>
        cluster.Leader() is null ? [] : [.. Configuration(cluster).Voters.Select(v => v.Node.Value)];

    private static bool IsJoint(ReplicationTestCluster cluster) =>
        cluster.Leader() is null || Configuration(cluster).IsJoint;
}
