using System.Buffers;
using RaftLog.Replication.Replicas;
using RaftLog.Replication.Settings;
using RaftLog.Replication.Writing;

namespace RaftLog.Replication.Tests.Brokers;

public sealed class RollTests
{
    private const long DayMs = 24 * 3600 * 1000;

    /// <summary>The next leader applies time-based retention to its own segments.</summary>
    [Fact]
    public void A_replica_catching_up_on_imported_records_rolls_segments_by_record_age()
    {
        using var cluster = new ReplicationTestCluster();
        cluster.Run(300);
        cluster.Open(settings: new PartitionSettings { SegmentMs = DayMs });
        cluster.RunUntil(() => cluster.Leader()?.Partition().Status.CanServe == true, 300, "a leader");
        cluster.CutBoth(3, 1);
        cluster.CutBoth(3, 2);
        var nowMs = cluster.Time.GetUtcNow().ToUnixTimeMilliseconds();
        for (var day = 30; day >= 0; day -= 5)
            cluster
                .Leader()!
                .Partition()
                .Produce(
                    cluster.Batch(timestampMs: nowMs - (day * DayMs)),
                    AckLevel.Quorum,
                    new RecordingProduceObserver(),
                    0
                );
        cluster.RunUntil(() => cluster.Leader()!.Partition().Status.HighWatermark.Value == 7, 300, "committed by two");

        cluster.Heal();
        cluster.RunUntil(() => cluster[3].Partition().Status.HighWatermark.Value == 7, 4000, "the third follows");

        Assert.All(cluster.Nodes, static node => Assert.Equal(7, node.Partition().SegmentCount));
    }

    [Fact]
    public void A_replica_catching_up_on_old_records_without_timestamps_does_not_roll_per_record()
    {
        using var cluster = new ReplicationTestCluster();
        cluster.Run(300);
        cluster.Open(settings: new PartitionSettings { SegmentMs = 1000 });
        cluster.RunUntil(() => cluster.Leader()?.Partition().Status.CanServe == true, 300, "a leader");
        cluster.CutBoth(3, 1);
        cluster.CutBoth(3, 2);
        ProduceUntimed(cluster, 2);
        cluster.Run(2000);
        ProduceUntimed(cluster, 20);
        cluster.Run(2000);

        cluster.Heal();
        cluster.RunUntil(() => cluster[3].Partition().Status.HighWatermark.Value == 22, 4000, "the third follows");

        Assert.All(cluster.Nodes, static node => Assert.Equal(2, node.Partition().SegmentCount));
    }

    [Fact]
    public void A_replica_catching_up_on_old_commands_does_not_roll_per_command()
    {
        using var cluster = new ReplicationTestCluster();
        cluster.Run(300);
        var id = new RaftGroupId(new Guid("99999999-2222-3333-4444-555555555555"), 0);
        var groups = cluster
            .Nodes.Select(node =>
                node.Host!.OpenStateMachine(
                    id,
                    "words",
                    [.. cluster.Nodes.Select(static other => other.Member)],
                    new NoState(),
                    new StateMachineReplicaSettings()
                )
            )
            .ToList();
        cluster.RunUntil(() => groups[0].Status.CanServe, 300, "a leader");
        Command(cluster, groups[0], 2);
        cluster.CutBoth(3, 1);
        cluster.CutBoth(3, 2);
        foreach (var node in cluster.Nodes)
            node.ClockOffset = TimeSpan.FromDays(8);
        Command(cluster, groups[0], 20);
        foreach (var node in cluster.Nodes)
            node.ClockOffset = TimeSpan.FromDays(30);

        cluster.Heal();
        cluster.RunUntil(() => groups[2].Status.CommitIndex == groups[0].Status.CommitIndex, 4000, "the third follows");

        // Two segments are retained, so nothing is trimmed until there is a third.
        Assert.All(groups, static group =>
            Assert.Equal((1, 2), (group.Replica.Store.FirstIndex.Value, group.Replica.Store.SegmentBoundaries.Length))
        );
    }

    private static void ProduceUntimed(ReplicationTestCluster cluster, int count)
    {
        var partition = cluster.Leader()!.Partition();
        var responses = new RecordingProduceObserver();
        for (var i = 0; i < count; i++)
            partition.Produce(cluster.Batch(timestampMs: -1), AckLevel.Quorum, responses, i);
        cluster.RunUntil(() => responses.Count == count, 300, "committed by two");
    }

    private static void Command(ReplicationTestCluster cluster, StateMachineReplica leader, int count)
    {
        for (var i = 0; i < count; i++)
        {
            var command = new EmptyCommand(cluster.Payloads);
            leader.Submit(command);
            cluster.RunUntil(() => command.Outcome is not null, 300, "committed by two");
            Assert.Equal(CommandOutcome.Committed, command.Outcome);
        }
    }

    private sealed class EmptyCommand(PayloadPool payloads) : ReplicatedCommand
    {
        internal CommandOutcome? Outcome { get; private set; }

        protected internal override Payload? Decide(long nowMs) => payloads.Copy([1]);

        protected internal override void Completed(CommandOutcome outcome) => Outcome = outcome;
    }

    private sealed class NoState : RecordlessState
    {
        public override void Replay(in LogEntry entry, ReadOnlySpan<byte> payload)
        {
            // The test ignores the commands' content.
        }

        protected override void OnCommitted(LogIndex index)
        {
            // There is no state to publish.
        }

        public override void WriteSnapshot(IBufferWriter<byte> output) => output.Write("state"u8);

        public override void Restore(LogIndex lastIndex, ReadOnlySpan<byte> snapshot)
        {
            // There is nothing to restore.
        }
    }
}
