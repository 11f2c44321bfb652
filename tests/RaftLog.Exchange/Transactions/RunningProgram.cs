using System.Diagnostics;

namespace RaftLog.Exchange.Transactions;

/// <summary>
/// A program that runs until it is disposed of, by kill -9. What it complains of goes where our own errors go.
/// </summary>
internal sealed class RunningProgram : IDisposable
{
    private readonly string _name;
    private readonly Process _process;

    internal RunningProgram(string name, params string[] command)
    {
        _name = name;
        // not a shell's
        _process = Process.Start(
            new ProcessStartInfo(command[0], command[1..])
            {
                RedirectStandardInput = true,
                RedirectStandardOutput = true,
            }
        )!;
        NextLine = _process.StandardOutput.ReadLineAsync();
    }

    /// <summary>Null when it has ended.</summary>
    internal Task<string?> NextLine { get; private set; }

    /// <exception cref="InvalidOperationException">It prints something else next, or nothing.</exception>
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
