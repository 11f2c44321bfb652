using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using RaftLog.Chaos.Disks;
using RaftLog.Chaos.Proxies;

namespace RaftLog.Chaos.Clusters;

/// <summary>
/// A cluster of broker processes connected through a <see cref="PeerMesh"/>. Brokers keep their ports and directories
/// across restarts. Broker indexes start at 0; the node id is the index plus 1.
/// </summary>
internal sealed class ChaosCluster : IDisposable
{
    private static readonly TimeSpan ExitMax = TimeSpan.FromSeconds(30);

    private readonly IReadOnlyList<string> _command;
    private readonly IReadOnlyList<string> _settings;
    private readonly List<int> _kafkaPorts;
    private readonly List<int> _fronts;
    private readonly List<int> _peerPorts;
    private readonly List<int> _adminPorts;
    private readonly BrokerProcess?[] _processes;
    private readonly Dictionary<int, IReadOnlyList<string>> _commands = [];
    private readonly Dictionary<int, string> _dataDirs = [];
    private readonly List<LoopDisk> _disks = [];
    private bool _keepWork;

    /// <param name="command">The broker's command line.</param>
    /// <param name="brokers">The broker count; 1 means a standalone broker.</param>
    /// <param name="settings">Settings shared by all brokers.</param>
    internal ChaosCluster(IReadOnlyList<string> command, int brokers, params string[] settings)
    {
        (_command, _settings) = (command, settings);
        Work = Directory.CreateTempSubdirectory("raftlog-cluster-").FullName;
        var ports = FreePorts.Take(4 * brokers);
        (_kafkaPorts, _fronts, _peerPorts, _adminPorts) = (
            ports[..brokers],
            ports[brokers..(2 * brokers)],
            ports[(2 * brokers)..(3 * brokers)],
            ports[(3 * brokers)..]
        );
        _processes = new BrokerProcess?[brokers];
        Seeds = brokers;
        Mesh = new PeerMesh(_fronts, _peerPorts, i => _processes[i]?.Id);
    }

    /// <summary>
    /// The number of seeds. The first brokers are the seeds, and the others join. Set before starting any broker.
    /// </summary>
    internal int Seeds { get; init; }

    /// <summary>True if the brokers connect to each other directly, so that the mesh has no effect.</summary>
    internal bool BypassesMesh { get; init; }

    /// <summary>Additional per-broker settings.</summary>
    internal Func<int, IEnumerable<string>> OwnSettings { get; set; } = static _ => [];

    internal string Work { get; }

    internal PeerMesh Mesh { get; }

    internal int Count => _processes.Length;

    internal string Bootstrap =>
        string.Join(',', _kafkaPorts.Select(p => string.Create(CultureInfo.InvariantCulture, $"127.0.0.1:{p}")));

    internal IReadOnlyList<string> DataDirs => [.. Enumerable.Range(0, Count).Select(DataDir)];

    internal IReadOnlyList<int> Running =>
        [.. Enumerable.Range(0, Count).Where(i => _processes[i] is { HasExited: false })];

    /// <summary>True if the brokers have disks of their own, which can lose power.</summary>
    internal bool HasDisks => _disks.Count > 0;

    internal string DataDir(int broker) => _dataDirs.GetValueOrDefault(broker) ?? PlainDataDir(broker);

    internal LoopDisk DiskOf(int broker) => _disks[broker];

    /// <summary>Returns the path of a broker's log file, which spans all its restarts.</summary>
    internal string LogOf(int broker) =>
        Path.Combine(Work, string.Create(CultureInfo.InvariantCulture, $"broker-{broker + 1}.log"));

    internal string BootstrapOf(int broker) =>
        string.Create(CultureInfo.InvariantCulture, $"127.0.0.1:{_kafkaPorts[broker]}");

    internal Uri AdminOf(int broker) =>
        new(string.Create(CultureInfo.InvariantCulture, $"http://127.0.0.1:{_adminPorts[broker]}"));

    /// <summary>Sums a metric's series over the running brokers.</summary>
    internal async Task<double> SumAsync(string series)
    {
        using var http = new HttpClient();
        var pages = await Task.WhenAll(
            Running.Select(broker => http.GetStringAsync(new Uri(AdminOf(broker), "metrics")))
        );
        return pages
            .SelectMany(static page => page.Split('\n'))
            .Where(line => line.StartsWith(series, StringComparison.Ordinal))
            .Sum(static line => double.Parse(line.Split(' ')[^1], CultureInfo.InvariantCulture));
    }

    internal BrokerProcess ProcessOf(int broker) =>
        _processes[broker] ?? throw new InvalidOperationException($"Broker {broker + 1} does not run.");

    /// <summary>Overrides one broker's command line from its next start; null restores the default.</summary>
    internal void SetCommand(int broker, IReadOnlyList<string>? command)
    {
        if (command is null)
            _commands.Remove(broker);
        else
            _commands[broker] = command;
    }

    /// <summary>Sets a broker's data directory from its next start.</summary>
    internal void SetDataDir(int broker, string directory) => _dataDirs[broker] = directory;

    /// <summary>Gives each broker a disk of its own, if possible. Call before starting any broker.</summary>
    internal bool TryMountDisks([NotNullWhen(false)] out string? problem)
    {
        problem = null;
        while (
            _disks.Count < Count
            && LoopDisk.TryCreate(Path.Combine(Work, $"disk-{_disks.Count + 1}"), out problem) is { } disk
        )
            _disks.Add(disk);
        if (problem is not null)
        {
            RemoveDisks();
            return false;
        }

        for (var broker = 0; broker < Count; broker++)
            SetDataDir(broker, Path.Combine(_disks[broker].MountPoint, "data"));
        return true;
    }

    /// <summary>Starts all seed brokers.</summary>
    internal Task StartAllAsync() => StartAsync(Enumerable.Range(0, Seeds));

    internal Task StartAsync(int broker) => StartAsync([broker]);

    /// <summary>
    /// Starts brokers concurrently and waits until all are ready. If a broker fails to start, its files are kept for
    /// diagnosis.
    /// </summary>
    internal async Task StartAsync(IEnumerable<int> brokers)
    {
        var started = new List<BrokerProcess>();
        foreach (var broker in brokers)
            started.Add(Launch(broker));
        try
        {
            foreach (var process in started)
                await process.WaitUntilReadyAsync();
        }
        catch (InvalidOperationException)
        {
            KeepWork();
            throw;
        }
    }

    /// <summary>Starts a broker without waiting until it is ready.</summary>
    internal BrokerProcess Launch(int broker)
    {
        _processes[broker]?.Dispose();
        return _processes[broker] = new BrokerProcess(
            _commands.GetValueOrDefault(broker) ?? _command,
            SettingsOf(broker),
            LogOf(broker)
        );
    }

    /// <summary>Sends SIGKILL and waits for the processes to exit.</summary>
    internal void Kill(IEnumerable<int> brokers)
    {
        var victims = brokers.Select(ProcessOf).ToList();
        foreach (var victim in victims)
            victim.Kill();
        foreach (var victim in victims)
            victim.WaitForExitAsync(ExitMax).Wait();
    }

    internal void Kill(int broker) => Kill([broker]);

    /// <summary>Cuts the power of the given brokers at once, and mounts their disks again.</summary>
    internal void CutPower(IEnumerable<int> brokers)
    {
        // SIGKILL comes first, so that no broker reacts to the I/O errors. It flushes nothing.
        var victims = brokers.ToList();
        victims.ForEach(broker => ProcessOf(broker).Kill());
        victims.ForEach(broker => _disks[broker].CutPower());
        Kill(victims);
        victims.ForEach(broker => _disks[broker].RestorePower());
    }

    /// <summary>Sends SIGTERM and waits for the graceful shutdown to finish.</summary>
    internal async Task<int> StopAsync(int broker)
    {
        ProcessOf(broker).Terminate();
        await ProcessOf(broker).WaitForExitAsync(ExitMax);
        return ProcessOf(broker).ExitCode;
    }

    /// <summary>Simulates the loss of a broker's disk.</summary>
    internal void Wipe(int broker) => Directory.Delete(DataDir(broker), recursive: true);

    /// <summary>Keeps the logs and data of a failed run; their location is printed.</summary>
    internal void KeepWork() => _keepWork = true;

    public void Dispose()
    {
        foreach (var process in _processes)
            process?.Dispose();
        Mesh.Dispose();
        for (var broker = 0; _keepWork && broker < _disks.Count; broker++)
        {
            if (Directory.Exists(DataDir(broker)))
                FolderHashes.Copy(DataDir(broker), PlainDataDir(broker));
        }

        RemoveDisks();
        if (_keepWork)
            Console.WriteLine($"  kept: {Work}");
        else
            Directory.Delete(Work, recursive: true);
    }

    private void RemoveDisks()
    {
        _disks.ForEach(static disk => disk.Dispose());
        _disks.Clear();
    }

    private string PlainDataDir(int broker) =>
        Path.Combine(Work, string.Create(CultureInfo.InvariantCulture, $"data-{broker + 1}"));

    private IEnumerable<string> SettingsOf(int broker)
    {
        string[] own =
        [
            string.Create(CultureInfo.InvariantCulture, $"node.id={broker + 1}"),
            $"node.dataDir={DataDir(broker)}",
            string.Create(CultureInfo.InvariantCulture, $"listeners.0.port={_kafkaPorts[broker]}"),
            string.Create(CultureInfo.InvariantCulture, $"admin.port={_adminPorts[broker]}"),
            .. OwnSettings(broker),
        ];
        if (Count == 1)
            return own.Concat(_settings);
        var ports = BypassesMesh ? _peerPorts : _fronts;
        var seeds = string.Join(
            ',',
            ports.Take(Seeds).Select((p, i) => string.Create(CultureInfo.InvariantCulture, $"{i + 1}@127.0.0.1:{p}"))
        );
        return
        [
            .. own,
            $"cluster.seeds={seeds}",
            string.Create(CultureInfo.InvariantCulture, $"cluster.listener.port={_peerPorts[broker]}"),
            .. broker < Seeds
                ? (string[])[]
                :
                [
                    string.Create(
                        CultureInfo.InvariantCulture,
                        $"cluster.listener.advertised=127.0.0.1:{ports[broker]}"
                    ),
                ],
            .. _settings,
        ];
    }
}
