using RaftLog.ClusterSimulator.Seeds;

namespace RaftLog.ClusterSimulator.Tests;

public sealed class SeedTests
{
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(4)]
    public async Task A_seed_keeps_every_promise(ulong seed)
    {
        var run = await SeedRun.RunAsync(seed);

        Assert.Null(run.Violation);
        Assert.True(run.World.Counts["acknowledged records"] > 0);
    }

    [Fact]
    public async Task A_seed_gives_the_same_trace_twice()
    {
        using StringWriter first = new(),
            second = new();

        var hash = (await SeedRun.RunAsync(5, first)).World.TraceHash;

        Assert.Equal(hash, (await SeedRun.RunAsync(5, second)).World.TraceHash);
        Assert.Equal(first.ToString(), second.ToString());
        Assert.Contains("logs: Formed cluster", first.ToString(), StringComparison.Ordinal);
    }
}
