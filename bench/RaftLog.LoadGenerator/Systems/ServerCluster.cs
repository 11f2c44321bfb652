using RaftLog.LoadGenerator.Measuring;

namespace RaftLog.LoadGenerator.Systems;

/// <summary>Local servers that share one data folder, which is deleted on disposal.</summary>
internal abstract class ServerCluster(SystemSpec spec, string directory, IEnumerable<int> ports) : ISystemUnderTest
{
    public string Name { get; } = spec.ToString();

    public string Bootstrap { get; } = string.Join(',', ports.Select(static port => $"127.0.0.1:{port}"));

    public IReadOnlyList<int> ProcessIds => [.. Processes.Select(static process => process.Id)];

    public string? Certificate { get; } = spec.IsTls ? ServerCertificate.Write(directory) : null;

    /// <summary>The last lines that each server has printed.</summary>
    internal IEnumerable<string> LastLines =>
        Processes.SelectMany(static process => process.Output.Tail.Concat(process.Errors.Tail));

    protected string Folder => directory;

    protected List<ServerProcess> Processes { get; } = [];

    public virtual Task<BrokerCounters?> ReadCountersAsync() => Task.FromResult<BrokerCounters?>(null);

    internal Task KillAsync(int broker)
    {
        Processes[broker].Kill();
        return Processes[broker].WaitForExitAsync();
    }

    /// <summary>Starts a killed broker again, with its data.</summary>
    internal async Task RestartAsync(int broker)
    {
        using (var killed = Processes[broker])
            Processes[broker] = killed.StartAgain();
        await Processes[broker].WaitUntilReadyAsync();
    }

    /// <summary>Kills no process tree: the broker below <c>bench/record-profile</c>'s wrapper must exit.</summary>
    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(Enumerable.Range(0, Processes.Count).Select(KillAsync));
        foreach (var process in Processes)
            process.Dispose();
        Directory.Delete(directory, recursive: true);
    }

    protected static string NewFolder(string workDirectory, string name) =>
        Directory.CreateDirectory(Path.Combine(workDirectory, $"{name}-{Guid.NewGuid():N}")).FullName;

    /// <summary>Starts the servers and waits for each; if one does not become ready, all of them are stopped.</summary>
    protected async Task BeginAsync(Func<Task> start)
    {
        try
        {
            await start();
            foreach (var process in Processes)
                await process.WaitUntilReadyAsync();
        }
        catch
        {
            await DisposeAsync();
            throw;
        }
    }
}
