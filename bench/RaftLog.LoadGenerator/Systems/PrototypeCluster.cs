using System.Globalization;
using RaftLog.LoadGenerator.Prototype;

namespace RaftLog.LoadGenerator.Systems;

/// <summary>One or three <see cref="PrototypeBroker"/>s.</summary>
internal sealed class PrototypeCluster : ServerCluster
{
    private static readonly TimeSpan StartMax = TimeSpan.FromSeconds(20);

    private PrototypeCluster(SystemSpec spec, string directory, IEnumerable<int> ports)
        : base(spec, directory, ports) { }

    internal static async Task<PrototypeCluster> StartAsync(SystemSpec spec, string workDirectory)
    {
        var ports = FreePorts.Take(spec.Brokers);
        var cluster = new PrototypeCluster(spec, NewFolder(workDirectory, "prototype"), ports);
        await cluster.BeginAsync(() => cluster.StartAsync(ports, syncs: spec.Kind == SystemKind.PrototypeSynced));
        return cluster;
    }

    protected override Task WaitUntilReadyAsync(int broker) => Processes[broker].WaitUntilReadyAsync(StartMax);

    private Task StartAsync(IReadOnlyList<int> ports, bool syncs)
    {
        foreach (var port in ports)
        {
            int[] ownFirst = [port, .. ports.Where(other => other != port)];
            string[] arguments =
            [
                "prototype",
                Path.Combine(Folder, $"{port}"),
                syncs ? "1" : "0",
                .. ownFirst.Select(static p => p.ToString(CultureInfo.InvariantCulture)),
            ];
            Processes.Add(ServerProcess.Start(Environment.ProcessPath!, arguments, PrototypeBroker.ReadyLine));
        }

        return Task.CompletedTask;
    }
}
