using RaftLog.Chaos.Clusters;

namespace RaftLog.Chaos.Tests;

public class ChaosClusterTests
{
    [Fact]
    public async Task Output_of_a_broker_that_never_became_ready_is_kept()
    {
        Assert.SkipWhen(OperatingSystem.IsWindows(), "The test needs /bin/sh.");
        string log;
        string work;
        using (var cluster = new ChaosCluster(["/bin/sh", "-c", "echo no room"], 1))
        {
            (log, work) = (cluster.LogOf(0), cluster.Work);
            await Assert.ThrowsAsync<InvalidOperationException>(cluster.StartAllAsync);
        }

        Assert.Equal("no room", (await File.ReadAllTextAsync(log, TestContext.Current.CancellationToken)).Trim());
        Directory.Delete(work, recursive: true);
    }
}
