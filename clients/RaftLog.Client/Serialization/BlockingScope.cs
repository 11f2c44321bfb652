namespace RaftLog.Client.Serialization;

/// <summary>
/// Removes the thread's synchronization context while the thread blocks on a task. A continuation that was posted there
/// would deadlock.
/// </summary>
internal readonly struct BlockingScope(SynchronizationContext? previous) : IDisposable
{
    internal static BlockingScope Enter()
    {
        var scope = new BlockingScope(SynchronizationContext.Current);
        SynchronizationContext.SetSynchronizationContext(null);
        return scope;
    }

    public void Dispose() => SynchronizationContext.SetSynchronizationContext(previous);
}
