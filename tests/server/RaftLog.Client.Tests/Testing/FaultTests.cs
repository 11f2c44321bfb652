using System.Buffers.Binary;
using Confluent.Kafka;
using RaftLog.Testing;
using RaftLog.TestKit.Brokers;

namespace RaftLog.Client.Tests.Testing;

/// <summary>Client behaviour under injected broker faults.</summary>
public sealed class FaultTests
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Memory_use_of_a_fault_does_not_depend_on_its_repeat_count()
    {
        await using var broker = await EmbeddedBroker.StartAsync(cancellationToken: Cancel);
        var before = GC.GetAllocatedBytesForCurrentThread();

        broker.Faults.FailNext("Produce", "NOT_LEADER_OR_FOLLOWER", times: 1_000_000);

        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 1_000_000);
    }

    [Fact]
    public async Task A_produce_that_is_refused_is_sent_again()
    {
        await using var broker = await EmbeddedBroker.StartAsync(new() { Topics = { ["orders"] = 1 } }, Cancel);
        broker.Faults.FailNext("Produce", "NOT_LEADER_OR_FOLLOWER", times: 2);

        await broker.SendAsync("orders", "once");

        Assert.Equal(["once"], await broker.ReadAsync("orders"));
    }

    [Fact]
    public async Task A_test_can_see_whether_its_faults_were_triggered()
    {
        await using var broker = await EmbeddedBroker.StartAsync(new() { Topics = { ["orders"] = 1 } }, Cancel);
        broker.Faults.FailNext("Produce", "NOT_LEADER_OR_FOLLOWER", times: 2);
        broker.Faults.LoseNextAnswer("Produce");

        Assert.Equal((3, 0), (broker.Faults.CountLeft("Produce"), broker.Faults.CountLeft("Fetch")));
        await broker.SendAsync("orders", "once");

        Assert.Equal(0, broker.Faults.CountLeft("Produce"));
    }

    [Fact]
    public async Task A_reader_tries_again_after_an_error_that_the_broker_did_not_expect()
    {
        await using var broker = await EmbeddedBroker.StartAsync(new() { Topics = { ["orders"] = 1 } }, Cancel);
        await broker.SendAsync("orders", "once");
        broker.Faults.FailNext("Fetch", "UNKNOWN_SERVER_ERROR");
        broker.Faults.FailNext("ListOffsets", "UNKNOWN_SERVER_ERROR");

        Assert.Equal(["once"], await broker.ReadAsync("orders"));
        Assert.Equal((0, 0), (broker.Faults.CountLeft("Fetch"), broker.Faults.CountLeft("ListOffsets")));
    }

    [Fact]
    public async Task A_non_retriable_error_reaches_the_application()
    {
        await using var broker = await EmbeddedBroker.StartAsync(new() { Topics = { ["orders"] = 1 } }, Cancel);
        broker.Faults.FailNext("Produce", "TOPIC_AUTHORIZATION_FAILED");
        using var producer = new ProducerBuilder<Null, string>(
            new ProducerConfig { BootstrapServers = broker.BootstrapServers }
        ).Build();

        var failure = await Assert.ThrowsAsync<ProduceException<Null, string>>(() =>
            producer.ProduceAsync("orders", new() { Value = "no" }, Cancel)
        );

        Assert.Equal(ErrorCode.TopicAuthorizationFailed, failure.Error.Code);
        Assert.Empty(await broker.ReadAsync("orders"));
    }

    [Fact]
    public async Task A_produce_whose_response_is_lost_is_not_written_twice()
    {
        await using var broker = await EmbeddedBroker.StartAsync(new() { Topics = { ["orders"] = 1 } }, Cancel);
        broker.Faults.LoseNextAnswer("Produce", times: 2);

        await broker.SendAsync("orders", "once", "after");

        Assert.Equal(["once", "after"], await broker.ReadAsync("orders"));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task A_written_batch_whose_retry_is_rejected_is_not_written_again_in_halves(int rejections)
    {
        await using var broker = await EmbeddedBroker.StartAsync(new() { Topics = { ["orders"] = 1 } }, Cancel);
        await using var client = new RaftLogClient(broker.BootstrapServers);
        await using var producer = client.CreateProducer<string, string>(new() { Linger = TimeSpan.FromSeconds(10) });
        broker.Faults.LoseNextAnswer("Produce");
        broker.Faults.FailNext("Produce", "INVALID_TIMESTAMP", rejections);
        await producer.EnqueueAsync("orders", "key", "a", ct: Cancel);
        await producer.EnqueueAsync("orders", "key", "b", ct: Cancel);

        await Assert.ThrowsAsync<RaftLogException>(() => producer.FlushAsync(Cancel));
        var scope = producer.CreateFlushScope();
        await scope.EnqueueAsync("orders", "key", "c", ct: Cancel);
        await scope.FlushAsync(Cancel);

        Assert.Equal(["a", "b", "c"], await broker.ReadAsync("orders"));
    }

    [Fact]
    public async Task A_delayed_response_times_out()
    {
        await using var broker = await EmbeddedBroker.StartAsync(new() { Topics = { ["orders"] = 1 } }, Cancel);
        await using var client = new RaftLogClient(
            new RaftLogClientOptions
            {
                BootstrapServers = broker.BootstrapServers,
                RequestTimeout = TimeSpan.FromMilliseconds(200),
            }
        );
        await using var producer = client.CreateProducer<string, string>();
        await producer.SendAsync("orders", "key", "first", ct: Cancel);
        broker.Faults.DelayNext("Produce", TimeSpan.FromHours(1));

        await producer.SendAsync("orders", "key", "second", ct: Cancel);

        Assert.Equal(["first", "second"], await broker.ReadAsync("orders"));
    }

    [Fact]
    public async Task Clients_come_back_after_their_connections_were_cut()
    {
        await using var broker = await EmbeddedBroker.StartAsync(new() { Topics = { ["orders"] = 1 } }, Cancel);
        await using var client = new RaftLogClient(broker.BootstrapServers);
        await using var producer = client.CreateProducer<string, string>();
        await producer.SendAsync("orders", "key", "before", ct: Cancel);

        broker.Faults.CutConnections();
        await producer.SendAsync("orders", "key", "after", ct: Cancel);

        Assert.Equal(["before", "after"], await broker.ReadAsync("orders"));
    }

    [Fact]
    public async Task A_slow_disk_holds_acknowledgements_back()
    {
        await using var broker = await EmbeddedBroker.StartAsync(new() { Topics = { ["orders"] = 1 } }, Cancel);
        broker.Faults.DiskDelay = TimeSpan.FromHours(1);

        var sending = broker.SendAsync("orders", "late");
        using var timeout = new CancellationTokenSource(TimeSpan.FromMilliseconds(300));
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => sending.WaitAsync(timeout.Token));
        await broker.Faults.HealAsync();
        await sending;

        Assert.Equal(["late"], await broker.ReadAsync("orders"));
    }

    [Fact]
    public async Task Producers_wait_while_the_disk_is_full()
    {
        await using var broker = await EmbeddedBroker.StartAsync(new() { Topics = { ["orders"] = 1 } }, Cancel);
        await broker.SendAsync("orders", "before");
        await broker.Faults.FillDiskAsync();

        var sending = broker.SendAsync("orders", "after");
        using var timeout = new CancellationTokenSource(TimeSpan.FromMilliseconds(300));
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => sending.WaitAsync(timeout.Token));
        Assert.Equal(["before"], await broker.ReadAsync("orders"));
        await broker.Faults.HealAsync();
        await sending;

        Assert.Equal(["before", "after"], await broker.ReadAsync("orders"));
    }

    [Fact]
    public async Task An_ApiVersions_fault_applies_only_to_a_supported_version()
    {
        await using var broker = await EmbeddedBroker.StartAsync(cancellationToken: Cancel);
        broker.Faults.FailNext("ApiVersions", "CLUSTER_AUTHORIZATION_FAILED");
        using var client = await RawClient.OpenAsync(broker.BootstrapServers, Cancel);

        Assert.Equal((short)ErrorCode.UnsupportedVersion, await AskVersionsAsync(client, version: 99));
        Assert.Equal((short)ErrorCode.ClusterAuthorizationFailed, await AskVersionsAsync(client, version: 0));
    }

    [Fact]
    public async Task An_unknown_API_or_error_name_is_rejected_with_a_suggestion()
    {
        await using var broker = await EmbeddedBroker.StartAsync(cancellationToken: Cancel);

        var api = Assert.Throws<ArgumentException>(() => broker.Faults.FailNext("Product", "NOT_LEADER_OR_FOLLOWER"));
        var error = Assert.Throws<ArgumentException>(() =>
            broker.Faults.FailNext("Produce", "NOT_LEADER_OR_FOLLOWERS")
        );

        Assert.Throws<ArgumentException>(() =>
            broker.Faults.FailNext("StreamsGroupHeartbeat", "NOT_LEADER_OR_FOLLOWER")
        );
        Assert.Contains("'Produce'", api.Message, StringComparison.Ordinal);
        Assert.Contains("'NOT_LEADER_OR_FOLLOWER'", error.Message, StringComparison.Ordinal);
        Assert.Throws<ArgumentException>(() => broker.Faults.FailNext("Produce", "NONE"));
        Assert.Throws<ArgumentOutOfRangeException>(() => broker.Faults.LoseNextAnswer("Produce", times: 0));
    }

    /// <summary>Sends an ApiVersions request without a client id, and returns the response's error code.</summary>
    private static async Task<short> AskVersionsAsync(RawClient client, byte version)
    {
        await client.SendFrameAsync([0, 18, 0, version, 0, 0, 0, 1, 255, 255]);
        return BinaryPrimitives.ReadInt16BigEndian((await client.ReadFrameAsync()).AsSpan(sizeof(int)));
    }
}
