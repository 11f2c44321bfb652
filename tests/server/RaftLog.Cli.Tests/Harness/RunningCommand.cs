namespace RaftLog.Cli.Tests;

/// <summary>A command that was started, and that a test can watch and interrupt.</summary>
internal sealed class RunningCommand
{
    /// <summary>A command that takes longer is considered hung.</summary>
    internal static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(90);

    private readonly TaskCompletionSource _interrupt = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Transcript _out;
    private readonly Transcript _error;

    internal RunningCommand(string[] words, CliEnvironment cliEnvironment, Transcript output, Transcript error)
    {
        (_out, _error) = (output, error);
        Ended = RunAsync(words, cliEnvironment);
    }

    internal Task<Outcome> Ended { get; }

    /// <summary>Waits until stdout or stderr has a text, and returns both.</summary>
    internal async Task<string> WaitForTextAsync(string text)
    {
        while (true)
        {
            var (hasEnded, news) = (Ended.IsCompleted, Task.WhenAny(_out.Grown, _error.Grown, Ended));
            var said = _out.Text + _error.Text;
            if (said.Contains(text, StringComparison.Ordinal))
                return said;
            if (hasEnded)
                Assert.Fail($"It ended without saying '{text}': {await Ended}");
            await news;
        }
    }

    /// <summary>Ctrl-C.</summary>
    internal Task<Outcome> InterruptAsync()
    {
        _interrupt.TrySetResult();
        return Ended;
    }

    private async Task<Outcome> RunAsync(string[] words, CliEnvironment cliEnvironment)
    {
        using var interrupt = new CancellationTokenSource(WaitTimeout);
        var running = Task.Run(() => CliProgram.RunAsync(words, cliEnvironment, interrupt.Token));
        if (await Task.WhenAny(running, _interrupt.Task) != running)
            await interrupt.CancelAsync();
        return new Outcome(string.Join(' ', words), (ExitCode)await running, _out.ToArray(), _error.Text);
    }
}
