using RaftLog.Replication.Replicas;
using RaftLog.Replication.Writing;
using RaftLog.Storage.Disks;

namespace RaftLog.Replication.Tests;

/// <summary>An exception on a group's pump stops that group and completes all waiters.</summary>
public sealed class BrokenOperationTests
{
    [Fact]
    public void An_operation_that_throws_completes_its_own_waiter_and_those_queued_behind_it()
    {
        using var broker = new Broker(new MemoryDisk());
        var partition = broker.Open();
        var responses = new RecordingProduceObserver();
        Task? description = null;
        var broken = new Decision(() => throw new InvalidOperationException("broken"));

        // Operations posted from the pump run together in one round.
        partition.Replica.Commands.Submit(
            new Decision(() =>
            {
                partition.Replica.Commands.Submit(broken);
                partition.Produce(broker.Batch(), AckLevel.Quorum, responses, 0);
                description = partition.Replica.DescribeAsync();
            })
        );

        Assert.Equal(ReplicaHealth.Failed, partition.Status.Health);
        Assert.Equal(CommandOutcome.StorageError, broken.Outcome);
        Assert.Equal(ProduceStatus.StorageError, responses[0].Status);
        Assert.True(description!.IsCompletedSuccessfully);
    }

    [Fact]
    public void A_batch_that_waited_for_its_turn_gets_a_response_when_its_append_throws()
    {
        using var broker = new Broker(new MemoryDisk(), new ReplicationOptions { UncommittedBytesTotalMax = 1 });
        var partition = broker.Open();
        var responses = new RecordingProduceObserver();
        for (var i = 0; i < 3; i++)
            partition.Produce(broker.Batch(), AckLevel.Quorum, responses, i);
        Assert.Equal(0, responses.Count);

        broker.Clock.FailsOnce = true;
        broker.Flushes.FlushAll();

        Assert.Equal(ReplicaHealth.Failed, partition.Status.Health);
        Assert.Equal(
            [ProduceStatus.Ok, ProduceStatus.StorageError, ProduceStatus.StorageError],
            Enumerable.Range(0, 3).Select(i => responses[i].Status)
        );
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
