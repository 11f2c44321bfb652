using RaftLog.Replication.Partitions;
using RaftLog.Replication.Reading;
using RaftLog.Replication.Replicas.Repair;
using RaftLog.Replication.Tests.Brokers;
using static RaftLog.Replication.Tests.Brokers.RefillTests;
using static RaftLog.Replication.Tests.Replicas.Repair.Corruption;

namespace RaftLog.Replication.Tests.Transactions;

/// <summary>An operator discards a range that may have held a marker (ADR 0029).</summary>
public sealed class DiscardedMarkerTests : IDisposable
{
    private readonly ReplicationTestCluster _cluster = new();
    private readonly TransactionSteps _steps;

    public DiscardedMarkerTests()
    {
        _cluster.Open();
        _cluster.RunUntil(() => _cluster[1].Partition().Status.CanServe, 3000, "a leader");
        _steps = new(_cluster[1].Partition(), _cluster.Settle);
    }

    private Partition Leader => _cluster.Leader()!.Partition();

    public void Dispose() => _cluster.Dispose();

    [Theory]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    public void The_transaction_is_aborted_on_every_replica(bool hadCommitted, bool restartsBefore)
    {
        _steps.Write(7, 0);
        _steps.End(7, hadCommitted);
        _steps.Write(7, 1);
        _steps.End(7, commits: true, timeMs: 2);
        CorruptEverywhere(offset: 1, restartsBefore);

        Assert.Equal(DiscardOutcome.Discarded, Discard());

        _cluster.RunUntil(() => _cluster.Nodes.All(IsWhole), 40_000, "the repair");
        AssertAbortedOnlyTheFirst();
        Restart();
        AssertAbortedOnlyTheFirst();

        void AssertAbortedOnlyTheFirst()
        {
            _cluster.Run(3000);
            Assert.Equal((ReadStatus.Ok, 4, "7@0"), new TransactionSteps(Leader, _cluster.Settle).Read(0));
            Assert.All(_cluster.Nodes, static node =>
            {
                Assert.NotEmpty(node.Partition().AbortedBetween(Offset.Zero, new Offset(1)));
                Assert.Empty(node.Partition().AbortedBetween(new Offset(2), new Offset(4)));
            });
        }
    }

    [Fact]
    public void A_range_that_may_have_ended_either_of_two_transactions_is_kept()
    {
        _steps.Write(7, 0);
        _steps.Write(8, 0);
        _steps.End(8, commits: false);
        _steps.End(7, commits: true);
        CorruptEverywhere(offset: 2, restarts: true);

        Assert.Equal(DiscardOutcome.Failed, Discard());

        Assert.Equal(ReadStatus.Corrupt, new TransactionSteps(Leader, _cluster.Settle).Read(0).Status);
    }

    private void CorruptEverywhere(long offset, bool restarts)
    {
        _cluster.Run(300);

        // After this restart, the states have replayed the intact marker, and the caches are empty.
        Restart();
        foreach (var node in _cluster.Nodes)
            FlipBatch(node.Disk, FolderOf(node), offset);
        if (restarts)
            Restart();
        foreach (var node in _cluster.Nodes)
            Scrub(node);
        _cluster.Run(3000);
    }

    private void Restart()
    {
        foreach (var node in _cluster.Nodes)
            node.Kill();
        foreach (var node in _cluster.Nodes)
            node.Start();
        _cluster.RunUntil(() => _cluster.Leader()?.Partition().Status.CanServe == true, 9000, "a leader");
    }

    private DiscardOutcome Discard() =>
        _cluster.Await(Leader.DiscardCorruptAsync(_cluster.Await(Leader.DescribeCorruptionAsync())));
}
