using System.Buffers;
using RaftLog.Raft;
using RaftLog.Replication.Replicas;
using RaftLog.Replication.Settings;
using RaftLog.Replication.Tests.Brokers;
using RaftLog.Replication.Writing;
using RaftLog.Storage.Disks;
using RaftLog.Storage.Log;
using RaftLog.Storage.Node;
using static RaftLog.Replication.Tests.Brokers.RefillTests;
using static RaftLog.Replication.Tests.Replicas.Repair.Corruption;

namespace RaftLog.Replication.Tests.Replicas.Repair;

/// <summary>Corruption is repaired although no leader can be elected before the repair (ADR 0029).</summary>
public sealed class LeaderlessRepairTests
{
    private const int BatchesPerTerm = 6;
    private const int Terms = 5;
    private const int Batches = BatchesPerTerm * Terms;

    private static readonly ReplicationOptions Options = new()
    {
        MaintenanceInterval = TimeSpan.FromSeconds(1),
        PreferredLeaderDelay = TimeSpan.FromHours(1),
    };

    [Theory]
    [InlineData(5, 7)]
    [InlineData(5, 6)]
    [InlineData(5, 14)]
    [InlineData(0, 13)]
    public void Two_replicas_with_holes_at_leader_changes_are_repaired(int from, int end)
    {
        using var cluster = WithLeaderChanges();
        KillAll(cluster);
        Zero(cluster[1], from, end);
        Zero(cluster[2], 22, 26);

        StartAll(cluster);

        AssertRepaired(cluster);
    }

    [Fact]
    public void One_of_two_replicas_with_a_hole_is_repaired()
    {
        using var cluster = WithLeaderChanges(nodes: 2);
        KillAll(cluster);
        Zero(cluster[1], 5, 8);

        StartAll(cluster);

        AssertRepaired(cluster);
    }

    [Fact]
    public void A_hole_before_a_corrupt_last_batch_is_repaired()
    {
        using var cluster = WithLeaderChanges();
        cluster[1].Checkpoint!.Write(cluster[1].Host!.Checkpoints.Positions(), clean: false);
        KillAll(cluster);
        FlipBatch(cluster[1].Disk, FolderOf(cluster[1]), Batches - 1);
        Zero(cluster[1], 22, Batches - 1);
        RestoreAll(cluster);

        StartAll(cluster);

        AssertRepaired(cluster);
    }

    /// <summary>Release 0.2.0 does not confirm the anchor.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_source_that_does_not_confirm_the_anchor_must_send_an_entry_of_its_term(bool hidesNoOpOfLastTerm)
    {
        using var cluster = WithLeaderChanges();
        KillAll(cluster);
        var (path, from, _) = Locate(cluster[1].Disk, FolderOf(cluster[1]), 5);
        var (_, last, length) = Locate(cluster[1].Disk, FolderOf(cluster[1]), (2 * BatchesPerTerm) - 1);
        Zero(cluster[1], path, from, last + length + (hidesNoOpOfLastTerm ? PartitionLog.EntryHeaderBytes : 0));
        RestoreAll(cluster);
        foreach (var node in cluster.Nodes)
        {
            node.Rewrite = static message =>
                message.Kind == RaftMessageKind.RepairResponse ? message with { HintIndex = LogIndex.Zero } : message;
        }

        StartAll(cluster);
        cluster.Run(5000);

        Assert.Equal(hidesNoOpOfLastTerm, cluster[1].Partition().Status.Health == ReplicaHealth.Healthy);
        cluster[2].Rewrite = static message => message;
        AssertRepaired(cluster);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_corrupt_header_closes_its_replica_only_if_it_may_hide_the_start_of_a_term(bool isNoOp)
    {
        using var cluster = WithLeaderChanges();
        KillAll(cluster);
        ZeroHeader(cluster[1], isNoOp);

        cluster[1].Start();

        Assert.Equal(isNoOp ? ReplicaHealth.Damaged : ReplicaHealth.Healthy, cluster[1].Partition().Status.Health);
        cluster[2].Start();
        cluster[3].Start();
        AssertRepaired(cluster);
    }

    [Fact]
    public void An_unclean_election_reopens_a_log_whose_hidden_term_no_replica_has()
    {
        using var cluster = WithLeaderChanges();
        var (group, name) = (ReplicationTestCluster.Group(), cluster[1].Partition().Name);
        KillAll(cluster);
        ZeroHeader(cluster[1], isNoOp: true);
        cluster[1].Start();

        var found = Assert.Single(cluster[1].Host!.UncleanRecovery.Describe(group, name, Term.Zero));
        Assert.Equal((false, true), (found.IsCorrupt, found.IsClosed));
        cluster[1].Host!.UncleanRecovery.ContinueAsSoleVoter(group, name, new Term(1_000_001));
        cluster[1].Open(0, [cluster[1].Member], new PartitionSettings());

        cluster.RunUntil(() => cluster.Leader()?.Partition().Status.CanServe == true, 3000, "a leader");
        Assert.Equal(ProduceStatus.Ok, cluster.Produce().Status);
        Assert.Equal(Batches + 1, cluster[1].Partition().Status.LogEndOffset.Value);
    }

    /// <summary>A sole voter stays open, and its next snapshot lacks the hidden terms.</summary>
    [Fact]
    public void An_open_replica_keeps_the_terms_that_its_repair_restored()
    {
        using var cluster = WithLeaderChanges(nodes: 2);
        var (voter, learner) = (cluster.Leader()!, cluster.Nodes.Single(node => node != cluster.Leader()));
        foreach (
            var change in (RaftConfigurationChange[])
                [new() { Remove = [learner.Id] }, new() { AddLearners = [learner.Member] }]
        )
        {
            voter.Partition().ChangeConfigurationAsync(change);
            cluster.Run(500);
        }

        KillAll(cluster);
        Zero(voter, 5, 14);

        voter.Start();
        Assert.Equal(ReplicaHealth.Healthy, voter.Partition().Status.Health);
        learner.Start();

        AssertRepaired(cluster);
        voter.Kill(mode: Simulation.CrashMode.LosingAllUnsynced);
        voter.Start();
        AssertRepaired(cluster);
    }

    /// <summary>The restored replicas are suspect, so an election needs the vote of the corrupt replica.</summary>
    [Theory]
    [InlineData(1 << 20, false)]
    [InlineData(1 << 20, true)]
    [InlineData(4096, false)]
    [InlineData(4096, true)]
    [Slow(SlowBecause.Exhaustive)]
    public void No_hole_in_a_restored_replica_prevents_an_election(int segmentBytes, bool hasCheckpoint)
    {
        using var cluster = WithLeaderChanges(segmentBytes: segmentBytes);
        if (hasCheckpoint)
            cluster[1].Checkpoint!.Write(cluster[1].Host!.Checkpoints.Positions(), clean: false);

        WithEachHole(cluster, FolderOf(cluster[1]), hole =>
        {
            cluster.RunUntil(() => cluster.Leader()?.Partition().Status.CanServe == true, 20_000, $"a leader, {hole}");
            Scrub(cluster[1]);
            cluster.RunUntil(() => cluster.Nodes.All(IsWhole), 20_000, $"the repair, {hole}");
            cluster.Run(300);
            Assert.Equal(Batches, cluster[1].Partition().Status.HighWatermark.Value);
            AssertEqualTermsAndEntries(cluster.Nodes);
        });
    }

    [Fact]
    [Slow(SlowBecause.Exhaustive)]
    public void No_hole_in_a_restored_state_machine_prevents_an_election()
    {
        using var cluster = new ReplicationTestCluster(options: Options);
        for (var term = 0; term < Terms; term++)
        {
            var leader = Elect(cluster, "a leader");
            for (var i = 0; i < BatchesPerTerm; i++)
                leader.Submit(new Padding(cluster.Payloads));
            cluster.Run(100);
            cluster[1].Checkpoint!.Write(cluster[1].Host!.Checkpoints.Positions(), clean: false);
            if (term == Terms - 1)
                break;
            KillAll(cluster);
            StartAll(cluster);
        }

        WithEachHole(cluster, "counter", hole =>
        {
            var counters = cluster.Nodes.Select(static _ => new CommandCounter()).ToList();
            Elect(cluster, $"a leader, {hole}", counters);
            cluster.RunUntil(() => counters.TrueForAll(static each => each.Count == Batches), 5000, hole);
            Assert.Empty(cluster[1].Disk.ListDirectories(DataDirectory.QuarantineDirectory));
        });
    }

    [Fact]
    public void A_state_machine_is_suspect_after_its_lost_tail_was_repaired()
    {
        using var cluster = new ReplicationTestCluster(options: Options);
        var leader = Elect(cluster, "a leader");
        for (var i = 0; i < Batches; i++)
            leader.Submit(new Padding(cluster.Payloads));
        cluster.Run(100);
        cluster[1].Checkpoint!.Write(cluster[1].Host!.Checkpoints.Positions(), clean: false);
        KillAll(cluster);
        using (var file = cluster[1].Disk.Open("counter/00000000000000000001.log", DiskOpenMode.ReadWrite))
            file.SetLength(2000);

        cluster[1].Start();
        cluster[2].Start();
        var counter = new CommandCounter();
        var replica = OpenCounter(cluster, cluster[1], counter);
        OpenCounter(cluster, cluster[2], new CommandCounter());
        cluster.RunUntil(() => replica.Status.Health == ReplicaHealth.Healthy, 5000, "the repair");

        Assert.Equal((Batches, true), (counter.Count, replica.Status.IsSuspect));
    }

    /// <summary>A segment whose header and entries are all unreadable may have held acknowledged entries.</summary>
    [Fact]
    public void A_zeroed_last_segment_makes_its_replica_suspect()
    {
        using var cluster = WithLeaderChanges(segmentBytes: 4096);
        KillAll(cluster);
        var (path, _, _) = Locate(cluster[1].Disk, FolderOf(cluster[1]), Batches - 1);
        cluster[1].Disk.DeleteFile(Path.ChangeExtension(path, "index"));
        Zero(cluster[1], path, 0, 4096);

        cluster[1].Start();

        Assert.True(cluster[1].Partition().Replica.Node.IsSuspect);
        cluster[2].Start();
        cluster[3].Start();
        AssertRepaired(cluster);
    }

    /// <summary>Each of the terms has one no-op, followed by its batches.</summary>
    private static ReplicationTestCluster WithLeaderChanges(int nodes = 3, int segmentBytes = 1 << 20)
    {
        var cluster = new ReplicationTestCluster(nodes, Options);
        cluster.Open(settings: new PartitionSettings { SegmentBytes = segmentBytes });
        for (var term = 0; term < Terms; term++)
        {
            if (term > 0)
            {
                KillAll(cluster);
                StartAll(cluster);
            }

            cluster.RunUntil(() => cluster.Leader()?.Partition().Status.CanServe == true, 9000, "a leader");
            for (var i = 0; i < BatchesPerTerm; i++)
                Assert.Equal(ProduceStatus.Ok, cluster.Produce(valueBytes: 200).Status);
            cluster.Run(100);
        }

        return cluster;
    }

    /// <summary>Restores all nodes from a backup with a hole on node 1, once for each position of the hole.</summary>
    private static void WithEachHole(ReplicationTestCluster cluster, string folder, Action<string> check)
    {
        const int HoleBytes = 1024;
        KillAll(cluster);
        var backups = cluster.Nodes.Select(static node => node.Disk.Clone()).ToList();
        var paths = backups[0].ListFiles(folder).Where(static name => name.EndsWith(".log", StringComparison.Ordinal));
        foreach (var path in paths.Select(name => $"{folder}/{name}"))
        {
            var length = ReadAll(backups[0], path).AsSpan().LastIndexOfAnyExcept((byte)0);
            for (var position = 0; position < length; position += HoleBytes / 2)
            {
                foreach (var (node, backup) in cluster.Nodes.Zip(backups))
                    node.Restore(backup.Copy());
                Zero(cluster[1], path, position, position + HoleBytes);
                StartAll(cluster);
                check($"hole at byte {position} of {path}");
                KillAll(cluster);
            }
        }
    }

    private static void KillAll(ReplicationTestCluster cluster)
    {
        foreach (var node in cluster.Nodes)
            node.Kill(isNoticed: true);
        cluster.Settle();
    }

    private static void StartAll(ReplicationTestCluster cluster)
    {
        foreach (var node in cluster.Nodes)
            node.Start();
    }

    private static void RestoreAll(ReplicationTestCluster cluster)
    {
        foreach (var node in cluster.Nodes)
            node.Restore(node.Disk.Copy());
    }

    /// <summary>Zeroes the bytes from one batch up to another, including the no-ops between them.</summary>
    private static void Zero(TestNode node, long fromOffset, long endOffset)
    {
        var (path, from, _) = Locate(node.Disk, FolderOf(node), fromOffset);
        Zero(node, path, from, Locate(node.Disk, FolderOf(node), endOffset).Position);
    }

    /// <summary>Zeroes the header of the second term's no-op, or of its first batch.</summary>
    private static void ZeroHeader(TestNode node, bool isNoOp)
    {
        var (path, position, _) = Locate(node.Disk, FolderOf(node), BatchesPerTerm);
        position -= isNoOp ? PartitionLog.EntryHeaderBytes : 0;
        Zero(node, path, position, position + PartitionLog.EntryHeaderBytes);
    }

    private static void Zero(TestNode node, string path, long from, long end)
    {
        using var file = node.Disk.Open(path, DiskOpenMode.ReadWrite);
        file.Write(new byte[Math.Min(end, file.Length) - from], from);
        file.SyncData();
    }

    private static void AssertRepaired(ReplicationTestCluster cluster)
    {
        var nodes = cluster.Nodes;
        cluster.RunUntil(
            () => nodes.All(IsWhole) && cluster.Leader()?.Partition().Status.CanServe == true,
            20_000,
            "the repair, and a leader"
        );
        cluster.Run(500);
        Assert.All(nodes, static node => Assert.Equal(Batches, node.Partition().Status.HighWatermark.Value));
        Assert.All(nodes, static node => Assert.Empty(node.Disk.ListDirectories(DataDirectory.QuarantineDirectory)));
        AssertEqualTermsAndEntries(nodes);
    }

    private static void AssertEqualTermsAndEntries(IReadOnlyList<TestNode> nodes)
    {
        AssertEqualLogs(nodes);
        var terms = nodes.Select(static node => node.Partition().Replica.Store.Epochs.Rows.ToArray()).ToList();
        Assert.All(terms, each => Assert.Equal(terms[^1], each));
    }

    /// <summary>Opens the state machine on all nodes, and returns its leader.</summary>
    private static StateMachineReplica Elect(
        ReplicationTestCluster cluster,
        string what,
        List<CommandCounter>? counters = null
    )
    {
        var replicas = cluster.Nodes.Select((node, i) => OpenCounter(cluster, node, counters?[i] ?? new())).ToList();
        cluster.RunUntil(() => replicas.Exists(static each => each.Status.CanServe), 20_000, what);
        return replicas.First(static each => each.Status.CanServe);
    }

    private static StateMachineReplica OpenCounter(
        ReplicationTestCluster cluster,
        TestNode node,
        CommandCounter state
    ) =>
        node.Host!.OpenStateMachine(
            ReplicationTestCluster.Group(),
            "counter",
            [.. cluster.Nodes.Select(static each => each.Member)],
            state,
            new StateMachineReplicaSettings()
        );

    private sealed class Padding(PayloadPool payloads) : ReplicatedCommand
    {
        protected internal override Payload? Decide(long nowMs) => payloads.Copy([.. Enumerable.Repeat((byte)1, 200)]);

        protected internal override void Completed(CommandOutcome outcome) =>
            Assert.Equal(CommandOutcome.Committed, outcome);
    }

    private sealed class CommandCounter : RecordlessState
    {
        internal int Count { get; private set; }

        public override void Replay(in LogEntry entry, ReadOnlySpan<byte> payload) =>
            Count += entry.Kind == EntryKind.Command ? 1 : 0;

        protected override void OnCommitted(LogIndex index)
        {
            // Commands are counted when they are replayed.
        }

        public override void WriteSnapshot(IBufferWriter<byte> output) => output.Write(BitConverter.GetBytes(Count));

        public override void Restore(LogIndex lastIndex, ReadOnlySpan<byte> snapshot) =>
            Count = snapshot.IsEmpty ? 0 : BitConverter.ToInt32(snapshot);
    }
}
