using System.Diagnostics;
using System.Globalization;
using System.Text.RegularExpressions;

namespace RaftLog.Chaos;

/// <summary>
/// A broker child process, started from the published or built executable. The broker chooses its ports on the first
/// start.
/// </summary>
internal sealed partial class BrokerProcess : IDisposable
{
    private const int LogLinesMax = 2000;

    /// <summary>A timeout, not a startup target: a JIT build needs half a minute on a busy machine.</summary>
    private static readonly TimeSpan ReadyMax = TimeSpan.FromMinutes(3);
    private static readonly TimeSpan LastWordsMax = TimeSpan.FromSeconds(5);

    private readonly Process _process;
    private readonly Stopwatch _clock = new();
    private readonly TaskCompletionSource<Match> _ready = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Queue<string> _log = [];
    private readonly StreamWriter? _logFile;

    private BrokerProcess(ProcessStartInfo start, string? logFile)
    {
        _logFile = logFile is null ? null : new StreamWriter(logFile, append: true) { AutoFlush = true };
        _process = new Process { StartInfo = start, EnableRaisingEvents = true };
        _process.OutputDataReceived += (_, line) => Read(line.Data);
        _process.ErrorDataReceived += (_, line) => Read(line.Data);
        _process.Exited += (_, _) =>
            _ready.TrySetException(new InvalidOperationException("The broker ended before it was ready."));
    }

    /// <summary>host:port for Kafka clients.</summary>
    internal string Bootstrap => $"127.0.0.1:{KafkaPort}";

    internal int KafkaPort { get; private set; }

    /// <summary>From the start of the process to the ready line.</summary>
    internal TimeSpan Startup { get; private set; }

    /// <summary>
    /// The process id. Remains readable after exit, because the mesh may still be looking up a connection's owner.
    /// </summary>
    internal int Id { get; private set; }

    internal bool HasExited => _process.HasExited;

    internal int ExitCode => _process.ExitCode;

    /// <summary>The last lines of the broker's output, newest last.</summary>
    internal string LogTail
    {
        get
        {
            lock (_log)
                return string.Join('\n', _log.TakeLast(40));
        }
    }

    /// <summary>Starts a broker and waits for its ready line.</summary>
    /// <param name="executable"><c>raftlog-broker</c>, optionally preceded by a wrapper command such as strace.</param>
    /// <param name="dataDir">Its data directory.</param>
    /// <param name="kafkaPort">The client port; 0 selects a free port.</param>
    /// <param name="settings">More <c>--set</c> values.</param>
    internal static async Task<BrokerProcess> StartAsync(
        IReadOnlyList<string> executable,
        string dataDir,
        int kafkaPort,
        params string[] settings
    )
    {
        var broker = Launch(
            executable,
            [
                $"node.dataDir={dataDir}",
                string.Create(CultureInfo.InvariantCulture, $"listeners.0.port={kafkaPort}"),
                "admin.port=0",
                .. settings,
            ]
        );
        await broker.WaitUntilReadyAsync();
        return broker;
    }

    /// <summary>Starts a broker without waiting, because it may need other brokers in order to become ready.</summary>
    /// <param name="executable">See <see cref="StartAsync"/>.</param>
    /// <param name="settings">All of its <c>--set</c> values.</param>
    /// <param name="logFile">The file that the broker's output is appended to, or null.</param>
    internal static BrokerProcess Launch(
        IReadOnlyList<string> executable,
        IEnumerable<string> settings,
        string? logFile = null
    )
    {
        var start = new ProcessStartInfo(executable[0]) { RedirectStandardOutput = true, RedirectStandardError = true };
        foreach (var argument in executable.Skip(1).Concat(settings.SelectMany(s => (string[])["--set", s])))
            start.ArgumentList.Add(argument);
        var broker = new BrokerProcess(start, logFile);
        broker._clock.Start();
        broker._process.Start();
        broker.Id = broker._process.Id;
        broker._process.BeginOutputReadLine();
        broker._process.BeginErrorReadLine();
        return broker;
    }

    /// <summary>Waits for the ready line.</summary>
    /// <exception cref="InvalidOperationException">
    /// The broker exited or timed out; the message contains the last lines of its log.
    /// </exception>
    internal async Task WaitUntilReadyAsync()
    {
        try
        {
            var ready = await _ready.Task.WaitAsync(ReadyMax);
            KafkaPort = int.Parse(ready.Groups[1].ValueSpan, CultureInfo.InvariantCulture);
        }
        catch (Exception e)
        {
            Kill();

            // The last lines of output explain the failure, and may not have been read yet.
            await WaitForExitAsync(LastWordsMax).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            throw new InvalidOperationException($"The broker did not get ready: {e.Message}\n{LogTail}", e);
        }
    }

    /// <summary>Waits for the ready line. On timeout, leaves the broker running.</summary>
    /// <exception cref="TimeoutException">The broker did not become ready in time.</exception>
    internal Task ReadyWithinAsync(TimeSpan atMost) => _ready.Task.WaitAsync(atMost);

    /// <summary>SIGKILL: no handler runs, nothing is flushed by the process.</summary>
    internal void Kill() => Signal(Signals.Kill);

    /// <summary>Sends SIGTERM, which starts a graceful shutdown.</summary>
    internal void Terminate() => Signal(Signals.Terminate);

    /// <summary>Sends SIGSTOP: the broker is suspended and its connections stay open.</summary>
    internal void Pause() => Signal(Signals.Stop);

    /// <summary>SIGCONT.</summary>
    internal void Resume() => Signal(Signals.Continue);

    internal Task WaitForExitAsync(TimeSpan atMost) => _process.WaitForExitAsync().WaitAsync(atMost);

    public void Dispose()
    {
        if (!_process.HasExited)
            Kill();
        _process.WaitForExit();
        _process.Dispose();
        lock (_log)
            _logFile?.Dispose();
    }

    [GeneratedRegex(@"^RaftLog is ready: kafka=\S+:(\d+) ")]
    private static partial Regex ReadyLine();

    private void Signal(int signal)
    {
        if (!_process.HasExited)
            Signals.Send(_process.Id, signal);
    }

    private void Read(string? line)
    {
        if (line is null)
            return;
        lock (_log)
        {
            _log.Enqueue(line);
            if (_log.Count > LogLinesMax)
                _log.Dequeue();
            if (_logFile is { BaseStream: not null })
                _logFile.WriteLine(line);
        }

        var match = ReadyLine().Match(line);
        if (!match.Success)
            return;
        Startup = _clock.Elapsed;
        _ready.TrySetResult(match);
    }
}
