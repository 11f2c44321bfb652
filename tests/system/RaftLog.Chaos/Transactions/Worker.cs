using System.Collections.Concurrent;
using System.Globalization;

namespace RaftLog.Chaos.Transactions;

/// <summary>
/// One transactional id and static group member, across process restarts. The command line is
/// <c>PROGRAM BOOTSTRAP GROUP NAME LIFE</c>. The program runs the <see cref="Pipeline"/>, aborts every fifth
/// transaction, and exits when stdin closes.
/// </summary>
/// <remarks>
/// The worker prints each step before performing it, so that SIGKILL cannot hide a step:
/// <code>
/// B TRANSACTION RESULTS   it begins a transaction with RESULTS records
/// W TRANSACTION           records and offsets are written
/// C TRANSACTION           it is about to commit
/// K TRANSACTION           the commit was acknowledged
/// A TRANSACTION           an abort was acknowledged
/// R ERROR TEXT            its clients failed and are recreated
/// </code>
/// </remarks>
internal sealed class Worker(IReadOnlyList<string> command, string group, string name, TextWriter log) : IDisposable
{
    private readonly ConcurrentDictionary<string, Attempt> _attempts = new();
    private readonly ConcurrentQueue<string> _restarts = new();
    private readonly ManualResetEventSlim _written = new();
    private ChildProcess? _process;
    private int _lives;

    internal string Group => group;

    internal string Name => name;

    internal IReadOnlyDictionary<string, Attempt> Attempts => _attempts;

    /// <summary>The errors that made the worker recreate its clients.</summary>
    internal IEnumerable<string> Restarts => _restarts;

    internal bool HasEndedByItself { get; private set; }

    internal void Start() => _process = new ProcessCommand([.. command, group, name, $"{++_lives}"]).Start(Hear, Note);

    /// <summary>Waits until the worker's next transaction has finished writing and is still open.</summary>
    internal void AwaitOpenTransaction(TimeSpan atMost)
    {
        _written.Reset();
        if (!_written.Wait(atMost))
            throw new TimeoutException($"{name} has written nothing for {atMost.TotalSeconds} s.");
    }

    internal void Pause() => _process?.Pause();

    internal void Resume() => _process?.Resume();

    /// <summary>Sends SIGKILL and waits until all of the process's output has been read.</summary>
    internal void Kill()
    {
        using var process = _process;
        _process = null;
        if (process is null)
            return;
        HasEndedByItself |= process.HasExited;
        process.Kill();
        process.WaitForExit(Timeout.InfiniteTimeSpan);
        Note("ended");
    }

    public void Dispose()
    {
        Kill();
        _written.Dispose();
    }

    private void Hear(string line)
    {
        Note(line);
        switch (line.Split(' '))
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

    private void Note(string line) => log.WriteLine($"{DateTime.UtcNow:HH:mm:ss.fff} {name}: {line}");
}
