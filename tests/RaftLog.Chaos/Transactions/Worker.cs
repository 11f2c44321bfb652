using System.Collections.Concurrent;
using System.Diagnostics;
using System.Globalization;

namespace RaftLog.Chaos.Transactions;

/// <summary>
/// One transactional id and static member of a group, through all the processes that bear its name: <c>PROGRAM
/// BOOTSTRAP GROUP NAME LIFE</c>. Such a program does the work of the <see cref="Pipeline"/>, aborts every fifth
/// transaction, and ends when its input does.
/// </summary>
/// <remarks>
/// It says what it is about to do before it does it, so that a kill -9 hides nothing:
/// <code>
/// B TRANSACTION RESULTS   it begins one with so many records
/// W TRANSACTION           records and positions are written
/// C TRANSACTION           it is about to commit
/// K TRANSACTION           the commit was acknowledged
/// A TRANSACTION           an abort was acknowledged
/// R ERROR TEXT            its clients gave up, and it makes new ones
/// </code>
/// </remarks>
internal sealed class Worker(IReadOnlyList<string> command, string group, string name, TextWriter log) : IDisposable
{
    private readonly ConcurrentDictionary<string, Attempt> _attempts = new();
    private readonly ConcurrentQueue<string> _restarts = new();
    private readonly ManualResetEventSlim _written = new();
    private Process? _process;
    private int _lives;

    internal string Group => group;

    internal string Name => name;

    internal IReadOnlyDictionary<string, Attempt> Attempts => _attempts;

    /// <summary>The errors at which its clients gave up.</summary>
    internal IEnumerable<string> Restarts => _restarts;

    internal bool HasEndedByItself { get; private set; }

    internal void Start()
    {
        var start = new ProcessStartInfo(command[0], [.. command.Skip(1), group, name, $"{++_lives}"]);
        start.RedirectStandardInput = start.RedirectStandardOutput = start.RedirectStandardError = true;
        _process = Process.Start(start)!; // not a shell's
        _process.OutputDataReceived += (_, line) => Hear(line.Data);
        _process.ErrorDataReceived += (_, line) => Note(line.Data);
        _process.BeginOutputReadLine();
        _process.BeginErrorReadLine();
    }

    /// <summary>Returns when its next transaction has written everything, and is still open.</summary>
    internal void AwaitOpenTransaction(TimeSpan atMost)
    {
        _written.Reset();
        if (!_written.Wait(atMost))
            throw new TimeoutException($"{name} has written nothing for {atMost.TotalSeconds} s.");
    }

    internal void Signal(int signal)
    {
        if (_process is { HasExited: false })
            Signals.Send(_process.Id, signal);
    }

    /// <summary>kill -9; all that it wrote has been heard when this returns.</summary>
    internal void Kill()
    {
        using var process = _process;
        _process = null;
        HasEndedByItself |= process is { HasExited: true };
        process?.Kill();
        process?.WaitForExit();
    }

    public void Dispose()
    {
        Kill();
        _written.Dispose();
    }

    private void Hear(string? line)
    {
        Note(line);
        switch (line?.Split(' '))
        {
            case ["B", var transaction, var results]:
                _attempts[transaction] = new Attempt(int.Parse(results, CultureInfo.InvariantCulture), Outcome.Open);
                break;
            case ["W", _]:
                _written.Set();
                break;
            case ["C", var transaction]:
                Learn(transaction, Outcome.InDoubt);
                break;
            case ["K", var transaction]:
                Learn(transaction, Outcome.Committed);
                break;
            case ["A", var transaction]:
                Learn(transaction, Outcome.Aborted);
                break;
            case ["R", var error, ..]:
                _restarts.Enqueue(error);
                break;
        }
    }

    private void Learn(string transaction, Outcome outcome) =>
        _attempts[transaction] = _attempts[transaction] with { Outcome = outcome };

    private void Note(string? line) => log.WriteLine($"{DateTime.UtcNow:HH:mm:ss.fff} {name}: {line ?? "ended"}");
}
