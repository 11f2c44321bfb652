using System.Diagnostics;
using RaftLog.Raft;
using RaftLog.Replication.Settings;
using RaftLog.Replication.Writing;

namespace RaftLog.Replication.Tests.Brokers;

/// <summary>The first leader of a new partition, and the time until it is elected.</summary>
public sealed class CreationTests
{
    [Fact]
    public void The_first_replica_of_the_list_leads_without_waiting_for_a_timer()
    {
        using var cluster = new ReplicationTestCluster();

        cluster.Open(nodes: [2, 3, 1]);
        cluster.Settle(); // The first replica campaigned before the others were open.
        cluster.RunUntil(() => cluster.Leader() is not null, 150, "a leader");

        Assert.Equal(2, cluster.Leader()!.Id.Value);
        Assert.Equal(ProduceStatus.Ok, cluster.Produce().Status);
    }

    [Fact]
    public void The_first_replica_keeps_requesting_votes_until_the_others_open()
    {
        using var cluster = new ReplicationTestCluster();
        cluster[1].Open(0, [cluster[1].Member, cluster[2].Member, cluster[3].Member], new PartitionSettings());
        cluster.Run(700);
        Assert.Null(cluster.Leader());

        foreach (var id in (int[])[2, 3])
            cluster[id].Open(0, [cluster[1].Member, cluster[2].Member, cluster[3].Member], new PartitionSettings());
        cluster.RunUntil(() => cluster.Leader() is not null, 650, "a leader");

        Assert.Equal(1, cluster.Leader()!.Partition().Status.LeaderEpoch.Value);
    }

    [Fact]
    public void A_group_whose_first_replica_never_comes_is_led_by_another()
    {
        using var cluster = new ReplicationTestCluster();
        cluster[1].Kill();

        foreach (var id in (int[])[2, 3])
            cluster[id].Open(0, [cluster[1].Member, cluster[2].Member, cluster[3].Member], new PartitionSettings());
        cluster.RunUntil(() => cluster.Leader() is not null, 3000, "a leader");

        Assert.Equal(ProduceStatus.Ok, cluster.Produce().Status);
    }

    [Fact]
    public void A_restarted_replica_does_not_campaign_as_if_its_group_were_new()
    {
        using var cluster = new ReplicationTestCluster();
        cluster.Open();
        cluster.RunUntil(() => cluster.Leader() is not null, 150, "a leader");
        cluster.Run(500);

        cluster[1].Kill();
        cluster[1].Start();
        cluster.Settle();

        Assert.Null(cluster.Leader());
    }

    [Fact]
    public void New_groups_beyond_the_limit_are_silent_until_earlier_elections_end()
    {
        using var cluster = new ReplicationTestCluster(options: new ReplicationOptions { FirstElectionsMax = 2 });
        cluster.Run(300);

        for (var p = 0; p < 12; p++)
            cluster.Open(p, nodes: [1 + (p % 3), 1 + ((p + 1) % 3), 1 + ((p + 2) % 3)]);

        Assert.All(cluster.Nodes, static node => Assert.Equal(2, node.Host!.AwakeCount));
        cluster.RunUntil(() => Enumerable.Range(0, 12).All(p => cluster.Leader(p) is not null), 2000, "leaders of all");
        Assert.All(Enumerable.Range(0, 12), p => Assert.Equal(1 + (p % 3), cluster.Leader(p)!.Id.Value));
    }

    [Fact]
    public void Replicas_that_await_their_first_election_extend_the_read_timeout()
    {
        using var cluster = new ReplicationTestCluster(
            options: new ReplicationOptions { FirstElectionsMax = 1, ReplicasPerTimeout = 4 }
        );
        for (var p = 0; p < 8; p++)
            cluster[1].Open(p, [.. cluster.Nodes.Select(static each => each.Member)], new PartitionSettings());

        cluster.Run(100);

        Assert.Equal(1, cluster[1].Host!.AwakeCount);
        Assert.Equal(3 * cluster.Options.ElectionTimeout, cluster[1].ReadTimeout);
    }

    [Fact]
    public void A_new_group_without_a_quorum_does_not_block_later_groups()
    {
        using var cluster = new ReplicationTestCluster(options: new ReplicationOptions { FirstElectionsMax = 1 });
        foreach (var node in cluster.Nodes)
            node.Open(node.Id.Value, [.. cluster.Nodes.Select(static each => each.Member)], new PartitionSettings());

        cluster.Open();
        cluster.Run(1000);
        Assert.Null(cluster.Leader());

        cluster.RunUntil(() => cluster.Leader() is not null, 2000, "a leader");
    }

    [Fact]
    public void A_waiting_replica_follows_a_leader_that_other_brokers_elected_and_replaces_it()
    {
        using var cluster = new ReplicationTestCluster(options: new ReplicationOptions { FirstElectionsMax = 1 });
        Member[] voters = [.. cluster.Nodes.Select(static each => each.Member)];
        for (var p = 1; p <= 20; p++)
            cluster[2 + (p % 2)].Open(p, voters, new PartitionSettings());

        cluster.Open();
        cluster.RunUntil(() => cluster.Leader() is not null, 300, "a leader");
        Assert.Equal(ProduceStatus.Ok, cluster.Produce().Status);
        cluster[1].Kill();

        cluster.RunUntil(() => cluster.Leader() is not null, 2000, "another leader");
    }

    [Fact]
    public void Three_hundred_new_partitions_get_leaders_within_two_vote_rounds()
    {
        using var cluster = new ReplicationTestCluster();
        cluster.Run(300);
        var watch = Stopwatch.StartNew();
        for (var p = 0; p < 300; p++)
            cluster.Open(p, nodes: [1 + (p % 3), 1 + ((p + 1) % 3), 1 + ((p + 2) % 3)]);

        cluster.RunUntil(() => Enumerable.Range(0, 300).All(p => cluster.Leader(p) is not null), 200, "leaders of all");

        Assert.True(watch.Elapsed < TimeSpan.FromSeconds(30));
        Assert.All(Enumerable.Range(0, 300), p =>
            Assert.Equal(
                (1 + (p % 3), 1),
                (cluster.Leader(p)!.Id.Value, cluster.Leader(p)!.Partition(p).Status.LeaderEpoch.Value)
            )
        );
        cluster.RunUntil(() => cluster.Nodes.All(n => n.Host!.QuiescedCount == 300), 8000, "all quiesced");
    }
}
