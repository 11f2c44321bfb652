using System.Runtime.CompilerServices;
using Microsoft.Extensions.Time.Testing;

namespace RaftLog.Client.Tests;

/// <summary>
/// Time for a client that talks to a real broker: it passes only while a test waits, however slow the machine is.
/// </summary>
internal static class ClockSteps
{
    /// <summary>
    /// Ends the client's pauses one after the other. In all the time that a test waits, these steps add up to six
    /// seconds.
    /// </summary>
    internal static readonly TimeSpan Small = TimeSpan.FromMilliseconds(1);

    /// <summary>
    /// Moves the clock step by step until something holds: when the client sets a timer is not known here.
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
