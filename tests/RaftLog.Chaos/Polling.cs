using System.Diagnostics;

namespace RaftLog.Chaos;

/// <summary>
/// The one place of the process suites that lets time pass. Brokers here are programs of their own, which announce
/// nothing: what they have reached is looked at, again and again up to a bound, and never taken for granted after a
/// while.
/// </summary>
internal static class Polling
{
    /// <summary>Between two looks; asking costs the brokers time.</summary>
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(50);

    /// <summary>Looks until it is so. False when it is not within <paramref name="atMost"/>.</summary>
    internal static bool Until(Func<bool> isSo, TimeSpan atMost)
    {
        var clock = Stopwatch.StartNew();
        while (!isSo())
        {
            if (clock.Elapsed > atMost)
                return false;
            Thread.Sleep(PollInterval);
        }

        return true;
    }

    /// <summary>The same for what is asked without blocking.</summary>
    internal static async Task<bool> UntilAsync(Func<Task<bool>> isSo, TimeSpan atMost)
    {
        var clock = Stopwatch.StartNew();
        while (!await isSo())
        {
            if (clock.Elapsed > atMost)
                return false;
            await Task.Delay(PollInterval);
        }

        return true;
    }

    /// <summary>
    /// The pace of a load: returns once the clock says that one more is due after <paramref name="sent"/>.
    /// </summary>
    internal static void Pace(Stopwatch clock, long sent, double perSecond)
    {
        while (sent > clock.Elapsed.TotalSeconds * perSecond)
            Thread.Sleep(1);
    }

    /// <summary>A client's queue is full: it is given a moment.</summary>
    internal static void Moment() => Thread.Sleep(1);

    /// <summary>What is measured is what happens while nobody does anything.</summary>
    internal static void Rest(TimeSpan time) => Thread.Sleep(time);

    /// <summary>A slow link holds bytes for this long.</summary>
    internal static Task HoldAsync(TimeSpan time, CancellationToken cancel) => Task.Delay(time, cancel);
}
