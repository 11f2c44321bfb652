using System.Runtime.InteropServices;

namespace RaftLog.LoadGenerator.Measuring;

/// <summary>System calls that .NET does not expose.</summary>
internal static partial class Native
{
    private const int ClockMonotonic = 1;
    private const int AbsoluteTime = 1;
    private const int SetTimerSlack = 29;
    private const long NanosecondsPerSecond = 1_000_000_000;

    /// <summary>Writes back everything that is dirty, so that the next run does not pay for the one before.</summary>
    internal static void SyncAll() => sync();

    /// <summary>
    /// Sleeps until a Stopwatch timestamp. .NET timers have 4 ms resolution, and spinning would take half of a two-CPU
    /// machine from the system under test.
    /// </summary>
    internal static void SleepUntil(long timestamp)
    {
        // Stopwatch is CLOCK_MONOTONIC in nanoseconds on Linux.
        var until = new TimeSpec
        {
            Seconds = timestamp / NanosecondsPerSecond,
            Nanoseconds = timestamp % NanosecondsPerSecond,
        };
        while (clock_nanosleep(ClockMonotonic, AbsoluteTime, until, 0) != 0)
        {
            // Interrupted by a signal.
        }
    }

    /// <summary>Reduces this thread's timer slack from 50 microseconds to 1.</summary>
    internal static void SleepPrecisely() => _ = prctl(SetTimerSlack, 1000, 0, 0, 0);

    [LibraryImport("libc")]
    private static partial void sync();

    [LibraryImport("libc")]
    private static partial int clock_nanosleep(int clock, int flags, in TimeSpec until, nint remaining);

    [LibraryImport("libc")]
    private static partial int prctl(int option, nuint a, nuint b, nuint c, nuint d);

    private struct TimeSpec
    {
        internal long Seconds;
        internal long Nanoseconds;
    }
}
