using System.Runtime.CompilerServices;
using RaftLog.Server.Hosting;
using RaftLog.Server.Observability;

namespace RaftLog.Server.Tests.Observability;

public sealed class ScrapeCallbackTests
{
    [Fact]
    public void Metrics_that_watch_their_own_broker_can_be_collected()
    {
        var metrics = CreateMetrics();

        GC.Collect();

        Assert.False(metrics.IsAlive);
    }

    [Fact]
    public async Task A_callback_lives_as_long_as_its_registry()
    {
        var (metrics, scrapes) = (new BrokerMetrics(new(), Names.ForMetrics()), 0);
        metrics.Resources.WatchMemory("records", () => ++scrapes);

        GC.Collect();
        await metrics.Registry.CollectAndExportAsTextAsync(Stream.Null, TestContext.Current.CancellationToken);

        Assert.Equal(1, scrapes);
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private static WeakReference CreateMetrics()
    {
        var metrics = new BrokerMetrics(new(), Names.ForMetrics());
        metrics.Resources.WatchMemory("records", () => metrics.GetHashCode());
        return new WeakReference(metrics);
    }
}
