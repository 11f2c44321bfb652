using RaftLog.Raft;
using RaftLog.Replication.Settings;
using RaftLog.Replication.Tests.Replicas.Repair;
using RaftLog.Replication.Writing;
using RaftLog.Storage.Disks;
using RaftLog.Storage.Node;
using static RaftLog.Replication.Tests.Brokers.RefillTests;

namespace RaftLog.Replication.Tests.Brokers;

/// <summary>Replicas that have lost acknowledged entries from the log tail (docs/operating/corruption.md).</summary>
public sealed class LostTailTests
{
    /// <summary>The size of a segment header. Truncating to this size leaves no entry.</summary>
    private const int HeaderBytes = 128;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Three_replicas_with_lost_tails_resume_from_the_longest_log(bool isOneGone)
    {
        using var cluster = new ReplicationTestCluster();
        cluster.Open(settings: new PartitionSettings());
        cluster.RunUntil(() => cluster.Leader()?.Partition().Status.CanServe == true, 300, "a leader");
        Fill(cluster, 60);
        cluster.Run(500);
        foreach (var node in cluster.Nodes)
            LoseEnd(node, 3000 + (1000 * node.Id.Value));

        foreach (var node in cluster.Nodes.Skip(isOneGone ? 1 : 0))
            node.Start();
        if (isOneGone)
        {
            // The third replica may have more entries. The operator must confirm that it is lost, and is warned of the
            // possible data loss.
            cluster.Run(10_000);
            Assert.Null(cluster.Leader());
            var logs = cluster
                .Nodes.Skip(1)
                .Select(n =>
                    n.Host!.UncleanRecovery.Describe(ReplicationTestCluster.Group(), n.Partition().Name, Term.Zero)
                        .Single()
                )
                .ToList();
            Assert.All(logs, static log =>
                Assert.Equal((false, false, false), (log.IsCorrupt, log.IsClosed, log.IsRefilling))
            );
            Assert.InRange(logs[0].EndOffset.Value, 5, logs[1].EndOffset.Value - 1);
            return;
        }

        cluster.RunUntil(() => cluster.Leader()?.Partition().Status.CanServe == true, 9000, "a leader");
        Assert.Equal((cluster[3], true), (cluster.Leader(), cluster[3].Partition().Replica.Node.ElectedBySuspects));
        Assert.InRange(cluster[3].Partition().Status.HighWatermark.Value, 10, 59);
        cluster.RunUntil(() => cluster.Nodes.All(IsWhole), 5000, "all are trusted again");
        Assert.Equal(ProduceStatus.Ok, cluster.Produce().Status);
        cluster.Run(500);
        AssertEqualLogs(cluster);
    }

    [Fact]
    public void The_intact_replica_leads_two_replicas_with_lost_tails()
    {
        using var cluster = new ReplicationTestCluster();
        cluster.Open(settings: new PartitionSettings());
        cluster.RunUntil(() => cluster.Leader()?.Partition().Status.CanServe == true, 300, "a leader");
        Fill(cluster, 20);
        cluster.Run(500);
        foreach (var node in cluster.Nodes)
            LoseEnd(node, node.Id.Value == 1 ? null : HeaderBytes);

        foreach (var node in cluster.Nodes)
            node.Start();

        cluster.RunUntil(
            () => cluster.Leader() == cluster[1] && cluster[1].Partition().Status.CanServe,
            9000,
            "the first leads"
        );
        Assert.Equal(20, cluster[1].Partition().Status.HighWatermark.Value);
        cluster.RunUntil(() => cluster.Nodes.All(IsWhole), 5000, "all are trusted again");
        cluster.Run(500);
        AssertEqualLogs(cluster);
    }

    [Fact]
    public void A_replica_that_lost_the_entry_adding_the_other_voters_does_not_lead_alone()
    {
        using var cluster = new ReplicationTestCluster();
        cluster.Open(0, new PartitionSettings(), 1);
        cluster.RunUntil(() => cluster.Leader()?.Partition().Status.CanServe == true, 300, "a leader");
        Fill(cluster, 20);
        cluster.OpenOn(2);
        cluster.OpenOn(3);
        cluster[1].Partition().SetTarget([.. cluster.Nodes.Select(n => n.Member)]);
        cluster.RunUntil(() => cluster[1].Partition().Report is { Voters.Length: 3 }, 10_000, "three vote");
        cluster.Run(500);
        LoseEnd(cluster[1], 3000);
        cluster[1].Reported = RaftConfiguration.Create([.. cluster.Nodes.Select(n => n.Member)]);
        cluster.CutBoth(1, 2);
        cluster.CutBoth(1, 3);

        cluster[1].Start();
        cluster.Run(10_000);
        Assert.Equal(
            (false, true),
            (cluster[1].Partition().Status.IsLeader, cluster[1].Partition().Replica.Node.IsSuspect)
        );

        cluster.Heal();
        cluster.RunUntil(() => cluster.Nodes.All(IsWhole), 9000, "all are trusted again");
        Assert.Equal(20, cluster[1].Partition().Status.HighWatermark.Value);
    }

    [Fact]
    public void A_log_that_awaits_a_refill_is_repaired_when_it_becomes_corrupt()
    {
        using var cluster = new ReplicationTestCluster();
        cluster.Open(0, new PartitionSettings(), 1);
        cluster.RunUntil(() => cluster.Leader()?.Partition().Status.CanServe == true, 300, "a leader");
        Fill(cluster, 20);
        cluster.OpenOn(2);
        cluster.OpenOn(3);
        cluster[1].Partition().SetTarget([.. cluster.Nodes.Select(n => n.Member)]);
        cluster.RunUntil(() => cluster[1].Partition().Report is { Voters.Length: 3 }, 10_000, "three vote");
        cluster.Run(500);
        LoseEnd(cluster[1], 3000);
        cluster[1].Reported = RaftConfiguration.Create([.. cluster.Nodes.Select(n => n.Member)]);
        cluster.CutBoth(1, 2);
        cluster.CutBoth(1, 3);
        cluster[1].Start();
        cluster.Run(1000);
        Assert.True(cluster[1].Partition().Replica.Node.IsSuspect);
        cluster[1].Kill(isNoticed: true);
        cluster[1].Disk.FlipBit($"{FolderOf(cluster[1])}/00000000000000000001.log", 400, 3);

        cluster[1].Start();
        cluster.Heal();
        cluster.RunUntil(() => cluster.Nodes.All(IsWhole), 9000, "all are trusted again");

        Assert.Empty(Corruption.Find(cluster[1].Partition().Replica.Store));
        Assert.Empty(cluster[1].Disk.ListDirectories(DataDirectory.QuarantineDirectory));
    }

    /// <summary>
    /// Kills the node, and truncates its log to this size, which is below its checkpoint. Null skips the truncation.
    /// </summary>
    private static void LoseEnd(TestNode node, int? bytes)
    {
        node.Checkpoint!.Write(node.Host!.Checkpoints.Positions(), clean: false);
        node.Kill(isNoticed: true);
        if (bytes is null)
            return;
        using var file = node.Disk.Open($"{FolderOf(node)}/00000000000000000001.log", DiskOpenMode.ReadWrite);
        file.SetLength(bytes.Value);
    }
}
