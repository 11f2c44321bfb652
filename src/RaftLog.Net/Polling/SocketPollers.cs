using Microsoft.Extensions.Logging;

namespace RaftLog.Net.Polling;

/// <summary>A server's pollers. Thread-safe.</summary>
internal sealed class SocketPollers(int threads, ILogger logger) : IDisposable
{
    private readonly SocketPoller[] _pollers =
    [
        .. Enumerable.Range(0, CountFor(threads)).Select(_ => new SocketPoller(logger)),
    ];
    private uint _assigned;

    internal static int CountFor(int threads) => (threads + SocketPoller.Threads - 1) / SocketPoller.Threads;

    /// <summary>Returns the poller for a new connection, in round-robin order.</summary>
    internal SocketPoller Next() => _pollers[Interlocked.Increment(ref _assigned) % _pollers.Length];

    public void Dispose()
    {
        foreach (var poller in _pollers)
            poller.Dispose();
    }
}
