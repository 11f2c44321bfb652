using Confluent.Kafka;

namespace RaftLog.Server.Tests.Compatibility.Groups;

/// <summary>A typical first program: one consumer in a group, against a broker with default settings.</summary>
[Collection(nameof(SharedDiskBroker))]
public sealed class FirstProgramTests(DiskBroker broker)
{
    [Theory]
    [InlineData(GroupProtocol.Classic)]
    [InlineData(GroupProtocol.Consumer)]
    public async Task A_consumer_started_before_its_topic_exists_reads_it(GroupProtocol protocol)
    {
        var topic = $"later-{Guid.NewGuid():N}";
        var config = new ConsumerConfig
        {
            BootstrapServers = broker.Bootstrap,
            GroupId = topic,
            AutoOffsetReset = AutoOffsetReset.Earliest,
            GroupProtocol = protocol,
        };
        using var consumer = new ConsumerBuilder<Ignore, string>(config).SetLogHandler(static (_, _) => { }).Build();
        consumer.Subscribe(topic);

        // A classic consumer reports the missing topic. A KIP-848 consumer joins without partitions.
        var hasLooked = false;
        await GroupClient.UntilAsync("the consumer has looked for its topic", () =>
            Consume() is null && (hasLooked || consumer.MemberId is { Length: > 0 })
        );
        await GroupClient.ProduceAsync(broker.Bootstrap, topic, partitions: 1, from: 7, count: 1);

        string? read = null;
        await GroupClient.UntilAsync("the record is read", () => (read = Consume()) is not null);
        Assert.Equal("7", read);

        string? Consume()
        {
            try
            {
                return consumer.Consume(TimeSpan.FromMilliseconds(50))?.Message.Value;
            }
            catch (ConsumeException e) when (e.Error.Code == ErrorCode.UnknownTopicOrPart)
            {
                hasLooked = true;
                return null;
            }
        }
    }
}
