using System.Diagnostics;

namespace RaftLog.TestKit.Processes;

/// <summary>A process that prints a line when it is ready. Only the last lines of its output stay in memory.</summary>
internal class ServerProcess : ChildProcess
{
    /// <summary>A timeout, not a startup target: a JIT build needs half a minute on a busy machine.</summary>
    private static readonly TimeSpan ReadyMax = TimeSpan.FromMinutes(3);
    private static readonly TimeSpan DrainMax = TimeSpan.FromSeconds(5);

    private readonly ServerLog _log;

    /// <summary>Starts the server without waiting, because it may need other servers to become ready.</summary>
    /// <param name="command">The server's command line.</param>
    /// <param name="readyText">A part of the ready line.</param>
    /// <param name="logFile">The file that the server's output is appended to, or null.</param>
    internal ServerProcess(ProcessCommand command, string readyText, string? logFile = null)
        : this(command, new ServerLog(readyText, logFile)) { }

    private ServerProcess(ProcessCommand command, ServerLog log)
        : base(command, log.Add, log.Add) => _log = log;

    /// <summary>From the start of the process to the ready line.</summary>
    internal TimeSpan Startup => _log.Startup;

    /// <summary>The ready line; null until it has been printed.</summary>
    internal string? ReadyLine => _log.Ready.IsCompleted ? _log.Ready.Result : null;

    /// <summary>Starts another process with the same command line.</summary>
    internal ServerProcess StartAgain() => new(Command, _log.ReadyText, _log.Path);

    /// <summary>Waits for the ready line. On failure, kills the server.</summary>
    /// <exception cref="InvalidOperationException">
    /// The server exited or timed out; the message contains the last lines of its output.
    /// </exception>
    internal async Task WaitUntilReadyAsync()
    {
        try
        {
            await ReadyWithinAsync(ReadyMax);
        }
        catch (Exception e) when (e is InvalidOperationException or TimeoutException)
        {
            Kill();

            // The last lines of output explain the failure, and may not have been read yet.
            await WaitForExitAsync(DrainMax).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            var heading = $"{Command.Words[0]} did not become ready: {e.Message}";
            throw new InvalidOperationException(string.Join('\n', [heading, .. Output.Tail, .. Errors.Tail]), e);
        }
    }

    /// <summary>Waits for the ready line. On timeout, leaves the server running.</summary>
    /// <exception cref="TimeoutException">The server did not become ready in time.</exception>
    /// <exception cref="InvalidOperationException">The server exited.</exception>
    internal async Task ReadyWithinAsync(TimeSpan timeout)
    {
        await Task.WhenAny(_log.Ready, Exited).WaitAsync(timeout);
        if (!_log.Ready.IsCompleted)
            throw new InvalidOperationException($"The process exited with {ExitCode}.");
    }

    public override void Dispose()
    {
        base.Dispose();
        _log.Dispose();
    }

    private sealed class ServerLog(string readyText, string? path) : IDisposable
    {
        private readonly TaskCompletionSource<string> _ready = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private readonly Lock _gate = new();
        private StreamWriter? _file = path is null ? null : new(path, append: true) { AutoFlush = true };
        private readonly Stopwatch _clock = Stopwatch.StartNew();

        internal string ReadyText => readyText;

        internal string? Path { get; } = path;

        internal Task<string> Ready => _ready.Task;

        internal TimeSpan Startup { get; private set; }

        internal void Add(string line)
        {
            lock (_gate)
                _file?.WriteLine(line);
            if (Ready.IsCompleted || !line.Contains(readyText, StringComparison.Ordinal))
                return;
            Startup = _clock.Elapsed;
            _ready.TrySetResult(line);
        }

        public void Dispose()
        {
            lock (_gate)
            {
                _file?.Dispose();
                _file = null;
            }
        }
    }
}
