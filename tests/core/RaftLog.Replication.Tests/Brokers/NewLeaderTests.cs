using RaftLog.Replication.Writing;

namespace RaftLog.Replication.Tests.Brokers;

/// <summary>
/// Idempotent produces to a newly elected leader. Found by a chaos run: librdkafka sent a new batch before retrying one
/// that the old leader had rejected. It treated the sequence gap as lost producer state, and duplicated records in
/// other partitions.
/// </summary>
public sealed class NewLeaderTests
{
    [Fact]
    public async Task An_early_batch_gets_a_retriable_error_and_a_persistent_gap_is_out_of_order()
    {
        using var cluster = await MovedAsync();

        Assert.Equal(ProduceStatus.NotLeader, Produce(cluster, producer: 7, sequence: 2));
        Assert.Equal(ProduceStatus.Ok, Produce(cluster, 7, 1));
        Assert.Equal(ProduceStatus.Ok, Produce(cluster, 7, 2));
        Assert.Equal(ProduceStatus.NotLeader, Produce(cluster, 7, 4));

        cluster.Run(RejectedBatches.Expiration + TimeSpan.FromSeconds(1));
        Assert.Equal(ProduceStatus.OutOfOrderSequence, Produce(cluster, 7, 4));
    }

    [Fact]
    public void A_leader_left_as_the_only_replica_also_waits_for_the_preceding_batch()
    {
        using var cluster = new ReplicationTestCluster();
        cluster.Open();
        cluster.RunUntil(() => cluster.Leader()?.Partition().Status.CanServe == true, 300, "a leader");
        Assert.Equal(ProduceStatus.Ok, Produce(cluster, 7, 0));
        var successor = cluster.Nodes.First(node => node != cluster.Leader());
        foreach (var node in cluster.Nodes)
            node.Partition().SetTarget([successor.Member]);
        cluster.RunUntil(
            () => successor.Partition() is { Status.CanServe: true, Report.Voters.Length: 1 },
            8000,
            "the successor leads alone"
        );

        Assert.Equal(ProduceStatus.NotLeader, Produce(cluster, 7, 2));
        Assert.Equal(ProduceStatus.Ok, Produce(cluster, 7, 1));
    }

    [Fact]
    public void A_reopened_only_replica_also_waits_for_the_preceding_batch()
    {
        using var cluster = new ReplicationTestCluster();
        cluster.Open(nodes: [1]);
        cluster.RunUntil(() => cluster.Leader()?.Partition().Status.CanServe == true, 300, "a leader");
        cluster[1].Kill();
        cluster[1].Start();
        cluster.RunUntil(() => cluster.Leader()?.Partition().Status.CanServe == true, 3000, "the leader again");

        Assert.Equal(ProduceStatus.NotLeader, Produce(cluster, producer: 7, sequence: 1));
        Assert.Equal(ProduceStatus.Ok, Produce(cluster, 7, 0));
        Assert.Equal(ProduceStatus.Ok, Produce(cluster, 7, 1));
    }

    [Fact]
    public async Task A_producer_that_nobody_knows_begins_at_the_beginning_at_first_and_anywhere_later()
    {
        using var cluster = await MovedAsync();

        Assert.Equal(ProduceStatus.NotLeader, Produce(cluster, producer: 8, sequence: 3));
        Assert.Equal(ProduceStatus.Ok, Produce(cluster, 9, 0));

        cluster.Run(RejectedBatches.Expiration + TimeSpan.FromSeconds(1));
        Assert.Equal(ProduceStatus.Ok, Produce(cluster, 8, 3));
    }

    [Fact]
    public void A_producer_continues_immediately_after_its_topic_is_recreated()
    {
        using var cluster = new ReplicationTestCluster();
        cluster.Run(300);
        cluster.Open(0);
        cluster.RunUntil(() => cluster.Leader(0)?.Partition(0).Status.CanServe == true, 300, "a leader");

        Assert.Equal(ProduceStatus.Ok, Produce(cluster, producer: 7, sequence: 40));
        Assert.Equal(ProduceStatus.Ok, Produce(cluster, 7, 41));
    }

    [Fact]
    public async Task A_later_leader_accepts_a_producer_of_a_recreated_topic_when_it_retries()
    {
        using var cluster = await MovedAsync();

        Assert.Equal(ProduceStatus.NotLeader, Produce(cluster, producer: 8, sequence: 40));
        Assert.Equal(ProduceStatus.NotLeader, Produce(cluster, 8, 41));
        Assert.Equal(ProduceStatus.Ok, Produce(cluster, 8, 40));
        Assert.Equal(ProduceStatus.Ok, Produce(cluster, 8, 41));
    }

    [Fact]
    public async Task Batches_behind_one_that_another_broker_rejected_wait_for_it_even_for_an_unknown_producer()
    {
        using var cluster = await MovedAsync();

        Assert.Equal(ProduceStatus.NotLeader, Produce(cluster, producer: 8, sequence: 1));
        Assert.Equal(ProduceStatus.Ok, Produce(cluster, 8, 0));
        Assert.Equal(ProduceStatus.Ok, Produce(cluster, 8, 1));
    }

    [Fact]
    public void A_leader_that_died_stays_known_with_its_epoch_until_another_leads()
    {
        using var cluster = new ReplicationTestCluster();
        cluster.Run(300);
        cluster.Open(0);
        cluster.RunUntil(() => cluster.Leader(0)?.Partition(0).Status.CanServe == true, 300, "a leader");
        var dead = cluster.Leader()!;
        var others = cluster.Nodes.Where(node => node != dead).ToList();
        cluster.RunUntil(() => others.All(node => node.Partition().Status.Leader == dead.Id), 300, "followers");
        var epoch = others[0].Partition().Status.LeaderEpoch;

        cluster.CutBoth(others[0].Id.Value, others[1].Id.Value);
        dead.Kill();
        cluster.RunUntil(
            () => others.Exists(node => node.Partition().Status.Leader.IsNone),
            5000,
            "a follower without a leader"
        );

        var lost = others.First(node => node.Partition().Status.Leader.IsNone).Partition().Status;
        Assert.Equal((dead.Id, epoch), (lost.NewestLeader, lost.NewestLeaderEpoch));
        cluster.Heal();
        cluster.RunUntil(
            () => others.All(node => node.Partition().Status.NewestLeader != dead.Id),
            5000,
            "another leader"
        );
        Assert.All(others, node => Assert.True(node.Partition().Status.NewestLeaderEpoch > epoch));
    }

    /// <summary>A partition whose leader has changed. Producer 7 has written batch 0.</summary>
    private static async Task<ReplicationTestCluster> MovedAsync()
    {
        var cluster = new ReplicationTestCluster();
        cluster.Run(300);
        cluster.Open(0);
        cluster.RunUntil(() => cluster.Leader(0)?.Partition(0).Status.CanServe == true, 300, "a leader");
        Assert.Equal(ProduceStatus.Ok, Produce(cluster, 7, 0));
        var before = cluster.Leader()!.Id;
        var drained = cluster[before.Value].Host!.DrainAsync(TimeSpan.FromSeconds(5));
        cluster.RunUntil(
            () => drained.IsCompleted && cluster.Leader(0)?.Partition(0).Status.CanServe == true,
            2000,
            "another leader"
        );
        Assert.Equal(0, await drained);
        Assert.NotEqual(before, cluster.Leader()!.Id);
        return cluster;
    }

    private static ProduceStatus Produce(ReplicationTestCluster cluster, long producer, int sequence) =>
        cluster.Produce(0, producer, sequence).Status;
}
