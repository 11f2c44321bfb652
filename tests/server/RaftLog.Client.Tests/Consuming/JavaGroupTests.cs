using System.Collections.Concurrent;
using RaftLog.Client.Tests.Brokers;
using RaftLog.TestKit.Processes;

namespace RaftLog.Client.Tests.Consuming;

public abstract class JavaGroupTests(BrokerUnderTest broker)
{
    private const int Records = 100;

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("RangeAssignor")]
    [InlineData("CooperativeStickyAssignor")]
    public async Task A_classic_group_can_include_Java_consumers(string assignor)
    {
        await using var client = broker.Connect();
        var topic = BrokerUnderTest.NewTopic();
        await client.Admin.CreateTopicAsync(new NewTopic(topic) { Partitions = 4 }, ct: Ct);
        using var java = StartConsoleConsumer(broker.Proxy.Address, topic, assignor);
        var isShared = new TaskCompletionSource();
        await using var consumer = client.CreateConsumer<string, string>(
            new()
            {
                GroupId = topic,
                Topics = [topic],
                AlterGroup = static g => g with { IsClassic = true, SessionTimeout = TimeSpan.FromSeconds(5) },
                OnPartitionsAssigned = (change, _) =>
                {
                    if (change.Partitions.Count == 2)
                        isShared.TrySetResult();
                    return ValueTask.CompletedTask;
                },
            }
        );
        var own = new ConcurrentQueue<string>();
        await using var reading = new Background(async ct =>
        {
            try
            {
                await foreach (var record in consumer.ReadAsync(ct))
                    own.Enqueue(record.Value!); // all have values
            }
            catch (Exception e) when (e is OperationCanceledException or ObjectDisposedException)
            {
                // Expected when the test stops the consumer.
            }
        });

        await isShared.Task.WaitAsync(Ct);
        await using var producer = client.CreateProducer<string, string>();
        for (var i = 0; i < Records; i++)
            await producer.EnqueueAsync(topic, "k", $"v{i}", new() { Partition = i % 4 }, Ct);
        var others = new List<string>();
        while (others.Count < Records / 2)
            others.Add(
                await java.Output.ReadLineAsync(Ct) ?? throw new InvalidOperationException("The Java consumer exited.")
            );

        await consumer.DisposeAsync();
        Assert.Equal(
            Enumerable.Range(0, Records).Select(static i => $"v{i}").Order(),
            others.Concat(own).Distinct().Order()
        );
        Assert.Equal(Records / 2, others.Distinct().Count());
    }

    /// <summary>Starts a consumer with the classic protocol, in the group that has the topic's name.</summary>
    private static ChildProcess StartConsoleConsumer(string servers, string topic, string assignor)
    {
        string[] properties =
        [
            "group.protocol=classic",
            $"partition.assignment.strategy=org.apache.kafka.clients.consumer.{assignor}",
            "heartbeat.interval.ms=300",
        ];
        string[] arguments = ["--topic", topic, "--group", topic, "--from-beginning"];
        var flags = properties.SelectMany(static property => (string[])["--command-property", property]);
        return KafkaInstallation.Require().Tool("consumer.ConsoleConsumer", servers, [.. arguments, .. flags]).Start();
    }
}

[Slow(SlowBecause.Processes)]
public class JavaGroupTestsOnRaftLog(RaftLogBroker broker) : JavaGroupTests(broker), IClassFixture<RaftLogBroker>;

[Collection(KafkaBroker.Collection)]
[Slow(SlowBecause.Processes)]
public class JavaGroupTestsOnKafka(KafkaBroker broker) : JavaGroupTests(broker);
