using RaftLog.Chaos.Clusters;

namespace RaftLog.Chaos.Operations;

/// <summary>Runs commands in which <c>raftlog</c> is the CLI under test, connected to one cluster.</summary>
/// <param name="cli">The CLI's executable.</param>
/// <param name="cluster">The cluster.</param>
/// <param name="verdict">Collects the check results.</param>
/// <param name="flags">Further connection flags.</param>
internal sealed class CliShell(string cli, ChaosCluster cluster, Verdict verdict, string flags = "")
{
    private static readonly TimeSpan RunMax = TimeSpan.FromMinutes(3);

    internal async Task<(bool Succeeded, string Output)> RunAsync(string commands)
    {
        using var shell = new Shell(new Dictionary<string, string> { ["CLI"] = cli });
        var connection = $"-b {cluster.Bootstrap} --admin-url {cluster.AdminOf(0)} {flags}";
        return await shell.RunAsync($"raftlog() {{ \"$CLI\" \"$@\" {connection}; }}\n{commands}", RunMax);
    }

    /// <summary>Checks that the commands succeed.</summary>
    internal async Task CheckAsync(string claim, string commands)
    {
        var (succeeded, output) = await RunAsync(commands);
        verdict.Check(claim, succeeded, succeeded ? "yes" : output);
    }

    /// <summary>Repeats the commands until they succeed, and checks that they did so in time.</summary>
    internal async Task CheckEventuallyAsync(string claim, string commands)
    {
        (bool Succeeded, string Output) last = (false, "");
        await Polling.UntilAsync(async () => (last = await RunAsync(commands)).Succeeded, RunMax);
        verdict.Check(claim, last.Succeeded, last.Succeeded ? "yes" : last.Output);
    }
}
