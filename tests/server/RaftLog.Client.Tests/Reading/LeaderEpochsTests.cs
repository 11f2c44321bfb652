using RaftLog.Client.Reading;

namespace RaftLog.Client.Tests.Reading;

public class LeaderEpochsTests
{
    private readonly LeaderEpochs _epochs = new();

    public LeaderEpochsTests()
    {
        _epochs.Add(epoch: 1, start: 10, end: 20);
        _epochs.Add(epoch: 4, start: 20, end: 30);
    }

    [Theory]
    [InlineData(10, LeaderEpochs.Unknown)]
    [InlineData(20, 1)]
    [InlineData(21, 4)]
    [InlineData(30, 4)]
    [InlineData(31, LeaderEpochs.Unknown)]
    public void An_offset_has_the_epoch_of_the_record_before_it(long offset, int epoch) =>
        Assert.Equal(epoch, _epochs.Before(offset));

    [Theory]
    [InlineData(4, 25, 25)]
    [InlineData(1, 15, 15)]
    [InlineData(3, 50, 20)]
    public void The_logs_diverge_where_their_last_common_epoch_first_ends(int epoch, long endOffset, long divergence) =>
        Assert.Equal(divergence, _epochs.FindDivergence(epoch, endOffset));

    [Fact]
    public void A_committed_epoch_is_validated_but_proves_no_divergence_below_the_leaders_end()
    {
        var epochs = new LeaderEpochs();
        epochs.AddCommitted(epoch: 4, offset: 20);

        Assert.Equal((4, 20), (epochs.Before(20), epochs.FindDivergence(epoch: 3, endOffset: 20)));
    }

    [Fact]
    public void A_read_after_a_seek_replaces_what_it_contradicts()
    {
        _epochs.Add(epoch: 2, start: 15, end: 18);
        Assert.Equal([1, 2, LeaderEpochs.Unknown], [_epochs.Before(15), _epochs.Before(18), _epochs.Before(21)]);

        _epochs.Add(epoch: 5, start: 40, end: 41);
        Assert.Equal(LeaderEpochs.Unknown, _epochs.Before(18));
    }
}
