namespace RaftLog.Chaos.Tests;

public class BrokerProcessTests
{
    [Fact]
    public async Task A_broker_that_ends_before_it_is_ready_is_quoted_to_its_last_word()
    {
        string[] command = ["/bin/sh", "-c", "seq 1000 >&2; echo the disk is locked >&2; exit 3"];

        var failure = await Assert.ThrowsAsync<InvalidOperationException>(() =>
            BrokerProcess.StartAsync(command, "unused", 0)
        );

        Assert.EndsWith("the disk is locked", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_broker_that_is_gone_can_still_be_compared_with_a_caller()
    {
        var broker = BrokerProcess.Launch(["/bin/sh", "-c", "exit 0"], []);
        var id = broker.Id;
        broker.Dispose();

        Assert.True(id > 0);
        Assert.Equal(id, broker.Id);
    }
}
