using System.Buffers;
using System.Text;
using RaftLog.Raft;
using RaftLog.Replication.Replicas;
using RaftLog.Replication.Tests.Replicas.Repair;
using RaftLog.Simulation;
using RaftLog.Storage.Disks;
using RaftLog.Storage.Log;
using RaftLog.Storage.Node;

namespace RaftLog.Replication.Tests.Brokers;

/// <summary>
/// An internal state machine's replica is refilled while the broker runs, like a partition's replica.
/// </summary>
public sealed class StateMachineReplicaRefillTests
{
    private static readonly RaftGroupId Id = new(new Guid("99999999-2222-3333-4444-555555555555"), 0);

    [Theory]
    [InlineData(1, 8)]
    [InlineData(3, 8)]
    [InlineData(3, 300)]
    public void A_replica_found_corrupt_at_run_time_recovers_all_entries(int victim, int commands)
    {
        using var cluster = new ReplicationTestCluster();
        cluster.Run(300);
        var (words, groups) = Open(cluster);
        for (var i = 0; i < commands; i++)
            Say(cluster, groups, words, $"word {i}");
        var stopped = groups[victim - 1].Replica;

        stopped.Log.ReportCorruption(
            new LogCorruption(CorruptionKind.BadSnapshot, "words", 0, stopped.Store.LastIndex, "planted")
        );
        cluster.RunUntil(
            () => groups.Exists(g => g.Status.CanServe) && groups[victim - 1].Replica != stopped,
            3000,
            "a leader, and a replica opened anew"
        );
        Say(cluster, groups, words, "the last word");
        cluster.RunUntil(
            () =>
                groups[victim - 1].Status is { Health: ReplicaHealth.Healthy } s
                && s.CommitIndex == groups[victim % 3].Status.CommitIndex,
            3000,
            "filled again"
        );

        cluster.Run(500);
        Assert.Equal(commands + 1, words[victim - 1].Said.Count);
        Assert.All(words, w => Assert.Equal(words[0].Said, w.Said));
        Assert.True(words[victim - 1].Restores > 1);
        Assert.Single(cluster[victim].Disk.ListDirectories(DataDirectory.QuarantineDirectory));
        Assert.Equal(ReplicaHealth.Damaged, stopped.Log.Health);
    }

    [Fact]
    public void A_replica_found_corrupt_at_a_start_stays_closed_until_it_reaches_another_replica()
    {
        using var cluster = new ReplicationTestCluster();
        cluster.Run(300);
        var (words, groups) = Open(cluster);
        for (var i = 0; i < 8; i++)
            Say(cluster, groups, words, $"word {i}");
        cluster.Run(500);
        cluster[3].Kill(isNoticed: true);
        const string path = "words/00000000000000000001.log";
        cluster[3].Disk.FlipBit(path, Corruption.ReadAll(cluster[3].Disk, path).AsSpan().IndexOf("word 1"u8), 3);
        cluster.CutBoth(1, 3);
        cluster.CutBoth(2, 3);

        cluster[3].Start();
        groups[2] = OpenOn(cluster, cluster[3], words[2]);
        cluster.Run(5000);
        Assert.Equal((ReplicaHealth.Damaged, true), (groups[2].Status.Health, groups[2].Status.AwaitsLeader));
        Assert.Empty(cluster[3].Disk.ListDirectories(DataDirectory.QuarantineDirectory));

        cluster.Heal();
        cluster.RunUntil(
            () =>
                groups[2].Status is { Health: ReplicaHealth.Healthy } s
                && s.CommitIndex >= groups[0].Status.CommitIndex,
            5000,
            "filled again"
        );
        cluster.Run(500);
        Assert.All(words, w => Assert.Equal(words[0].Said, w.Said));
        Assert.Empty(cluster[3].Disk.ListDirectories(DataDirectory.QuarantineDirectory));
    }

    [Theory]
    [InlineData(2)]
    [InlineData(3)]
    public void Replicas_that_are_closed_for_corruption_in_different_entries_repair_each_other_without_a_leader(
        int corrupt
    )
    {
        using var cluster = new ReplicationTestCluster();
        cluster.Run(300);
        var (words, groups) = Open(cluster);
        for (var i = 0; i < 8; i++)
            Say(cluster, groups, words, $"word {i}");
        cluster.Run(500);
        const string path = "words/00000000000000000001.log";
        foreach (var node in cluster.Nodes)
            node.Kill(isNoticed: true);
        foreach (var node in cluster.Nodes.Take(corrupt))
            node.Disk.FlipBit(
                path,
                Corruption.ReadAll(node.Disk, path).AsSpan().IndexOf(Encoding.UTF8.GetBytes($"word {node.Id}")),
                3
            );

        foreach (var node in cluster.Nodes)
            node.Start();
        groups = [.. cluster.Nodes.Select((node, i) => OpenOn(cluster, node, words[i]))];
        cluster.RunUntil(
            () =>
                groups.Exists(g => g.Status.CanServe)
                && groups.TrueForAll(g => g.Status.Health == ReplicaHealth.Healthy),
            10_000,
            "a leader"
        );

        Say(cluster, groups, words, "the last word");
        cluster.Run(500);
        Assert.All(words, w =>
            Assert.Equal([.. Enumerable.Range(0, 8).Select(static i => $"word {i}"), "the last word"], w.Said)
        );
        Assert.All(cluster.Nodes, static node =>
            Assert.Empty(node.Disk.ListDirectories(DataDirectory.QuarantineDirectory))
        );
    }

    /// <summary>
    /// The checkpoint is the only evidence of the lost tail, and is rewritten while the log awaits a refill.
    /// </summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_lost_tail_is_still_detected_after_another_restart(bool isStopped)
    {
        using var cluster = new ReplicationTestCluster();
        cluster.Run(300);
        var (words, groups) = Open(cluster);
        for (var i = 0; i < 8; i++)
            Say(cluster, groups, words, $"word {i}");
        cluster.Run(500);
        cluster[3].Checkpoint!.Write(cluster[3].Host!.Checkpoints.Positions(), clean: false);
        cluster[3].Kill(isNoticed: true);
        using (var file = cluster[3].Disk.Open("words/00000000000000000001.log", DiskOpenMode.ReadWrite))
            file.SetLength(400);
        cluster.CutBoth(1, 3);
        cluster.CutBoth(2, 3);

        for (var starts = 0; starts < 3; starts++)
        {
            cluster[3].Start();
            groups[2] = OpenOn(cluster, cluster[3], words[2]);
            cluster.Run(500);
            Assert.Equal((ReplicaHealth.Damaged, true), (groups[2].Status.Health, groups[2].Status.AwaitsLeader));
            var logs = isStopped
                ? cluster[3].Host!.Stop().Select(static log => (log.Key, log.Value))
                : cluster[3].Host!.Checkpoints.Positions();
            cluster[3].Checkpoint!.Write(logs, clean: false);
            cluster[3].Kill(isNoticed: true);
        }
    }

    [Fact]
    public void Members_added_after_group_creation_can_refill_a_corrupt_replica()
    {
        using var cluster = new ReplicationTestCluster();
        cluster.Run(300);
        var (words, groups) = Open(cluster, voters: 2);
        Say(cluster, groups, words, "the first word");
        groups[0].ChangeConfigurationAsync(new RaftConfigurationChange { AddVoters = [cluster[3].Member] });
        cluster.RunUntil(
            () => groups[0].Status is { ChangesVoters: false, Configuration.Voters.Count: 3 },
            3000,
            "three vote"
        );
        Say(cluster, groups, words, "the last word");
        cluster.Run(500);
        cluster[1].Kill(isNoticed: true);
        const string path = "words/00000000000000000001.log";
        using (var file = cluster[1].Disk.Open(path, DiskOpenMode.Read))
        {
            var bytes = new byte[file.Length];
            file.Read(bytes, 0);
            cluster[1].Disk.FlipBit(path, bytes.AsSpan().IndexOf("the first word"u8), 3);
        }

        cluster[1].Start();
        groups[0] = OpenOn(cluster, cluster[1], words[0], voters: 2);
        Assert.Equal(ReplicaHealth.Damaged, groups[0].Status.Health);
        cluster.RunUntil(
            () =>
                groups[0].Status is { Health: ReplicaHealth.Healthy } s
                && s.CommitIndex >= groups[2].Status.CommitIndex,
            6000,
            "filled again"
        );

        Assert.Equal(["the first word", "the last word"], words[0].Said);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public void A_replica_stopped_by_a_failed_fsync_resumes_from_its_own_log(int victim)
    {
        using var cluster = new ReplicationTestCluster(
            options: new ReplicationOptions { MaintenanceInterval = TimeSpan.FromSeconds(1) }
        );
        cluster.Run(300);
        var (words, groups) = Open(cluster);
        for (var i = 0; i < 300; i++)
            Say(cluster, groups, words, $"word {i}");
        var stopped = groups[victim - 1].Replica;

        cluster[victim].Disk.Inject(new SimulatedFault(DiskOperation.SyncData, ".log"));
        groups[0].Submit(new AppendWordCommand("lost or not"));
        cluster.RunUntil(
            () => groups.Exists(g => g.Status.CanServe) && groups[victim - 1].Replica != stopped,
            8000,
            "a leader, and a replica opened anew"
        );
        Say(cluster, groups, words, "the last word");
        cluster.Run(1000);

        Assert.Equal(ReplicaHealth.Failed, stopped.Log.Health);
        Assert.Equal(ReplicaHealth.Healthy, groups[victim - 1].Status.Health);
        Assert.All(words, w => Assert.Equal(words[0].Said, w.Said));
        Assert.InRange(words[0].Said.Count, 301, 302);
        Assert.Empty(cluster[victim].Disk.ListDirectories(DataDirectory.QuarantineDirectory));
    }

    [Fact]
    public void A_deposed_leader_with_unreadable_retained_entries_recovers_all_entries()
    {
        using var cluster = new ReplicationTestCluster();
        cluster.Run(300);
        var (words, groups) = Open(cluster);
        for (var i = 0; i < 5; i++)
            Say(cluster, groups, words, $"word {i}");
        var deposed = groups[0].Replica;
        cluster.CutBoth(1, 2);
        cluster.CutBoth(1, 3);
        groups[0].Submit(new AppendWordCommand("heard by nobody"));
        cluster.RunUntil(() => groups[1].Status.CanServe || groups[2].Status.CanServe, 6000, "another leader");
        cluster[1].Disk.FlipBit("words/00000000000000000001.log", 128 + 64 + 64 + 2, 3);

        cluster.Heal();
        cluster.RunUntil(() => groups[0].Replica != deposed, 6000, "opened anew");
        cluster.RunUntil(
            () =>
                groups[0].Status is { Health: ReplicaHealth.Healthy } s
                && s.CommitIndex == groups[1].Status.CommitIndex,
            6000,
            "filled again"
        );

        Assert.Equal(["word 0", "word 1", "word 2", "word 3", "word 4"], words[0].Said);
    }

    private static (List<WordListState> Words, List<StateMachineReplica> Groups) Open(
        ReplicationTestCluster cluster,
        int voters = 3
    )
    {
        var words = cluster.Nodes.Select(_ => new WordListState()).ToList();
        var groups = cluster.Nodes.Select((n, i) => OpenOn(cluster, n, words[i], voters)).ToList();
        cluster.RunUntil(() => groups[0].Status.CanServe, 300, "a leader");
        return (words, groups);
    }

    private static StateMachineReplica OpenOn(
        ReplicationTestCluster cluster,
        TestNode node,
        WordListState words,
        int voters = 3
    ) =>
        node.Host!.OpenStateMachine(
            Id,
            "words",
            [.. cluster.Nodes.Take(voters).Select(m => m.Member)],
            words,
            new StateMachineReplicaSettings { SegmentBytes = 4096 }
        );

    private static void Say(
        ReplicationTestCluster cluster,
        List<StateMachineReplica> groups,
        List<WordListState> words,
        string word
    )
    {
        var leader = groups.FindIndex(g => g.Status.CanServe);
        var said = new AppendWordCommand(word);
        groups[leader].Submit(said);
        cluster.RunUntil(() => said.Outcome is not null, 2000, word);
        Assert.Equal(CommandOutcome.Committed, said.Outcome);
        Assert.Equal(word, words[leader].Said[^1]);
    }

    private sealed class AppendWordCommand(string word) : ReplicatedCommand
    {
        private static readonly PayloadPool Payloads = new();

        internal CommandOutcome? Outcome { get; private set; }

        protected internal override Payload? Decide(long nowMs) => Payloads.Copy(Encoding.UTF8.GetBytes(word));

        protected internal override void Completed(CommandOutcome outcome) => Outcome = outcome;
    }

    private sealed class WordListState : RecordlessState
    {
        internal List<string> Said { get; } = [];

        internal int Restores { get; private set; }

        public override void Replay(in LogEntry entry, ReadOnlySpan<byte> payload)
        {
            if (entry.Kind == EntryKind.Command)
                Said.Add(Encoding.UTF8.GetString(payload));
        }

        protected override void OnCommitted(LogIndex index)
        {
            // Applied commands are visible immediately.
        }

        public override void WriteSnapshot(IBufferWriter<byte> output) =>
            output.Write(Encoding.UTF8.GetBytes(string.Join('\n', Said)));

        public override void Restore(LogIndex lastIndex, ReadOnlySpan<byte> snapshot)
        {
            Restores++;
            Said.Clear();
            if (!snapshot.IsEmpty)
                Said.AddRange(Encoding.UTF8.GetString(snapshot).Split('\n'));
        }
    }
}
