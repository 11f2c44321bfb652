using System.Text;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Server.Cluster;
using RaftLog.Server.Configuration;
using RaftLog.Server.KafkaApi.Audit;
using RaftLog.Server.Tests.Security;
using RaftLog.Testing;
using RaftLog.TestKit.Brokers;

namespace RaftLog.Server.Tests.KafkaApi.Audit;

/// <summary>Delivery of audit events to <c>security.audit.topic</c>.</summary>
public sealed class AuditTopicTests
{
    [Fact]
    public async Task Events_of_all_brokers_are_in_the_topic()
    {
        await using var cluster = new BrokerCluster(3);
        await Task.WhenAll(
            ((int[])[1, 2, 3]).Select(id =>
                cluster.StartAsync(id, static options => options.Security.Audit.Topic = "audit")
            )
        );
        await cluster.ControllerAsync();
        foreach (var broker in cluster.Brokers)
        {
            using var client = await RawClient.ConnectAsync(broker.KafkaEndpoints[0]);
            await client.RoundTripAsync<DeleteTopicsRequest, DeleteTopicsResponse>(
                new() { Topics = [new() { Name = $"of-{broker.Member.Metadata.SelfId.Value}" }], TimeoutMs = 20_000 },
                6
            );
        }

        await DeletionsAreInTheTopicAsync(cluster.Brokers, "of-1", "of-2", "of-3");
    }

    /// <summary>The controller of a standalone broker receives no leader reports.</summary>
    [Fact]
    public async Task Events_of_a_standalone_broker_are_in_the_topic()
    {
        using var log = new RecordedLog();
        await using var broker = await EmbeddedBroker.StartAsync(
            new() { LoggerFactory = log, Alter = static options => options.Security.Audit.Topic = "audit" },
            TestContext.Current.CancellationToken
        );
        using var client = await RawClient.ConnectAsync(broker.KafkaEndpoint);
        await client.RoundTripAsync<DeleteTopicsRequest, DeleteTopicsResponse>(
            new() { Topics = [new() { Name = "gone" }], TimeoutMs = 20_000 },
            6
        );

        await DeletionsAreInTheTopicAsync([broker.RunningServer], "gone");
    }

    [Theory]
    [InlineData(false, "delete", "automatic topic creation is disabled; create the topic")]
    [InlineData(true, "compact", "the topic is compacted")]
    public async Task An_unusable_audit_topic_is_explained_and_gets_no_record(bool creates, string policy, string why)
    {
        using var log = new RecordedLog();
        await using var broker = await EmbeddedBroker.StartAsync(
            new()
            {
                AutoCreateTopics = creates,
                TopicDefaults = { ["cleanup.policy"] = policy },
                LoggerFactory = log,
                Alter = static options => options.Security.Audit.Topic = "audit",
            },
            TestContext.Current.CancellationToken
        );
        using var client = await RawClient.ConnectAsync(broker.KafkaEndpoint);

        await client.CreateTopicAsync("orders");

        await BrokerCluster.EventuallyAsync(() => log.HasMessage(why));
        var fetched = await client.RoundTripAsync<FetchRequest, FetchResponse>(Batches.Fetch("audit", 0, 0), 11);
        Assert.True(fetched.Only().Records.Bytes.IsEmpty);
    }

    [Theory]
    [InlineData("audit log")]
    [InlineData("__consumer_offsets")]
    public void An_invalid_or_internal_audit_topic_is_rejected(string name) =>
        Assert.Contains(BrokerOptionsChecks.Of(new() { Security = { Audit = { Topic = name } } }), static error =>
            error.Path == "security.audit.topic"
        );

    [Fact]
    public async Task Dropped_events_are_counted_and_logged()
    {
        using var bench = new AuthenticationHarness();
        var dropped = 0;
        var metadata = new TestClusterMetadata();
        metadata.HoldDecisions(); // the topic is never created, so no event is written
        var records = new InternalProducer(metadata, null!, null!, null!);
        var topic = new AuditTopic(
            "audit",
            metadata,
            records,
            () => Interlocked.Increment(ref dropped),
            bench.Time,
            bench.Log.CreateLogger("audit")
        );

        for (var i = 0; i < AuditTopic.EventsMax + 200; i++)
            topic.Add(new("User:a", bench.Client.Address, "external", "", "Login", "", "", ErrorCode.None));

        Assert.InRange(dropped, 100, 200);
        Assert.True(bench.Log.HasMessage("Audit queue full"));
        var disposal = topic.DisposeAsync();
        bench.Time.Advance(AuditTopic.ShutdownTimeout);
        await disposal;
        Assert.Equal(AuditTopic.EventsMax + 200, dropped);
    }

    /// <summary>The topic is created on the first event, and appears in the metadata before it has a leader.</summary>
    private static Task DeletionsAreInTheTopicAsync(IEnumerable<BrokerServer> brokers, params string[] deleted) =>
        BrokerCluster.EventuallyAsync(async () =>
        {
            var text = "";
            foreach (var broker in brokers)
            {
                using var reader = await RawClient.ConnectAsync(broker.KafkaEndpoints[0]);
                var response = await reader.RoundTripAsync<FetchRequest, FetchResponse>(
                    Batches.Fetch("audit", 0, 0, maxWaitMs: 100),
                    11
                );
                text += Encoding.UTF8.GetString(response.Only().Records.Bytes.Span);
            }

            return deleted.All(name =>
                text.Contains($"\"action\":\"DeleteTopics\",\"resource\":\"topic {name}\"", StringComparison.Ordinal)
            );
        });
}
