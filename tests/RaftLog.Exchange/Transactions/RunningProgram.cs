using System.Diagnostics;

namespace RaftLog.Exchange.Transactions;

/// <summary>A child process that inherits stderr and is killed with SIGKILL on disposal.</summary>
internal sealed class RunningProgram : IDisposable
{
    private readonly string _name;
    private readonly Process _process;

    internal RunningProgram(string name, params string[] command)
    {
        _name = name;
        // Process.Start returns null only with UseShellExecute.
        _process = Process.Start(
            new ProcessStartInfo(command[0], command[1..])
            {
                RedirectStandardInput = true,
                RedirectStandardOutput = true,
            }
        )!;
        NextLine = _process.StandardOutput.ReadLineAsync();
    }

    /// <summary>The next output line; null once the process has exited.</summary>
    internal Task<string?> NextLine { get; private set; }

    /// <exception cref="InvalidOperationException">The next output line is different or missing.</exception>
    internal async Task ExpectAsync(string expected)
    {
        await ((Task)NextLine).WaitAsync(Tool.TimeMax).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        var line = NextLine.IsCompleted ? await NextLine : null;
        if (line != expected)
            throw new InvalidOperationException($"{_name} printed {line ?? "nothing"} instead of {expected}");
        NextLine = _process.StandardOutput.ReadLineAsync();
    }

    public void Dispose()
    {
        _process.Kill();
        _process.WaitForExit();
        _process.Dispose();
    }
}
