using Microsoft.Extensions.Time.Testing;
using RaftLog.Client.Tests.Brokers;
using RaftLog.Protocol;

namespace RaftLog.Client.Tests.Metadata;

public abstract class MissingTopicTests(BrokerUnderTest broker)
{
    private static readonly TimeSpan Step = TimeSpan.FromMilliseconds(500);

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_reader_of_a_misspelt_or_deleted_topic_fails_long_before_the_call_timeout(bool wasCached)
    {
        var clock = new FakeTimeProvider();
        await using var admin = broker.Connect();

        // The fake clock runs fast, so a slow broker would miss every request timeout.
        await using var client = broker.Connect(o =>
            (o.TimeProvider, o.CallTimeout, o.RequestTimeout) = (clock, TimeSpan.FromDays(1), TimeSpan.FromDays(1))
        );
        await client.ConnectAsync(Ct);
        var topic = BrokerUnderTest.NewTopic();
        if (wasCached)
        {
            await admin.CreateFilledAsync(1, [], topic);
            await Waiting.UntilAsync(async () =>
                (await client.Core.Metadata.RequestTopicAsync(topic, mayCreate: false, Ct)).Topic is not null
            );
            await admin.Admin.DeleteTopicAsync(topic, Ct);

            // Kafka's broker applies the deletion later. A reader that starts earlier retries until its timeout.
            await Waiting.UntilAsync(async () =>
                (await admin.Core.Metadata.RequestTopicAsync(topic, mayCreate: false, Ct)).Topic is null
            );
        }

        var reading = client
            .CreateReader<string, int>(topic)
            .ReadAsync(Position.Earliest, ct: Ct)
            .FirstAsync(Ct)
            .AsTask();
        await clock.AdvanceUntilAsync(Step, () => reading.IsCompleted);

        var failure = await Assert.ThrowsAsync<RaftLogException>(() => reading);
        Assert.Equal(ErrorCode.UnknownTopicOrPartition, failure.ErrorCode);
        Assert.Contains($"Topic {topic} does not exist.", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_reader_outlasts_a_broker_whose_metadata_lags()
    {
        await using var admin = broker.Connect();
        await using var client = broker.Connect();
        var topic = await admin.CreateFilledAsync(1, [7]);
        broker.Proxy.Plan(ApiKey.Metadata, Fault.RespondUnknownTopic, Fault.RespondUnknownTopic);

        Assert.Equal(
            7,
            (await client.CreateReader<string, int>(topic).ReadAsync(Position.Earliest, ct: Ct).FirstAsync(Ct)).Value
        );
    }

    [Fact]
    public async Task A_topic_that_is_deleted_while_it_is_read_is_reported_as_missing()
    {
        await using var admin = broker.Connect();
        var topic = await admin.CreateFilledAsync(1, [7]);
        var clock = new FakeTimeProvider();
        await using var client = broker.Connect(o =>
            (o.TimeProvider, o.CallTimeout, o.RequestTimeout) = (clock, Step * 4, TimeSpan.FromDays(1))
        );
        var reader = client.CreateReader<string, int>(topic, new() { FetchWaitMax = TimeSpan.FromMilliseconds(10) });
        await using var records = reader.ReadAsync(Position.Earliest, ct: Ct).GetAsyncEnumerator(Ct);
        Assert.True(await records.MoveNextAsync());

        await admin.Admin.DeleteTopicAsync(topic, Ct);
        await Waiting.UntilAsync(async () =>
            (await client.Core.Metadata.RequestTopicAsync(topic, mayCreate: false, Ct)).Topic is null
        );
        var next = records.MoveNextAsync().AsTask();
        await clock.AdvanceUntilAsync(Step, () => next.IsCompleted);

        Assert.Contains(
            $"Topic {topic} does not exist.",
            (await Assert.ThrowsAsync<RaftLogException>(() => next)).Message,
            StringComparison.Ordinal
        );
    }
}

public class MissingTopicTestsOnRaftLog(RaftLogBroker broker) : MissingTopicTests(broker), IClassFixture<RaftLogBroker>;

[Collection(KafkaBroker.Collection)]
[Slow(SlowBecause.Processes)]
public class MissingTopicTestsOnKafka(KafkaBroker broker) : MissingTopicTests(broker);
