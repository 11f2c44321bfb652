using System.Diagnostics;

namespace RaftLog.LoadGenerator.Systems;

/// <summary>A server process. Prints its errors, and keeps its last output lines in case it exits early.</summary>
internal sealed class ServerProcess : IAsyncDisposable
{
    private const int KeptLinesMax = 20;

    private readonly Process _process;
    private readonly Queue<string> _lastLines = new();
    private readonly TaskCompletionSource<string> _ready = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly string? _readyPrefix;

    private ServerProcess(ProcessStartInfo start, string? readyPrefix)
    {
        _readyPrefix = readyPrefix;
        start.RedirectStandardOutput = true;
        start.RedirectStandardError = true;
        _process = Process.Start(start)!;
        _process.OutputDataReceived += (_, line) => Take(line.Data);
        _process.ErrorDataReceived += (_, line) => Take(line.Data);
        _process.BeginOutputReadLine();
        _process.BeginErrorReadLine();
    }

    internal int Id => _process.Id;

    internal bool HasExited => _process.HasExited;

    /// <summary>
    /// Starts the process. <see cref="WaitUntilReadyAsync"/> waits for a line with the prefix, if one is given.
    /// </summary>
    internal static ServerProcess Start(string fileName, IEnumerable<string> arguments, string? readyPrefix = null) =>
        new(new ProcessStartInfo(fileName, arguments), readyPrefix);

    /// <summary>Starts a new process with the same command line.</summary>
    internal ServerProcess StartAgain() =>
        Start(_process.StartInfo.FileName, _process.StartInfo.ArgumentList, _readyPrefix);

    /// <summary>Waits for the ready line and returns it.</summary>
    internal async Task<string> WaitUntilReadyAsync(TimeSpan timeout)
    {
        var ended = _process.WaitForExitAsync();
        if (await Task.WhenAny(_ready.Task, ended, Task.Delay(timeout)) == _ready.Task)
            return await _ready.Task;
        throw new InvalidOperationException($"{_process.StartInfo.FileName} did not become ready.\n{LastLines()}");
    }

    internal string LastLines()
    {
        lock (_lastLines)
            return string.Join('\n', _lastLines);
    }

    internal async Task KillAsync()
    {
        if (!_process.HasExited)
            _process.Kill();
        await _process.WaitForExitAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await KillAsync();
        _process.Dispose();
    }

    private void Take(string? line)
    {
        if (line is null)
            return;
        lock (_lastLines)
        {
            _lastLines.Enqueue(line);
            if (_lastLines.Count > KeptLinesMax)
                _lastLines.Dequeue();
        }

        if (_readyPrefix is not null && line.StartsWith(_readyPrefix, StringComparison.Ordinal))
            _ready.TrySetResult(line);
    }
}
