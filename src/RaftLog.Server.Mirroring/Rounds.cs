using Microsoft.Extensions.Logging;

namespace RaftLog.Server.Mirroring;

/// <summary>Runs background work in rounds, so that a bug in one round does not silently end a mirror.</summary>
internal static class Rounds
{
    private static readonly TimeSpan PauseAfterCrash = TimeSpan.FromSeconds(5);

    /// <param name="round">Does one round, and returns the pause before the next.</param>
    /// <param name="time">The clock for the pauses.</param>
    /// <param name="logger">Logs unexpected exceptions.</param>
    /// <param name="stopping">Ends the rounds.</param>
    internal static async Task RunAsync(
        Func<CancellationToken, Task<TimeSpan>> round,
        TimeProvider time,
        ILogger logger,
        CancellationToken stopping
    )
    {
        await Task.Yield();
        while (!stopping.IsCancellationRequested)
        {
            var pause = PauseAfterCrash;
            try
            {
                pause = await round(stopping);
            }
#pragma warning disable CA1031 // The next round starts from the replicated state.
            catch (Exception e)
#pragma warning restore CA1031
            {
                if (!stopping.IsCancellationRequested)
                    MirrorLog.Crashed(logger, e);
            }

            await Task.Delay(pause, time, stopping)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ForceYielding);
        }
    }
}
