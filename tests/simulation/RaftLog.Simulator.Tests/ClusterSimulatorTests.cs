using RaftLog.TestKit.Processes;

namespace RaftLog.Simulator.Tests;

/// <summary>Runs the cluster simulator as a process, because it needs a thread pool of its own.</summary>
public sealed class ClusterSimulatorTests
{
    private static readonly string Program = Path.Combine(
        Repository.PathOf("tests/simulation/RaftLog.ClusterSimulator"),
        Path.GetRelativePath(Repository.PathOf("tests/simulation/RaftLog.Simulator.Tests"), AppContext.BaseDirectory),
        "RaftLog.ClusterSimulator.dll"
    );

    [Fact]
    public async Task Whole_brokers_keep_their_promises_and_a_seed_gives_the_same_trace_twice()
    {
        var command = new ProcessCommand("dotnet", Program, "--seeds", "1..2", "--replay");

        var result = await command.RunAsync(TimeSpan.FromMinutes(4));

        Assert.True(result.ExitCode == 0, result.Output + result.Errors);
        Assert.Contains("transaction Committed", result.Output, StringComparison.Ordinal);
        Assert.Contains("2 passed, 0 failed", result.Output, StringComparison.Ordinal);
    }
}
