using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Time.Testing;
using RaftLog.Server.AdminApi.FanOut;
using RaftLog.TestKit.Brokers;

namespace RaftLog.Server.Tests.AdminApi;

public sealed class ClockComparisonTests
{
    [Fact]
    public async Task A_comparison_that_throws_is_logged_and_repeated()
    {
        var time = new FakeTimeProvider();
        using var logs = new RecordingLogs();

        // Without its dependencies, every comparison throws.
        await using var comparison = new ClockComparison(null!, null!, null!, time, logs);
        comparison.Start();

        await BrokerCluster.EventuallyAsync(() =>
        {
            time.Advance(TimeSpan.FromMinutes(1));
            return logs.Of(LogLevel.Error).Length >= 2;
        });
        Assert.Contains(nameof(ClockComparison), logs.Of(LogLevel.Error)[0], StringComparison.Ordinal);
    }
}
