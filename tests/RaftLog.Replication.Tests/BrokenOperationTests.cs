using RaftLog.Replication.Replicas;
using RaftLog.Replication.Partitions;
using RaftLog.Storage.Disks;

namespace RaftLog.Replication.Tests;

/// <summary>What throws on a group's pump stops that group, and leaves nobody waiting.</summary>
public sealed class BrokenOperationTests
{
    [Fact]
    public void Who_waits_behind_an_operation_that_throws_is_answered_and_so_is_who_waits_for_it()
    {
        using var broker = new Broker(new MemoryDisk());
        var partition = broker.Open();
        var answers = new Answers();
        Task? description = null;
        var broken = new Decision(() => throw new InvalidOperationException("broken"));

        // What is posted from the pump is one round's work together.
        partition.Replica.Commands.Submit(new Decision(() =>
        {
            partition.Replica.Commands.Submit(broken);
            partition.Produce(broker.Batch(), AckLevel.Quorum, answers, 0);
            description = partition.Replica.Members.DescribeOwnAsync();
        }));

        Assert.Equal(ReplicaHealth.Failed, partition.Status.Health);
        Assert.Equal(CommandOutcome.StorageError, broken.Outcome);
        Assert.Equal(ProduceStatus.StorageError, answers[0].Status);
        Assert.True(description!.IsCompletedSuccessfully);
    }

    [Fact]
    public void A_batch_that_waited_for_its_turn_is_answered_when_its_append_throws()
    {
        using var broker = new Broker(new MemoryDisk(), new ReplicationOptions { UncommittedBytesTotalMax = 1 });
        var partition = broker.Open();
        var answers = new Answers();
        for (var i = 0; i < 3; i++) partition.Produce(broker.Batch(), AckLevel.Quorum, answers, i);
        Assert.Equal(0, answers.Count);

        broker.Clock.FailsOnce = true;
        broker.Flushes.FlushAll();

        Assert.Equal(ReplicaHealth.Failed, partition.Status.Health);
        Assert.Equal([ProduceStatus.Ok, ProduceStatus.StorageError, ProduceStatus.StorageError], Enumerable.Range(0, 3).Select(i => answers[i].Status));
    }

    private sealed class Decision(Action decide) : ReplicatedCommand
    {
        internal CommandOutcome? Outcome { get; private set; }

        protected internal override Payload? Decide(long nowMs)
        {
            decide();
            return null;
        }

        protected internal override void Completed(CommandOutcome outcome) => Outcome = outcome;
    }
}
