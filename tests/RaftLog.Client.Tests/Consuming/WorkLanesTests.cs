using Microsoft.Extensions.Time.Testing;
using RaftLog.Client.Consuming;

namespace RaftLog.Client.Tests.Consuming;

/// <summary>The time without progress that ProcessingTimeMax limits, with Ordering.PerPartition.</summary>
public class WorkLanesTests
{
    private static readonly TimeSpan Minute = TimeSpan.FromMinutes(1);

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(20, 1)]
    [InlineData(2, 0)]
    public async Task A_running_handler_counts_as_silence_only_with_a_backlog_and_until_it_ends(
        int records,
        int minutes
    )
    {
        var clock = new FakeTimeProvider();
        var pollTimer = new PollTimer(clock);
        using var begun = new SemaphoreSlim(0);
        using var release = new SemaphoreSlim(0);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(Ct);
        var lanes = new HandlerWorkers<string, int>(
            HandleAsync,
            new() { Ordering = Ordering.PerPartition },
            pollTimer,
            stop,
            stop.Token
        )
        {
            OnCapacity = static () => { },
        };
        var fetchState = new OwnedPartition(new GroupPartition(Guid.Empty, "t", 0), Guid.Empty, 0, 0).FetchState;
        for (var i = 0; i < records; i++)
            Assert.True(lanes.TryAdd(default, fetchState, order: 0, batchBytes: 0));
        await begun.WaitAsync(Ct);

        // The feeder serves other partitions.
        clock.Advance(Minute);
        pollTimer.RecordProgress();
        Assert.Equal(Minute * minutes, pollTimer.MeasureIdleTime());

        // The feeder waits for room, and the handler ends.
        clock.Advance(Minute);
        release.Release();
        await begun.WaitAsync(Ct);
        Assert.Equal(TimeSpan.Zero, pollTimer.MeasureIdleTime());
        await lanes.EndAsync();

        async ValueTask HandleAsync(ConsumedRecord<string, int> record, CancellationToken ct)
        {
            begun.Release();
            await release.WaitAsync(ct);
        }
    }
}
