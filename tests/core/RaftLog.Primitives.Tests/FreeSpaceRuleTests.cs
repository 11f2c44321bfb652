namespace RaftLog.Primitives.Tests;

public sealed class FreeSpaceRuleTests
{
    [Theory]
    [InlineData(200, false, SpaceLevel.Sufficient)]
    [InlineData(199, false, SpaceLevel.Low)]
    [InlineData(100, false, SpaceLevel.Low)]
    [InlineData(99, false, SpaceLevel.Full)]
    [InlineData(124, true, SpaceLevel.Full)]
    [InlineData(125, true, SpaceLevel.Low)]
    public void A_disk_is_full_below_the_minimum_and_until_a_quarter_above_it(
        long free,
        bool wasFull,
        SpaceLevel level
    ) => Assert.Equal(level, new FreeSpaceRule(100).LevelOf(free, wasFull));

    [Theory]
    [InlineData(100_000, 1000)]
    [InlineData(2000, 100)]
    public void The_minimum_is_at_most_a_twentieth_of_the_volume(long volume, long minimum) =>
        Assert.Equal(minimum, FreeSpaceRule.For(1000, volume).MinimumBytes);

    [Theory]
    [InlineData(64L << 20)]
    [InlineData(1L << 40)]
    public void The_rewrite_of_a_compacted_segment_fits_on_a_disk_that_accepts_only_commits(long volume) =>
        Assert.InRange(
            2 * FreeSpaceRule.CompactedSegmentBytesMax(volume),
            1,
            FreeSpaceRule.For(FreeSpaceRule.DefaultMinFreeDisk, volume).CriticalBytes
        );

    [Theory]
    [InlineData(500, 300)]
    [InlineData(150, 0)]
    public void New_replicas_may_use_only_the_space_above_the_low_threshold(long free, long room) =>
        Assert.Equal(room, new FreeSpaceRule(100).RoomForReplicas(free));
}
