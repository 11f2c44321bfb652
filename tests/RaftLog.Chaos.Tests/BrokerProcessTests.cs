namespace RaftLog.Chaos.Tests;

public class BrokerProcessTests
{
    [Fact]
    public async Task A_startup_failure_includes_the_last_output_of_the_broker()
    {
        string[] command = ["/bin/sh", "-c", "seq 1000 >&2; echo the disk is locked >&2; exit 3"];

        var failure = await Assert.ThrowsAsync<InvalidOperationException>(() =>
            BrokerProcess.StartAsync(command, "unused", 0)
        );

        Assert.EndsWith("the disk is locked", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void The_process_id_remains_readable_after_the_broker_exits()
    {
        var broker = BrokerProcess.Launch(["/bin/sh", "-c", "exit 0"], []);
        var id = broker.Id;
        broker.Dispose();

        Assert.True(id > 0);
        Assert.Equal(id, broker.Id);
    }
}
