using System.Diagnostics;

namespace RaftLog.TestKit.Processes;

/// <summary>
/// Contains the sleeps of the process suites. Broker processes send no notifications, so suites poll for a state with a
/// timeout instead of assuming it after a fixed delay.
/// </summary>
internal static class Polling
{
    private const int PausePerCheckTime = 3;

    /// <summary>Limits the load that polling puts on the brokers.</summary>
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan PauseMax = TimeSpan.FromSeconds(1);

    /// <summary>Polls until the condition holds. Returns false after <paramref name="atMost"/>.</summary>
    internal static bool Until(Func<bool> isSo, TimeSpan atMost)
    {
        var clock = Stopwatch.StartNew();
        for (var began = TimeSpan.Zero; !isSo(); began = clock.Elapsed)
        {
            if (clock.Elapsed > atMost)
                return false;

            // An expensive check, such as the metadata of 50,000 partitions, must leave the CPUs to the brokers.
            var pause = Math.Clamp(
                PausePerCheckTime * (clock.Elapsed - began).Ticks,
                PollInterval.Ticks,
                PauseMax.Ticks
            );
            Thread.Sleep(TimeSpan.FromTicks(pause));
        }

        return true;
    }

    /// <summary>Polls until an asynchronous condition holds. Returns false on timeout.</summary>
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

    /// <summary>Limits the send rate: blocks until the next record after <paramref name="sent"/> is due.</summary>
    internal static void Pace(Stopwatch clock, long sent, double perSecond)
    {
        while (sent > clock.Elapsed.TotalSeconds * perSecond)
            Thread.Sleep(1);
    }

    /// <summary>Backs off briefly when a client's queue is full.</summary>
    internal static void Moment() => Thread.Sleep(1);

    /// <summary>Sleeps for a fixed time, for tests in which the idle period itself matters.</summary>
    internal static void Rest(TimeSpan time) => Thread.Sleep(time);

    /// <summary>Delays asynchronously, for example to simulate a slow link.</summary>
    internal static Task HoldAsync(TimeSpan time, CancellationToken cancel) => Task.Delay(time, cancel);
}
