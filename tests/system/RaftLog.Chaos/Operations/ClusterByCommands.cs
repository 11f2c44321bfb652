using System.Diagnostics;
using System.Globalization;
using System.Runtime.InteropServices;

namespace RaftLog.Chaos.Operations;

/// <summary>
/// A cluster operated with the commands of a documentation page, in one shell. Disposal stops its brokers.
/// </summary>
internal sealed class ClusterByCommands : IDisposable
{
    /// <summary>How many brokers a page may start; their numbers begin at 1.</summary>
    internal const int BrokersMax = 4;

    private static readonly string[] PortNames = ["KAFKA", "PEERS", "ADMIN", "SECURE"];

    private readonly TimeSpan _sectionMax;
    private readonly Verdict _verdict;
    private readonly DirectoryInfo _work;
    private readonly Dictionary<string, string> _ports;
    private readonly Shell _shell;
    private readonly PosixSignalRegistration _ended;

    private ClusterByCommands(string broker, DirectoryInfo work, double slack, Verdict verdict)
    {
        (_work, _verdict, _sectionMax) = (work, verdict, TimeSpan.FromMinutes(4) * slack);
        _ports = PortNames.Zip(TakePorts()).ToDictionary(static port => port.First, static port => port.Second);

        // Brokers outlive the shell that started them, and would outlive this program if a timeout terminated it.
        _ended = PosixSignalRegistration.Create(PosixSignal.SIGTERM, _ => KillAll());
        _shell = new Shell(
            new Dictionary<string, string>(_ports)
            {
                ["PATH"] =
                    $"{_work.FullName}:{Path.GetDirectoryName(Path.GetFullPath(broker))}:{Environment.GetEnvironmentVariable("PATH")}",
                ["DIR"] = DataDir,
                ["RAFTLOG_ADMIN_URL"] = $"http://127.0.0.1:{_ports["ADMIN"]}2",
            }
        );
    }

    /// <summary>The value of <c>$DIR</c> on the page.</summary>
    internal string DataDir => Path.Combine(_work.FullName, "cluster");

    /// <summary>
    /// Creates the cluster. If the CLI is missing, records that in the verdict and returns null.
    /// </summary>
    internal static ClusterByCommands? Create(string broker, string? cli, double slack, Verdict verdict)
    {
        if ((cli ?? Programs.Find("raftlog")) is not { } found)
        {
            verdict.MissingTool("the commands of the operations page", "they need raftlog, as --cli or in the PATH");
            return null;
        }

        var work = Directory.CreateTempSubdirectory("raftlog-operations-");
        File.CreateSymbolicLink(Path.Combine(work.FullName, "raftlog"), Path.GetFullPath(found));
        return new ClusterByCommands(broker, work, slack, verdict);
    }

    /// <summary>Returns the bootstrap addresses.</summary>
    /// <param name="ports">The name of the page's port variable.</param>
    internal string Bootstrap(string ports = "KAFKA") =>
        string.Join(',', Enumerable.Range(1, BrokersMax).Select(id => $"127.0.0.1:{_ports[ports]}{id}"));

    /// <summary>Runs the commands of a section, which must succeed.</summary>
    internal async Task<bool> RunAsync(string section, string commands)
    {
        var clock = Stopwatch.StartNew();
        var (succeeded, output) = await _shell.RunAsync(commands, _sectionMax);
        _verdict.Check(
            section,
            succeeded,
            succeeded ? Seconds(clock) : $"{Seconds(clock)}\n{output}{await ReasonsAsync()}"
        );
        return succeeded;
    }

    /// <summary>
    /// Runs commands for a check. Returns null on success; otherwise their output and the brokers' status.
    /// </summary>
    internal async Task<string?> TryAsync(string commands)
    {
        var (succeeded, output) = await _shell.RunAsync(commands, _sectionMax);
        return succeeded ? null : output + await ReasonsAsync();
    }

    /// <summary>Returns the status of the running brokers.</summary>
    internal Task<string> ReasonsAsync() => BrokerReasons.AskAsync(Running(), _ports["ADMIN"]);

    /// <summary>
    /// Returns the brokers that the page's commands have started and not stopped, according to their PID files.
    /// </summary>
    internal List<int> Running() =>
        [.. Enumerable.Range(1, BrokersMax).Where(id => ProcessOf(id) is { HasExited: false })];

    internal void Kill(int id)
    {
        using var process = ProcessOf(id);
        process?.Kill();
        process?.WaitForExit();
    }

    public void Dispose()
    {
        KillAll();
        _shell.Dispose();
        _ended.Dispose();
        if (_verdict.HasFailed)
            Console.WriteLine($"  what is left is in {_work.FullName}");
        else
            _work.Delete(recursive: true);
    }

    internal static string Seconds(Stopwatch clock) =>
        string.Create(CultureInfo.InvariantCulture, $"{clock.Elapsed.TotalSeconds:F1} s");

    private Process? ProcessOf(int id)
    {
        var file = Path.Combine(DataDir, $"{id}.pid");
        if (!File.Exists(file))
            return null;
        try
        {
            var process = Process.GetProcessById(int.Parse(File.ReadAllText(file), CultureInfo.InvariantCulture));
            return process.ProcessName.StartsWith("raftlog", StringComparison.Ordinal) ? process : null;
        }
        catch (ArgumentException)
        {
            return null; // the process has exited
        }
    }

    private void KillAll()
    {
        foreach (var id in Running())
            Kill(id);
    }

    /// <summary>Allocates port prefixes; appending a broker's number gives its port.</summary>
    private static IEnumerable<string> TakePorts()
    {
        var tens = new HashSet<int>();
        while (tens.Count < PortNames.Length)
        {
            var ten = FreePorts.Take() / 10;
            if (FreePorts.AreFree(Enumerable.Range((ten * 10) + 1, BrokersMax)))
                tens.Add(ten);
        }

        return tens.Select(static ten => ten.ToString(CultureInfo.InvariantCulture));
    }
}
