using Microsoft.Extensions.Logging;

namespace RaftLog.Net.Polling;

/// <summary>A server's pollers, with about one thread per CPU. Thread-safe.</summary>
internal sealed class SocketPollers(ILogger logger) : IDisposable
{
    private const int CountMax = 16;

    private readonly SocketPoller[] _pollers = [.. Enumerable.Range(0, Count).Select(_ => new SocketPoller(logger))];
    private uint _assigned;

    internal static int Count => Math.Min((Environment.ProcessorCount + 1) / SocketPoller.Threads, CountMax);

    /// <summary>Returns the poller for a new connection, in round-robin order.</summary>
    internal SocketPoller Next() => _pollers[Interlocked.Increment(ref _assigned) % _pollers.Length];

    public void Dispose()
    {
        foreach (var poller in _pollers)
            poller.Dispose();
    }
}
