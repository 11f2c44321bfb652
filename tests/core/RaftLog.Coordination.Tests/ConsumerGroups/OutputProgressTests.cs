using RaftLog.Coordination.ConsumerGroups;

namespace RaftLog.Coordination.Tests.ConsumerGroups;

/// <summary>The rule that restores and mirrors share (ADR 0044).</summary>
public sealed class OutputProgressTests
{
    [Theory]
    [InlineData(99, "")]
    [InlineData(100, "b")]
    [InlineData(200, "a b")]
    public void A_commit_is_safe_only_before_the_progress_of_every_partition(long committedMs, string behind)
    {
        var outputs = new OutputProgress([("a", 200), ("b", 100)]);

        Assert.Equal(behind, string.Join(' ', outputs.FindBehind(committedMs)));
        Assert.Equal(behind.Length == 0, committedMs <= outputs.SafeMs);
    }
}
