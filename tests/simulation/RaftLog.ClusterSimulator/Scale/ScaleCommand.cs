using System.Globalization;
using RaftLog.ClusterSimulator.Runtime;

namespace RaftLog.ClusterSimulator.Scale;

/// <summary>Runs one <see cref="ScaleRun"/>, and prints the cost of each step.</summary>
internal static class ScaleCommand
{
    internal static async Task<int> RunAsync(string[] args)
    {
        if (
            args is not [var first, var second, .. ([] or ["--trace"])]
            || !int.TryParse(first, CultureInfo.InvariantCulture, out var brokers)
            || !int.TryParse(second, CultureInfo.InvariantCulture, out var partitions)
            || brokers is < ScaleRun.BrokersMin or > ScaleRun.BrokersMax
            || partitions < 1
        )
        {
            await Console.Error.WriteLineAsync(
                $"usage: scale BROKERS PARTITIONS [--trace], with {ScaleRun.BrokersMin} to {ScaleRun.BrokersMax} brokers"
            );
            return 2;
        }

        var world = new World(seed: 1, args.Contains("--trace") ? Console.Out : null);
        var violation = await world.RunAsync(async () =>
        {
            await foreach (var (step, cost) in new ScaleRun(world, brokers, partitions).RunAsync())
                Console.WriteLine($"{step}: {cost}");
        });
        Console.WriteLine(
            violation is null ? "1 passed, 0 failed, 0 skipped" : $"{violation}\n0 passed, 1 failed, 0 skipped"
        );
        return violation is null ? 0 : 1;
    }
}
