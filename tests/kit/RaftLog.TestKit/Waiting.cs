using System.Diagnostics;
using System.Runtime.CompilerServices;

namespace RaftLog.TestKit;

/// <summary>Polls for conditions that have no completion signal.</summary>
internal static class Waiting
{
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(60);

    internal static Task UntilAsync(Func<bool> holds, [CallerArgumentExpression(nameof(holds))] string? claim = null) =>
        UntilAsync(() => Task.FromResult(holds()), claim);

    internal static Task UntilAsync(
        Func<Task<bool>> holds,
        [CallerArgumentExpression(nameof(holds))] string? claim = null
    ) => UntilAsync(holds, WaitTimeout, claim);

    internal static async Task UntilAsync(
        Func<Task<bool>> holds,
        TimeSpan timeout,
        [CallerArgumentExpression(nameof(holds))] string? claim = null
    )
    {
        var clock = Stopwatch.StartNew();
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(10));
        while (!await holds())
        {
            Assert.True(clock.Elapsed < timeout, $"not within {timeout}: {claim}");
            await timer.WaitForNextTickAsync(TestContext.Current.CancellationToken);
        }
    }
}
