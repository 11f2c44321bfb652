using RaftLog.Client.Producing;
using RaftLog.Client.Tests.Brokers;

namespace RaftLog.Client.Tests.Producing;

public abstract class PartitionerTests(BrokerUnderTest broker)
{
    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task The_option_selects_the_hash()
    {
        await using var client = broker.Connect();
        var topic = await client.CreateFilledAsync(partitions: 7, []);

        Assert.Equal(5, await SendAsync(new()));
        Assert.Equal(4, await SendAsync(new() { Partitioner = PartitionerKind.Crc32 }));
        Assert.Equal(6, await SendAsync(new() { Partitioner = PartitionerKind.Fnv1a }));
        Assert.Equal(
            4,
            await SendAsync(new(), new() { Partitioner = new KeyPartitioner(PartitionerKind.Crc32, custom: null) })
        );
        await Assert.ThrowsAsync<ArgumentOutOfRangeException>(() =>
            SendAsync(new() { Partitioner = (PartitionerKind)3 })
        );

        async Task<int> SendAsync(ProducerOptions<string, string> options, RecordOptions record = default)
        {
            await using var producer = client.CreateProducer(options);
            return (await producer.SendAsync(topic, "a", "v", record, Ct)).Partition;
        }
    }

    [Fact]
    public async Task A_custom_partitioner_chooses_or_defers_and_its_failure_affects_one_record()
    {
        await using var client = broker.Connect();
        var topic = await client.CreateFilledAsync(partitions: 7, []);
        await using var producer = client.CreateProducer<string, string>(
            new()
            {
                Partitioner = PartitionerKind.Crc32,
                CustomPartitioner = static (_, key, hasKey, count) =>
                    key switch
                    {
                        [] => hasKey ? 0 : count - 1,
                        [(byte)'>'] => count,
                        [(byte)'!'] => throw new FormatException(),
                        _ => null,
                    },
            }
        );

        var outOfRange = await Assert.ThrowsAsync<InvalidOperationException>(() => SendAsync(">"));
        await Assert.ThrowsAsync<FormatException>(() => SendAsync("!"));

        Assert.Equal(
            $"CustomPartitioner returned partition 7 for topic {topic}. Return a partition from 0 to 6, or null.",
            outOfRange.Message
        );
        Assert.Equal(
            (0, 6, 4, 2),
            (await SendAsync(""), await SendAsync(null), await SendAsync("a"), await SendAsync("!", partition: 2))
        );
        Assert.Equal(0, client.Core.Memory.HeldBytes);

        async Task<int> SendAsync(string? key, int? partition = null) =>
            (await producer.SendAsync(topic, key, "v", new() { Partition = partition }, Ct)).Partition;
    }
}

public class PartitionerTestsOnRaftLog(RaftLogBroker broker) : PartitionerTests(broker), IClassFixture<RaftLogBroker>;

[Collection(KafkaBroker.Collection)]
[Slow(SlowBecause.Processes)]
public class PartitionerTestsOnKafka(KafkaBroker broker) : PartitionerTests(broker);
