namespace RaftLog.TestKit;

/// <summary>Measures allocations for tests of allocation-free code.</summary>
internal static class Allocations
{
    private const int Attempts = 5;

    /// <summary>
    /// Returns the bytes that <paramref name="steady"/> allocates on this thread, as the minimum of several attempts.
    /// The runtime occasionally allocates a few KiB on the thread, for example during on-stack replacement, but the
    /// code's allocations occur in every attempt.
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
