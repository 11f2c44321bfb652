using RaftLog.Server.Mirroring.Sources;

namespace RaftLog.Server.Tests.Mirroring;

public sealed class FetchWaitTests
{
    [Fact]
    public void The_wait_grows_while_records_are_withheld_and_returns_once_the_copy_is_complete()
    {
        var wait = new FetchWait();

        while (wait.Ms < FetchWait.MsMax)
            Assert.True(wait.Observe(isBehind: true, hasRecords: false));
        Assert.False(wait.Observe(isBehind: true, hasRecords: false));

        Assert.True(wait.Observe(isBehind: true, hasRecords: true));
        Assert.Equal(FetchWait.MsMax, wait.Ms);
        Assert.True(wait.Observe(isBehind: false, hasRecords: false));
        Assert.Equal(FetchWait.MsMin, wait.Ms);
    }
}
