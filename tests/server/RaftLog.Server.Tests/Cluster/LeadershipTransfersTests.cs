using RaftLog.Coordination.Metadata;
using RaftLog.PeerProtocol;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Server.Cluster;
using RaftLog.Server.Cluster.Network;

namespace RaftLog.Server.Tests.Cluster;

/// <summary>
/// Transfer requests to local and remote leaders. The cluster tests cover transfers among real voters.
/// </summary>
public sealed class LeadershipTransfersTests(SharedBroker shared) : IClassFixture<SharedBroker>
{
    private readonly string _topic = shared.NewTopicName();

    private readonly PeerIdentity Peer = new(new NodeId(7), Guid.Empty, Guid.Empty, "cluster");

    [Fact]
    public async Task A_partition_that_is_not_hosted_has_no_local_leader()
    {
        var transfers = new LeadershipTransfers(
            new NodeId(1),
            shared.Broker.Partitions,
            new NoPeerCalls(TimeProvider.System),
            TimeProvider.System
        );

        var outcome = await transfers.TransferAsync([Transfer(Guid.NewGuid(), from: 1, to: 2)], CancellationToken.None);

        Assert.Equal(ErrorCode.NotLeaderOrFollower, Assert.Single(outcome).Value);
    }

    [Fact]
    public async Task A_leader_does_not_hand_over_to_a_broker_that_does_not_vote()
    {
        var broker = shared.Broker;
        await broker.CreateOnAsync(_topic, [1]);
        var group = broker.PartitionOf(_topic).Id;
        var transfers = new LeadershipTransfers(
            new NodeId(1),
            broker.Partitions,
            new NoPeerCalls(TimeProvider.System),
            TimeProvider.System
        );

        var outcome = await transfers.TransferAsync(
            [
                new LeadershipTransfer(
                    group,
                    new NodeId(1),
                    broker.PartitionOf(_topic).Status.LeaderEpoch,
                    new NodeId(2)
                ),
            ],
            CancellationToken.None
        );

        Assert.Equal(ErrorCode.PreferredLeaderNotAvailable, outcome[group]);
        Assert.True(broker.PartitionOf(_topic).Status.IsLeader);
    }

    [Fact]
    public async Task Each_leader_is_called_once_for_all_of_its_partitions()
    {
        var broker = shared.Broker;
        await broker.CreateOnAsync(_topic, [1]);
        var there = new LeadershipTransfers(
            new NodeId(1),
            broker.Partitions,
            new NoPeerCalls(TimeProvider.System),
            TimeProvider.System
        );
        var calls = new FakePeerCalls(
            (to, kind, request) =>
            {
                Assert.Equal((new NodeId(1), (byte)PeerCallKind.TransferLeadership), (to, kind));
                return there.HandleAsync(Peer, request, CancellationToken.None).AsTask();
            }
        );
        var here = new LeadershipTransfers(new NodeId(2), broker.Partitions, calls, TimeProvider.System);
        var known = broker.PartitionOf(_topic).Id;
        var unknown = new RaftGroupId(Guid.NewGuid(), 3);

        var outcome = await here.TransferAsync(
            [Transfer(known.TopicId, from: 1, to: 2), new(unknown, new NodeId(1), new Term(4), new NodeId(2))],
            CancellationToken.None
        );

        Assert.Equal(1, calls.Count);
        Assert.Equal(
            (ErrorCode.PreferredLeaderNotAvailable, ErrorCode.NotLeaderOrFollower),
            (outcome[known], outcome[unknown])
        );
    }

    [Fact]
    public async Task A_leader_that_cannot_be_reached_fails_its_partitions_and_no_others()
    {
        var calls = new FakePeerCalls(
            (to, _, _) =>
                to.Value == 2
                    ? throw new PeerCallException("gone")
                    : Task.FromResult<ReadOnlyMemory<byte>>(new byte[] { 0, 0 })
        );
        var transfers = new LeadershipTransfers(new NodeId(1), shared.Broker.Partitions, calls, TimeProvider.System);
        var (lost, moved) = (Transfer(Guid.NewGuid(), from: 2, to: 1), Transfer(Guid.NewGuid(), from: 3, to: 1));

        var outcome = await transfers.TransferAsync([lost, moved], CancellationToken.None);

        Assert.Equal((ErrorCode.BrokerNotAvailable, ErrorCode.None), (outcome[lost.Group], outcome[moved.Group]));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(4)]
    [InlineData(31)]
    [InlineData(33)]
    public async Task A_malformed_call_is_refused(int length)
    {
        var transfers = new LeadershipTransfers(
            new NodeId(1),
            shared.Broker.Partitions,
            new NoPeerCalls(TimeProvider.System),
            TimeProvider.System
        );
        var call = new byte[length];
        if (length >= 4)
            call[3] = 1;

        await Assert.ThrowsAsync<InvalidDataException>(() =>
            transfers.HandleAsync(Peer, call, CancellationToken.None).AsTask()
        );
    }

    private static LeadershipTransfer Transfer(Guid topic, int from, int to) =>
        new(new RaftGroupId(topic, 0), new NodeId(from), new Term(1), new NodeId(to));
}
