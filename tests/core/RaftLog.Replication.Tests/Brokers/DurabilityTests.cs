using RaftLog.Replication.Settings;
using RaftLog.Replication.Writing;
using RaftLog.Simulation;

namespace RaftLog.Replication.Tests.Brokers;

/// <summary>Operations wait for the required fsync or commit, across brokers (traps 1, 2 and 10).</summary>
public sealed class DurabilityTests
{
    [Fact]
    public void Trap_02_a_vote_that_is_not_durable_elects_nobody()
    {
        using var cluster = Ready();
        cluster[2].Flushes = false;
        cluster[1].Kill(isNoticed: true);

        cluster.Run(5000);
        Assert.Null(cluster.Leader());

        cluster[2].Flushes = true;
        cluster.RunUntil(() => cluster.Leader() is not null, 5000, "a leader");
    }

    [Fact]
    public void A_reported_term_survives_a_power_cut_of_all_replicas_that_acknowledge_from_memory()
    {
        using var cluster = new ReplicationTestCluster();
        cluster.Open(settings: new PartitionSettings { SyncsBeforeAck = false });
        cluster.RunUntil(() => cluster.Leader()?.Partition().Report is not null, 3000, "a report");
        var term = cluster.Leader()!.Partition().Report!.Term;

        foreach (var node in cluster.Nodes)
            node.Kill(mode: CrashMode.LosingAllUnsynced);
        foreach (var node in cluster.Nodes)
            node.Start();

        Assert.InRange(cluster.Nodes.Count(node => node.Partition().Replica.Store.LastTerm == term), 2, 3);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Entries_acknowledged_from_memory_are_fsynced_in_the_background(bool beganWithFsyncs)
    {
        using var cluster = new ReplicationTestCluster(options: new ReplicationOptions());
        cluster.Open(settings: new PartitionSettings { SyncsBeforeAck = beganWithFsyncs });
        cluster.Run(1000);
        foreach (var node in cluster.Nodes)
            node.Partition().Configure(new PartitionSettings { SyncsBeforeAck = false });
        cluster.Run(100);

        cluster.Produce();
        Assert.NotEqual(0, cluster[1].Partition().Replica.Store.UnflushedBytes);
        cluster.Run(2 * cluster.Options.MaintenanceInterval);

        Assert.All(cluster.Nodes, static node => Assert.Equal(0, node.Partition().Replica.Store.UnflushedBytes));
    }

    [Fact]
    public void Trap_10_a_trim_moves_the_start_when_it_is_committed_and_not_before()
    {
        using var cluster = Ready();
        cluster.Produce();
        (cluster[2].Flushes, cluster[3].Flushes) = (false, false);
        cluster[1].Partition().Produce(cluster.Batch(), AckLevel.Quorum, new RecordingProduceObserver(), 0);
        cluster.Settle();
        cluster.Cut(1, 2);
        cluster.Cut(1, 3);
        cluster[1].Partition().TrimAsync(new Offset(1));
        cluster.Settle();

        // Entries before the trim commit. The trim entry is only on the leader.
        (cluster[2].Flushes, cluster[3].Flushes) = (true, true);
        cluster.Settle();
        Assert.Equal(
            (2L, 0L),
            (cluster[1].Partition().Status.HighWatermark.Value, cluster[1].Partition().Status.LogStartOffset.Value)
        );

        cluster.Heal();
        cluster.Run(3000);
        cluster.Leader()!.Partition().TrimAsync(new Offset(1));
        cluster.RunUntil(() => cluster.Leader()?.Partition().Status.LogStartOffset.Value == 1, 3000, "trimmed");
    }

    [Fact]
    public async Task Trap_17_a_restarted_replica_confirms_no_read_before_it_knows_how_far_consumers_may_read()
    {
        using var cluster = Ready();
        cluster.Produce();
        cluster.Produce();
        (cluster[1].Flushes, cluster[2].Flushes) = (false, false);
        cluster[1].Partition().Produce(cluster.Batch(), AckLevel.Quorum, new RecordingProduceObserver(), 0);
        cluster.Run(100);
        cluster[3].Kill();
        cluster[3].Start();
        cluster.Run(300);

        var read = cluster[3].Partition().ConfirmReadAsync();
        cluster.Run(200);
        (cluster[1].Flushes, cluster[2].Flushes) = (true, true);
        cluster.RunUntil(() => read.IsCompleted, 2000, "a confirmed read");

        Assert.InRange((await read)!.Value.Value, 2, 3);
    }

    /// <summary>
    /// A restarted replica delays reads until its last entry commits. Here that entry is truncated instead, and all
    /// earlier entries are committed.
    /// </summary>
    [Fact]
    public async Task Trap_17_a_read_that_waits_for_a_truncated_entry_covers_all_earlier_entries()
    {
        using var cluster = Ready();
        cluster.Produce();
        cluster.Produce();
        (cluster[1].Flushes, cluster[2].Flushes) = (false, false);
        cluster[1].Partition().Produce(cluster.Batch(), AckLevel.Quorum, new RecordingProduceObserver(), 0);
        cluster.Run(100);
        cluster[3].Kill();
        cluster[3].Start();
        cluster.Run(300);
        var read = cluster[3].Partition().ConfirmReadAsync();
        cluster.Run(200);
        Assert.False(read.IsCompleted);

        // Node 3 receives the next leader's first entry before it commits, and cannot become leader itself.
        cluster.Cut(3, 1);
        cluster.Cut(3, 2);
        foreach (var node in new[] { cluster[1], cluster[2] })
            node.Kill(mode: CrashMode.LosingAllUnsynced);
        foreach (var node in new[] { cluster[1], cluster[2] })
        {
            node.Flushes = true;
            node.Start();
        }

        cluster.RunUntil(() => read.IsCompleted, 4000, "an answer");

        Assert.Equal(2, (await read)?.Value);
    }

    [Theory]
    [InlineData(4000, long.MaxValue)]
    [InlineData(long.MaxValue, 6000)]
    public void A_follower_with_a_hung_disk_buffers_a_bounded_amount_and_catches_up_later(long ofGroup, long ofBroker)
    {
        using var cluster = Ready(
            LittleMemory with
            {
                UncommittedBytesMax = ofGroup,
                UnwrittenBytesTotalMax = ofBroker,
            }
        );
        cluster[3].Flushes = false;

        for (var i = 0; i < 100; i++)
        {
            Assert.Equal(ProduceStatus.Ok, cluster.Produce().Status);
            cluster.Run(30);
        }

        Assert.InRange(cluster[3].Partition().Replica.Store.PendingBytes, 4000, 8000);
        cluster[3].Flushes = true;
        cluster.RunUntil(() => cluster[3].Partition().Status.HighWatermark.Value == 100, 3000, "caught up");
    }

    [Theory]
    [InlineData(4000, long.MaxValue)]
    [InlineData(long.MaxValue, 4000)]
    public void A_leader_whose_disk_hangs_lets_producers_wait_although_the_others_commit(long ofGroup, long ofBroker)
    {
        using var cluster = Ready(
            LittleMemory with
            {
                UncommittedBytesMax = ofGroup,
                UncommittedBytesTotalMax = ofBroker,
            }
        );
        cluster[1].Flushes = false;
        var responses = Produce(cluster, 100);

        cluster.Run(2000);
        Assert.InRange(responses.Count, 10, 30);
        Assert.InRange(cluster[1].Partition().Replica.Store.PendingBytes, 3000, 8000);
        cluster[1].Flushes = true;

        cluster.RunUntil(() => responses.Count == 100, 3000, "all answers");
        Assert.All(Enumerable.Range(0, 100), i =>
            Assert.Equal((ProduceStatus.Ok, i), (responses[i].Status, responses[i].BaseOffset.Value))
        );
    }

    [Fact]
    public void A_batch_waiting_for_capacity_is_dropped_once_its_producer_has_given_up()
    {
        using var cluster = Ready(LittleMemory);
        cluster[1].Flushes = false;
        var responses = Produce(cluster, 100);
        cluster.Run(500);
        var accepted = responses.Count;

        responses.IsGivenUp = true;
        cluster.Run(200);

        Assert.Equal(100, responses.Count);
        Assert.Equal(ProduceStatus.Overloaded, responses[99].Status);
        cluster[1].Flushes = true;
        cluster.Settle();
        Assert.Equal(accepted, cluster.Produce().BaseOffset.Value);
    }

    private static RecordingProduceObserver Produce(ReplicationTestCluster cluster, int batches)
    {
        var responses = new RecordingProduceObserver();
        for (var i = 0; i < batches; i++)
            cluster.Leader()!.Partition().Produce(cluster.Batch(), AckLevel.Quorum, responses, i);
        return responses;
    }

    private static readonly ReplicationOptions LittleMemory = new()
    {
        MaintenanceInterval = TimeSpan.FromHours(1),
        UncommittedBytesMax = 4000,
        TuneRaft = options => options with { MaxInflightMessages = 4, MaxAppendBytes = 500 },
    };

    private static ReplicationTestCluster Ready(ReplicationOptions? options = null)
    {
        var cluster = new ReplicationTestCluster(3, options);
        cluster.Run(300);
        cluster.Open();
        cluster.RunUntil(() => cluster.Leader()?.Partition().Status.CanServe == true, 300, "a leader");
        Assert.Equal(cluster[1], cluster.Leader());
        return cluster;
    }
}
