using System.Collections.Concurrent;
using System.Diagnostics;

namespace RaftLog.Chaos.Restarts;

/// <summary>
/// The consumers and transactional producers of one client library, in one process, across restarts of that process.
/// The command line is <c>PROGRAM BOOTSTRAP NAME...</c>, and the program closes its clients when stdin closes.
/// </summary>
/// <remarks>
/// A name is <c>LIBRARY-KIND-MS</c>, and serves as the group id and the transactional id. The kind is a group protocol
/// or <c>transactional</c>, and the client pauses for MS between its polls or transactions. A consumer prints
/// <c>NAME PARTITION</c> for each record, and a producer prints <c>NAME</c> for each commit.
/// </remarks>
internal sealed class StockClients(string library, IReadOnlyList<string> command, string bootstrap) : IDisposable
{
    internal const string Input = "input";
    internal const string Output = "output";
    internal const string Transactional = "transactional";
    internal const int Partitions = 3;

    /// <summary>A group waits this long for a killed member. The default of 45 s would count as a stall.</summary>
    internal const int SessionMs = 8000;

    private static readonly string[] Kinds = ["classic", "consumer", Transactional];
    private static readonly int[] IntervalsMs = [2, 30, 200, 1000];
    private static readonly TimeSpan CloseMax = TimeSpan.FromSeconds(30);

    private readonly string[] _names = [.. from kind in Kinds from ms in IntervalsMs select $"{library}-{kind}-{ms}"];
    private readonly ConcurrentDictionary<string, Progress> _progress = new();
    private readonly ConcurrentQueue<string> _errors = new();
    private ChildProcess? _process;

    internal string Library => library;

    /// <summary>The errors that ended a client.</summary>
    internal IReadOnlyCollection<string> Errors => _errors;

    /// <summary>The longest time without progress of a producer, or of a consumer in one partition.</summary>
    internal (string Client, TimeSpan Time) LongestPause =>
        _progress.Select(static each => (each.Key, Time: each.Value.LongestUntilNow)).MaxBy(static each => each.Time);

    internal void Start()
    {
        foreach (var name in _names)
        {
            IEnumerable<string> clients = name.Contains(Transactional, StringComparison.Ordinal)
                ? [name]
                : Enumerable.Range(0, Partitions).Select(partition => $"{name} {partition}");
            foreach (var client in clients)
                _progress.TryAdd(client, new Progress(Stopwatch.GetTimestamp(), TimeSpan.Zero));
        }

        _process = new ProcessCommand([.. command, bootstrap, .. _names]).Start(Record);
    }

    /// <summary>Returns the clients that have made no progress since a <see cref="Stopwatch"/> timestamp.</summary>
    internal IEnumerable<string> IdleSince(long timestamp) =>
        _progress.Where(each => each.Value.At < timestamp).Select(static each => each.Key).Order();

    /// <param name="isOrderly">True to let the consumers leave their groups; false for SIGKILL.</param>
    internal async Task RestartAsync(bool isOrderly)
    {
        using (var process = _process ?? throw new InvalidOperationException("The clients are not started."))
        {
            if (isOrderly)
                process.Input.Close();
            else
                process.Kill();
            await process.WaitForExitAsync(CloseMax);
        }

        Start();
    }

    public void Dispose() => _process?.Dispose();

    private void Record(string line)
    {
        if (_progress.TryGetValue(line, out var progress))
            _progress[line] = new Progress(Stopwatch.GetTimestamp(), progress.LongestUntilNow);
        else
            _errors.Enqueue(line);
    }

    private sealed record Progress(long At, TimeSpan LongestPause)
    {
        internal TimeSpan LongestUntilNow => new(Math.Max(LongestPause.Ticks, Stopwatch.GetElapsedTime(At).Ticks));
    }
}
