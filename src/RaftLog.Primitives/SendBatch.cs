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
        pending.Sends.Add(new(send));
        return true;
    }

    /// <summary>
    /// Like <see cref="TryDefer"/>, for a caller that does not track whether it is already postponed.
    /// </summary>
    public static bool TryDeferOnce(IBatchedSend send) => OfThread?.Contains(send) == true || TryDefer(send);

    /// <summary>Runs the postponed sends in order, including those that they add.</summary>
    public void Dispose()
    {
        if (_pending is null)
            return;
        try
        {
            while (_pending.SentCount < _pending.Sends.Count)
                _pending.Sends[_pending.SentCount++].Target.Send();
            _pending.Sends.Clear();
            _pending.SentCount = 0;
        }
        finally
        {
            _pending.IsOpen = false;
        }
    }

    /// <summary>Storing a struct in a list needs no covariance check.</summary>
    private readonly record struct Entry(IBatchedSend Target);

    private sealed class Pending
    {
        internal List<Entry> Sends { get; } = [];

        internal int SentCount { get; set; }

        internal bool IsOpen { get; set; }

        internal bool Contains(IBatchedSend send)
        {
            for (var i = SentCount; i < Sends.Count; i++)
            {
                if (Sends[i].Target == send)
                    return true;
            }

            return false;
        }
    }
}
