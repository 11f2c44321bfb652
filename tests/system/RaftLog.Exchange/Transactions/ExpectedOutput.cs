namespace RaftLog.Exchange.Transactions;

/// <summary>Checks the output of a program line by line. Disposal kills the program with SIGKILL.</summary>
internal sealed class ExpectedOutput : IDisposable
{
    private readonly string _name;
    private readonly ChildProcess _process;

    internal ExpectedOutput(string name, params string[] command)
    {
        _name = name;
        _process = new ProcessCommand(command) { InheritsErrors = true }.Start();
        NextLine = _process.Output.ReadLineAsync();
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
        NextLine = _process.Output.ReadLineAsync();
    }

    public void Dispose() => _process.Dispose();
}
