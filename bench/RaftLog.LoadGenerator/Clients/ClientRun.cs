using System.Globalization;

namespace RaftLog.LoadGenerator.Clients;

/// <summary>The measured cost of one load for one client.</summary>
internal sealed record ClientRun(
    double RecordsPerSecond,
    double CpuMicrosecondsPerRecord,
    double BytesPerRecord,
    double P50,
    double P99
)
{
    /// <summary>Runs the load in a process of its own.</summary>
    internal static async Task<ClientRun> StartAsync(string loads, IEnumerable<string> arguments)
    {
        var run = await new ProcessCommand([loads, .. arguments]) { InheritsErrors = true }.RunAsync(
            Timeout.InfiniteTimeSpan
        );
        if (run.ExitCode != 0)
            throw new IOException($"{string.Join(' ', arguments)} ended with {run.ExitCode}.");
        var figures = Array.ConvertAll(run.Output.TrimEnd().Split('\n')[^1].Split(' '), static word =>
            double.Parse(word, CultureInfo.InvariantCulture)
        );
        var records = figures[0];
        var hasLatency = figures.Length > 4;
        return new ClientRun(
            records / figures[1],
            figures[2] * 1e6 / records,
            figures[3] / records,
            hasLatency ? figures[4] : double.NaN,
            hasLatency ? figures[5] : double.NaN
        );
    }
}
