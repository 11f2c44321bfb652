using System.Runtime.CompilerServices;
using Microsoft.Extensions.Time.Testing;

namespace RaftLog.Client.Tests;

/// <summary>
/// Drives the fake clock of a client that uses a real broker. Time advances only while a test waits, regardless of
/// machine speed.
/// </summary>
internal static class ClockSteps
{
    /// <summary>
    /// A step that expires the client's backoffs one at a time. Over the longest wait, the steps total six seconds.
    /// </summary>
    internal static readonly TimeSpan Small = TimeSpan.FromMilliseconds(1);

    /// <summary>
    /// Advances the clock in steps until the condition holds, because the test cannot see when the client sets a timer.
    /// </summary>
    internal static Task AdvanceUntilAsync(
        this FakeTimeProvider clock,
        TimeSpan step,
        Func<bool> holds,
        [CallerArgumentExpression(nameof(holds))] string? claim = null
    ) =>
        Waiting.UntilAsync(
            () =>
            {
                if (holds())
                    return true;
                clock.Advance(step);
                return false;
            },
            claim
        );

    /// <summary>
    /// Disposes a consumer while the clock moves. Leaving its group may wait for a backoff, which never ends on a
    /// stopped clock.
    /// </summary>
    internal static IAsyncDisposable AdvanceWhileDisposing(this FakeTimeProvider clock, IAsyncDisposable consumer) =>
        new AdvancingDisposal(clock, consumer);

    private sealed class AdvancingDisposal(FakeTimeProvider clock, IAsyncDisposable consumer) : IAsyncDisposable
    {
        public async ValueTask DisposeAsync()
        {
            var disposing = consumer.DisposeAsync().AsTask();
            await clock.AdvanceUntilAsync(Small * 50, () => disposing.IsCompleted);
            await disposing;
        }
    }
}
