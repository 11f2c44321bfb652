using RaftLog.Client.Hosting.Health;

namespace RaftLog.Client.Hosting.Handlers;

/// <summary>A group member that feeds a handler. Disposing it stores the finished work and leaves the group.</summary>
internal interface IHandlerLoop : IAsyncDisposable
{
    /// <summary>
    /// Consumes until it is stopped or fails, and waits for running handlers. It may be called again.
    /// </summary>
    Task ConsumeAsync(CancellationToken stopping);

    /// <summary>Returns a check of whether a failure that has just occurred is over.</summary>
    Func<bool> WatchRecovery();

    /// <summary>Returns the partitions whose position should be moving.</summary>
    ValueTask<IEnumerable<Backlog>> FindBacklogsAsync(CancellationToken ct);

    /// <summary>Leaves the group without waiting for running handlers.</summary>
    Task LeaveAsync();
}
