using System.Diagnostics;
using System.Runtime.InteropServices;

namespace RaftLog.TestKit.Processes;

/// <summary>A running program with captured output. Disposal kills its process tree.</summary>
internal class ChildProcess : IDisposable
{
    /// <summary>An orphaned descendant can keep the output pipes open.</summary>
    private static readonly TimeSpan DrainMax = TimeSpan.FromSeconds(30);

    private readonly Process _process;
    private readonly TaskCompletionSource _exited = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile bool _isDisposed;

    internal ChildProcess(ProcessCommand command, Action<string>? onOutput, Action<string>? onError)
    {
        (Command, Output, Errors) = (command, new(onOutput), new(onError));
        _process = new Process { StartInfo = command.ToStartInfo(!command.InheritsErrors), EnableRaisingEvents = true };
        _process.OutputDataReceived += (_, line) => Output.Add(line.Data);
        _process.ErrorDataReceived += (_, line) => Errors.Add(line.Data);
        _process.Exited += (_, _) => _exited.TrySetResult();
        _process.Start();
        Id = _process.Id;
        _process.BeginOutputReadLine();
        if (!command.InheritsErrors)
            _process.BeginErrorReadLine();
    }

    internal ProcessCommand Command { get; }

    /// <summary>The process id, which remains readable after disposal.</summary>
    internal int Id { get; }

    internal StreamWriter Input => _process.StandardInput;

    internal OutputLines Output { get; }

    internal OutputLines Errors { get; }

    internal bool HasExited => _isDisposed || _process.HasExited;

    internal int ExitCode => _process.ExitCode;

    /// <summary>The exit code and the last error output, for messages.</summary>
    internal string Outcome => string.Join("; ", [$"exit code {ExitCode}", .. Errors.Tail.TakeLast(3)]);

    /// <summary>Completes when the process has exited, possibly before all of its output has been read.</summary>
    private protected Task Exited => _exited.Task;

    /// <summary>Sends SIGKILL to this process only: no handler runs, and the process flushes nothing.</summary>
    internal void Kill() => _process.Kill();

    /// <summary>Sends SIGTERM. Like the other signals, returns false if the process has exited.</summary>
    internal bool Terminate() => Signal(PosixSignal.SIGTERM);

    /// <summary>Sends SIGHUP, as a terminal does when it closes.</summary>
    internal bool HangUp() => Signal(PosixSignal.SIGHUP);

    /// <summary>Sends SIGSTOP: the process is suspended and its connections stay open.</summary>
    internal bool Pause() => Signal((PosixSignal)(OperatingSystem.IsMacOS() ? 17 : 19));

    /// <summary>Sends SIGCONT.</summary>
    internal bool Resume() => Signal((PosixSignal)(OperatingSystem.IsMacOS() ? 19 : 18));

    /// <summary>Waits until the process has exited and all of its output has been captured.</summary>
    internal Task WaitForExitAsync(CancellationToken cancel = default) => _process.WaitForExitAsync(cancel);

    /// <inheritdoc cref="WaitForExitAsync(CancellationToken)"/>
    /// <exception cref="TimeoutException">The process is still running.</exception>
    internal Task WaitForExitAsync(TimeSpan timeout) => _process.WaitForExitAsync().WaitAsync(timeout);

    /// <inheritdoc cref="WaitForExitAsync(CancellationToken)"/>
    /// <returns>False on timeout.</returns>
    internal bool WaitForExit(TimeSpan timeout) => _process.WaitForExitAsync().Wait(timeout);

    public virtual void Dispose()
    {
        if (_isDisposed)
            return;
        if (!HasExited)
            _process.Kill(entireProcessTree: true);
        WaitForExit(DrainMax);
        _isDisposed = true;
        _process.Dispose();
    }

    private bool Signal(PosixSignal signal) => !HasExited && _process.Signal(signal);
}
