namespace RaftLog.Primitives;

/// <summary>
/// Marks code that must never wait for the disk: pumps, ticks, socket threads and request handlers. A hung disk would
/// otherwise stop heartbeats and all partitions. Disk calls and <c>IoLock</c> check the mark.
/// </summary>
public readonly ref struct NonBlockingScope
{
    [ThreadStatic]
    private static bool _isActive;

    private readonly bool _wasActive;

    private NonBlockingScope(bool wasActive) => _wasActive = wasActive;

    /// <summary>
    /// Raised on a marked thread that is about to block. Only tests subscribe: with a healthy disk the call succeeds,
    /// so a broker has no reason to fail it.
    /// </summary>
    public static event Action? Violated;

    /// <summary>Marks the calling thread until the scope is disposed. Scopes may be nested.</summary>
    public static NonBlockingScope Enter()
    {
        var scope = new NonBlockingScope(_isActive);
        _isActive = true;
        return scope;
    }

    /// <summary>Called before anything that may wait for the disk.</summary>
    public static void CheckMayBlock()
    {
        if (_isActive)
            Violated?.Invoke();
    }

    /// <summary>Ends the scope.</summary>
    public void Dispose() => _isActive = _wasActive;
}
