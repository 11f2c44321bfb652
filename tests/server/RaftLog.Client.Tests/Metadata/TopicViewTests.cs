using RaftLog.Client.Metadata;

namespace RaftLog.Client.Tests.Metadata;

public class TopicViewTests
{
    [Theory]
    [InlineData(-1, -1, 2)] // the broker knows no leader
    [InlineData(1, 4, 2)] // the broker missed the last election
    [InlineData(-1, 6, -1)]
    [InlineData(3, 6, 3)]
    [InlineData(3, -1, 3)] // the broker reports no leader epoch
    public void A_broker_that_lags_behind_does_not_hide_the_leader_that_is_known(int leader, int epoch, int expected)
    {
        var known = View(leader: 2, epoch: 5);

        Assert.Equal(expected, View(leader, epoch).NotOlderThan(known).Partitions[0].Leader);
    }

    [Fact]
    public void A_leader_without_an_epoch_is_forgotten_when_there_is_none_any_more() =>
        Assert.Equal(-1, View(leader: -1, epoch: -1).NotOlderThan(View(leader: 2, epoch: -1)).Partitions[0].Leader);

    private static TopicView View(int leader, int epoch) =>
        new("t", Guid.Empty, [new PartitionView(leader, epoch, [], [])]);
}
