using RaftLog.Primitives;
using RaftLog.Storage.Objects;

namespace RaftLog.Replication.Tiering;

/// <summary>Cancels the requests to the object store that make no progress. Thread-safe.</summary>
/// <remarks>
/// Requests share one link, so their duration says nothing about the store's health. A request's deadline restarts
/// when the request transfers bytes, and when an older request does, behind which it may be queued. Younger requests do
/// not restart the deadline, so a hung request also times out on a busy broker.
/// </remarks>
internal sealed class RequestDeadlines(TimeProvider time)
{
    private readonly Lock _lock = new();
    private readonly LinkedList<(TimeoutSource Source, TimeSpan Limit)> _oldestFirst = [];

    /// <summary>Runs a request, and cancels it after <paramref name="limit"/> without progress.</summary>
    internal async Task RunAsync(Func<CancellationToken, Task> request, TimeSpan limit, CancellationToken stopping)
    {
        stopping.ThrowIfCancellationRequested();
        using var deadline = new TimeoutSource(limit, time);
        using var stop = stopping.Register(deadline.Cancel);
        LinkedListNode<(TimeoutSource, TimeSpan)> node;
        lock (_lock)
            node = _oldestFirst.AddLast((deadline, limit));
        try
        {
            TransferProgress.Current = () => RestartFrom(node);
            await request(deadline.Token);
            RestartFrom(node);
        }
        finally
        {
            lock (_lock)
                _oldestFirst.Remove(node);
        }
    }

    private void RestartFrom(LinkedListNode<(TimeoutSource Source, TimeSpan Limit)> first)
    {
        lock (_lock)
        {
            for (var node = first; node?.List is not null; node = node.Next)
                node.Value.Source.Restart(node.Value.Limit);
        }
    }
}
