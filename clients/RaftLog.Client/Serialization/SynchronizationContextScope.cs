namespace RaftLog.Client.Serialization;

/// <summary>
/// Removes the thread's synchronization context while the thread blocks on a task. A continuation that was posted there
/// would deadlock.
/// </summary>
internal readonly struct SynchronizationContextScope(SynchronizationContext? previous) : IDisposable
{
    internal static SynchronizationContextScope Enter()
    {
        var scope = new SynchronizationContextScope(SynchronizationContext.Current);
        SynchronizationContext.SetSynchronizationContext(null);
        return scope;
    }

    public void Dispose() => SynchronizationContext.SetSynchronizationContext(previous);
}
