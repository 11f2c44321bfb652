namespace RaftLog.TestKit;

/// <summary>Judges claims that something allocates nothing.</summary>
internal static class Allocations
{
    private const int Attempts = 5;

    /// <summary>
    /// Bytes that <paramref name="steady"/> allocates on this thread: the least of several attempts. The runtime now
    /// and then charges a thread with some KiB of its own, as when it compiles a loop again while that runs; what the
    /// code itself allocates is there every time.
    /// </summary>
    internal static long Of(Action steady)
    {
        var least = long.MaxValue;
        for (var attempt = 0; attempt < Attempts && least > 0; attempt++)
        {
            var before = GC.GetAllocatedBytesForCurrentThread();
            steady();
            least = Math.Min(least, GC.GetAllocatedBytesForCurrentThread() - before);
        }

        return least;
    }
}
