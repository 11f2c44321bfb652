using RaftLog.Primitives;

namespace RaftLog.Cli.Tests.Operating;

/// <summary>Consumers that assign their partitions can commit offsets under the empty group id.</summary>
public class EmptyGroupIdTests
{
    [Fact]
    public async Task The_group_is_listed_with_its_lag_and_can_be_deleted()
    {
        var ct = TestContext.Current.CancellationToken;
        await using var live = await LiveCluster.StartAsync(1);
        var shell = live.Administrator();
        await shell.DoAsync("topic create orders -p 1");
        await shell.DoAsync("produce orders", "a\nb\nc\n");
        await live.Client.Admin.AlterGroupOffsetsAsync(
            "",
            new Dictionary<TopicPartition, long> { [new("orders", 0)] = 1 },
            ct
        );

        foreach (var verb in (string[])["list", "lag"])
            Assert.Equal(
                2,
                Assert.Single((await shell.DoAsync($"group {verb} -o json")).Items).GetProperty("lag").GetInt32()
            );
        await shell.DoAsync("topic describe orders");

        await live.Client.Admin.DeleteGroupAsync("", ct);
        Assert.Empty((await shell.DoAsync("group list -o json")).Items);
    }
}
