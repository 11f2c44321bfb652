namespace RaftLog.Primitives.Tests;

public class ExponentialBackoffTests
{
    [Theory]
    [InlineData(2, 1, 2)]
    [InlineData(2, 8, 256)]
    [InlineData(2, 9, 300)]
    [InlineData(2, 65, 300)]
    [InlineData(2, long.MaxValue, 300)]
    [InlineData(400, 1, 300)]
    public void The_delay_doubles_up_to_the_limit_without_overflow(int first, long failures, int expected) =>
        Assert.Equal(
            TimeSpan.FromSeconds(expected),
            ExponentialBackoff.Delay(TimeSpan.FromSeconds(first), TimeSpan.FromSeconds(300), failures)
        );
}
