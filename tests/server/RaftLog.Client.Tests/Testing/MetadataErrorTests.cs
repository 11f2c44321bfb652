using RaftLog.Testing;

namespace RaftLog.Client.Tests.Testing;

public class MetadataErrorTests
{
    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_retriable_metadata_error_does_not_hide_an_added_partition_from_a_producer()
    {
        await using var broker = await EmbeddedBroker.StartAsync(cancellationToken: Ct);
        await using var admin = new RaftLogClient(broker.BootstrapServers);
        await using var client = new RaftLogClient(broker.BootstrapServers);
        await admin.Admin.CreateTopicAsync(new NewTopic("grown") { Partitions = 1 }, ct: Ct);
        await using var producer = client.CreateProducer<string, int>();
        await producer.SendAsync("grown", "k", 0, ct: Ct);
        await admin.Admin.CreatePartitionsAsync("grown", 2, Ct);
        broker.Faults.FailNext("Metadata", "LEADER_NOT_AVAILABLE", 5);

        var sent = await producer.SendAsync("grown", "k", 0, new() { Partition = 1 }, Ct);

        Assert.Equal(1, sent.Partition);
    }

    [Fact]
    public async Task A_retriable_metadata_error_does_not_hide_an_added_partition_from_a_reader()
    {
        await using var broker = await EmbeddedBroker.StartAsync(cancellationToken: Ct);
        await using var writer = new RaftLogClient(broker.BootstrapServers);
        await using var client = new RaftLogClient(broker.BootstrapServers);
        await client.Admin.CreateTopicAsync(new NewTopic("grown") { Partitions = 1 }, ct: Ct);
        await writer.Admin.CreatePartitionsAsync("grown", 2, Ct);
        await using var producer = writer.CreateProducer<string, int>();
        await producer.SendAsync("grown", "k", 7, new() { Partition = 1 }, Ct);
        broker.Faults.FailNext("Metadata", "LEADER_NOT_AVAILABLE", 2);

        await using var reader = client.CreateReader<string, int>("grown");
        var read = await reader.ReadAsync(Position.Earliest, until: Position.End, Ct).ToListAsync(Ct);

        Assert.Equal(7, Assert.Single(read).Value);
    }
}
