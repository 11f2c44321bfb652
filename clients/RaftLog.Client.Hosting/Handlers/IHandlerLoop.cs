namespace RaftLog.Client.Hosting.Handlers;

/// <summary>A group member that feeds a handler. Disposing it stores the finished work and leaves the group.</summary>
internal interface IHandlerLoop : IAsyncDisposable
{
    /// <summary>
    /// Consumes until it is stopped or fails, and waits for running handlers. It may be called again.
    /// </summary>
    Task ConsumeAsync(CancellationToken stopping);

    /// <summary>Leaves the group without waiting for running handlers.</summary>
    Task LeaveAsync();
}
