namespace RaftLog.Primitives;

/// <summary>
/// Lets one of several interchangeable threads run blocking work that its last events have caused. That saves waking
/// another thread, and the data is still in the CPU's cache. The threads share one instance, and at most one of them
/// has such work at a time.
/// </summary>
public sealed class SpareThread
{
    [ThreadStatic]
    private static SpareThread? OfferedTo;

    [ThreadStatic]
    private static Action? Claimed;

    // 0 or 1. Interlocked takes no bool on .NET 8.
    private int _isClaimed;

    /// <summary>
    /// Makes the current thread run <paramref name="work"/> at the end of its offer. Returns false if the thread is
    /// not on offer or cannot be spared.
    /// </summary>
    /// <param name="work">May block, and must not throw.</param>
    public static bool TryClaim(Action work)
    {
        if (OfferedTo is not { } group || Interlocked.Exchange(ref group._isClaimed, 1) == 1)
            return false;
        Claimed = work;
        return true;
    }

    /// <summary>Allows <see cref="TryClaim"/> on the current thread.</summary>
    public void BeginOffer() => OfferedTo = this;

    /// <summary>Runs the claimed work, if any. Call outside a <see cref="SendBatch"/>.</summary>
    public void EndOffer()
    {
        var work = Claimed;
        (OfferedTo, Claimed) = (null, null);
        if (work is null)
            return;
        work();
        Volatile.Write(ref _isClaimed, 0);
    }
}
