using RaftLog.Replication.Writing;

namespace RaftLog.Replication.Tests.Brokers;

/// <summary>The acknowledgement of acks=1 on three replicas.</summary>
public sealed class LeaderAckTests : IDisposable
{
    private readonly ReplicationTestCluster _cluster = new();
    private readonly RecordingProduceObserver _responses = new();

    public LeaderAckTests()
    {
        _cluster.Open();
        _cluster.Run(3000);
        Assert.Equal(_cluster[1], _cluster.Leader());
        foreach (var node in _cluster.Nodes)
            node.Flushes = false;
    }

    public void Dispose() => _cluster.Dispose();

    [Theory]
    [InlineData(1)]
    [InlineData(2, 3)]
    public void The_response_waits_for_the_leaders_write_or_for_the_commit(params int[] writers)
    {
        Produce(AckLevel.Leader, slot: 0);
        Assert.False(_responses.Has(0));

        foreach (var id in writers)
            _cluster[id].Flushes = true;
        _cluster.Run(50);

        Assert.Equal(ProduceStatus.Ok, _responses[0].Status);
    }

    [Fact]
    public void The_response_does_not_wait_for_an_earlier_batch_with_acks_all()
    {
        _cluster[1].Flushes = true;

        Produce(AckLevel.Quorum, slot: 0);
        Produce(AckLevel.Leader, slot: 1);

        Assert.Equal((false, ProduceStatus.Ok), (_responses.Has(0), _responses[1].Status));
    }

    [Fact]
    public void A_leadership_transfer_does_not_fail_a_batch_that_the_successor_has_received()
    {
        Produce(AckLevel.Leader, slot: 0);

        _ = _cluster[1].Partition().TransferLeadershipAsync(_cluster[2].Id);
        _cluster[2].Flushes = true;
        _cluster.RunUntil(() => !_cluster[1].Partition().Status.IsLeader, 200, "the leader has stepped down");

        Assert.Equal(ProduceStatus.Ok, _responses[0].Status);
    }

    private void Produce(AckLevel acks, int slot)
    {
        _cluster[1].Partition().Produce(_cluster.Batch(), acks, _responses, slot);
        _cluster.Run(50);
    }
}
