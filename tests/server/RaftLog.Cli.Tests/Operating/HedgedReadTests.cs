using RaftLog.Cli.Status;

namespace RaftLog.Cli.Tests.Operating;

public class HedgedReadTests
{
    [Fact]
    public async Task A_backup_replaces_a_frozen_read_and_a_failed_backup()
    {
        var result = await HedgedRead.RunAsync<string>(
            static ct => new TaskCompletionSource<string>().Task.WaitAsync(ct),
            [static _ => throw new IOException(), static _ => Task.FromResult<string?>("backup")],
            TestContext.Current.CancellationToken
        );

        Assert.Equal("backup", result);
    }
}
