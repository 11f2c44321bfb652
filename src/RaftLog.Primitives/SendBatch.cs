namespace RaftLog.Primitives;

/// <summary>
/// A scope in which one thread handles events of many partitions, such as the messages of one socket read. Socket
/// writes and thread wake-ups are postponed to the end of the scope, so each destination costs one system call.
/// </summary>
/// <remarks>Scopes may nest; the outermost one sends. A thread must not block while it has postponed output.</remarks>
public readonly ref struct SendBatch
{
    [ThreadStatic]
    private static Pending? OfThread;

    // Null in a nested scope.
    private readonly Pending? _pending;

    private SendBatch(Pending pending) => (_pending, pending.IsOpen) = (pending, true);

    /// <summary>Opens a scope on the current thread.</summary>
    public static SendBatch Begin() => (OfThread ??= new()).IsOpen ? default : new(OfThread);

    /// <summary>Postpones a send. Returns false outside a scope, where the caller must send by itself.</summary>
    public static bool TryDefer(IBatchedSend send)
    {
        if (OfThread is not { IsOpen: true } pending)
            return false;
        pending.Sends.Enqueue(send);
        return true;
    }

    /// <summary>
    /// Like <see cref="TryDefer"/>, for a caller that does not track whether it is already postponed.
    /// </summary>
    public static bool TryDeferOnce(IBatchedSend send) => OfThread?.Sends.Contains(send) == true || TryDefer(send);

    /// <summary>Runs the postponed sends in order, including those that they add.</summary>
    public void Dispose()
    {
        if (_pending is null)
            return;
        try
        {
            while (_pending.Sends.TryDequeue(out var send))
                send.Send();
        }
        finally
        {
            _pending.IsOpen = false;
        }
    }

    private sealed class Pending
    {
        internal Queue<IBatchedSend> Sends { get; } = new();

        internal bool IsOpen { get; set; }
    }
}
