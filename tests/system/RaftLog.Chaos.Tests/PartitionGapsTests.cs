using RaftLog.Chaos.Clusters;

namespace RaftLog.Chaos.Tests;

public class PartitionGapsTests
{
    [Fact]
    public void The_longest_gap_counts_from_the_last_acknowledgement_before_the_restart()
    {
        var gaps = new PartitionGaps(2);
        gaps.OnAcknowledged(0);
        gaps.OnAcknowledged(1);
        gaps.Restart();
        Pause(60);
        gaps.OnAcknowledged(0);
        gaps.OnAcknowledged(0);

        Assert.True(gaps.Longest([0]) >= TimeSpan.FromMilliseconds(59));
        Assert.Equal(TimeSpan.Zero, gaps.Longest([1]));
        Assert.True(gaps.AllAcknowledged([0], 2));
        Assert.False(gaps.AllAcknowledged([0, 1], 1));

        gaps.Restart();
        Assert.Equal(TimeSpan.Zero, gaps.Longest([0]));
    }

    [Theory]
    [InlineData(0.5, 50)]
    [InlineData(0.99, 99)]
    [InlineData(1, 100)]
    public void Quantiles_are_values_that_occurred(double share, int milliseconds) =>
        Assert.Equal(
            TimeSpan.FromMilliseconds(milliseconds),
            Quantiles.At([.. Enumerable.Range(1, 100).Select(i => TimeSpan.FromMilliseconds(i))], share)
        );

    private static void Pause(int milliseconds)
    {
        var clock = System.Diagnostics.Stopwatch.StartNew();
        SpinWait.SpinUntil(() => clock.ElapsedMilliseconds >= milliseconds);
    }
}
