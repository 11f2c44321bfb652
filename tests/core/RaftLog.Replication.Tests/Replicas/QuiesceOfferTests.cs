using RaftLog.Raft;
using RaftLog.Replication.Replicas;
using RaftLog.Replication.Replicas.Quiescence;

namespace RaftLog.Replication.Tests.Replicas;

public sealed class QuiesceOfferTests
{
    private const int HeartbeatTicks = 4;

    private static readonly QuiescePoint Idle = new(default, new Term(1), new LogIndex(1));

    private static readonly RaftConfiguration Members = RaftConfiguration.Create([
        .. Enumerable.Range(1, 3).Select(static id => new Member(new NodeId(id), new Guid(id, 0, 0, new byte[8]))),
    ]);

    private readonly QuiesceOffer _offer = new(
        new ReplicaSettings
        {
            Raft = new RaftOptions { SelfId = new NodeId(1), HeartbeatTicks = HeartbeatTicks },
            QuiesceAfterTicks = 8,
        }
    );

    [Theory]
    [InlineData(false, new[] { 10, 14 })]
    [InlineData(true, new[] { 2, 6, 10, 14 })]
    public void An_idle_leader_offers_midway_between_heartbeats(bool isCrowded, int[] expectedTicks)
    {
        var offered = Enumerable
            .Range(1, 16)
            .Where(tick =>
            {
                _offer.TickBegan();
                if (tick % HeartbeatTicks == 0)
                    _offer.HeartbeatSent();
                return _offer.TickEnded(Idle, isCrowded);
            });

        Assert.Equal(expectedTicks, offered);
    }

    [Fact]
    public void The_leader_waits_for_every_live_member()
    {
        Assert.False(_offer.Agreed(new NodeId(2), Members, isAlive: _ => true, isActive: _ => true));
        Assert.True(_offer.Agreed(new NodeId(3), Members, isAlive: _ => true, isActive: _ => true));
    }

    [Fact]
    public void A_quorum_is_enough_if_the_other_broker_is_down() =>
        Assert.True(_offer.Agreed(new NodeId(2), Members, isAlive: id => id.Value != 3, isActive: _ => true));

    [Fact]
    public void An_agreement_does_not_count_until_the_core_sees_the_follower() =>
        Assert.False(
            _offer.Agreed(new NodeId(2), Members, isAlive: id => id.Value != 3, isActive: id => id.Value == 1)
        );
}
