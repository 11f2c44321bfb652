using System.Collections.Concurrent;
using System.Globalization;

namespace RaftLog.Chaos.Queues;

/// <summary>A fixed number of worker processes on one queue, and the records that they have processed.</summary>
internal sealed class QueueWorkers : IDisposable
{
    private static readonly TimeSpan CloseMax = TimeSpan.FromMinutes(1);

    private readonly IReadOnlyList<(string Client, string[] Command)> _slots;
    private readonly string[] _arguments;
    private readonly List<(string Client, ConcurrentQueue<string> Lines)> _started = [];
    private readonly ChildProcess[] _current;

    internal QueueWorkers(IReadOnlyList<(string Client, string[] Command)> slots, string servers, string queue)
    {
        (_slots, _arguments) = (slots, [servers, queue]);
        _current = [.. Enumerable.Range(0, slots.Count).Select(Start)];
    }

    /// <summary>The number of workers that have exited by themselves.</summary>
    internal int Crashes { get; private set; }

    internal int ProcessedCount => _started.Sum(static worker => worker.Lines.Count);

    internal ILookup<string, int> Processed =>
        _started
            .SelectMany(static worker => worker.Lines, static (worker, line) => (worker.Client, line))
            .ToLookup(static each => each.Client, static each => int.Parse(each.line, CultureInfo.InvariantCulture));

    /// <summary>Replaces a worker, after it has closed its consumer or with SIGKILL.</summary>
    /// <returns>False if an orderly stop timed out.</returns>
    internal bool Restart(int slot, bool isOrderly)
    {
        if (isOrderly)
            _current[slot].Input.Close();
        var hasStopped = !isOrderly || _current[slot].WaitForExit(CloseMax);
        _current[slot].Dispose();
        _current[slot] = Start(slot);
        return hasStopped;
    }

    internal void RestartCrashed()
    {
        foreach (var slot in Enumerable.Range(0, _current.Length).Where(slot => _current[slot].HasExited))
        {
            Crashes++;
            Restart(slot, isOrderly: false);
        }
    }

    public void Dispose() => Array.ForEach(_current, static worker => worker.Dispose());

    private ChildProcess Start(int slot)
    {
        var (client, command) = _slots[slot];
        var lines = new ConcurrentQueue<string>();
        _started.Add((client, lines));
        return new ProcessCommand([.. command, .. _arguments]).Start(lines.Enqueue);
    }
}
