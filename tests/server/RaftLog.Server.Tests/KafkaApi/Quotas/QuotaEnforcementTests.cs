using Microsoft.Extensions.Time.Testing;
using RaftLog.Coordination.Metadata;
using RaftLog.Coordination.Metadata.Records;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.TestKit.Brokers;

namespace RaftLog.Server.Tests.KafkaApi.Quotas;

/// <summary>
/// Throttling of clients that exceed a quota (KIP-219). The clock advances only when a test advances it.
/// </summary>
public sealed class QuotaEnforcementTests : IAsyncLifetime
{
    private static readonly QuotaEntity Everybody = new(null, QuotaName.Default, null);

    private readonly FakeTimeProvider _time = new();
    private readonly RecordingAuthorizer _authorizer = new();
    private TestBroker _broker = null!; // started before each test

    public async ValueTask InitializeAsync() =>
        _broker = await TestBroker.StartAsync(new TestBrokerOptions { RequestTime = _time, Authorizer = _authorizer });

    public ValueTask DisposeAsync() => _broker.DisposeAsync();

    [Fact]
    public async Task A_producer_over_its_quota_gets_an_immediate_response_and_is_muted_for_the_throttle_time()
    {
        using var client = await ConnectAsync("t");
        await SetAsync(Everybody, QuotaKeys.ProducerByteRate, 100);

        var first = await ProduceAsync(client, 500);
        var second = await ProduceAsync(client, 1000);

        Assert.Equal(
            (0, ErrorCode.None, ErrorCode.None),
            (first.ThrottleTimeMs, first.Only().ErrorCode, second.Only().ErrorCode)
        );
        Assert.InRange(second.ThrottleTimeMs, 5_000, 10_000);
        var pause = TimeSpan.FromMilliseconds(second.ThrottleTimeMs);
        await AssertMutedForAsync(client, pause);
        Assert.Equal([(QuotaKeys.ProducerByteRate, pause)], _broker.Metrics.Pauses);
    }

    [Fact]
    public async Task Clients_that_share_a_quota_are_throttled_together_and_others_are_not()
    {
        using var greedy = await ConnectAsync("t");
        await SetAsync(new QuotaEntity(null, new QuotaName(greedy.ClientId), null), QuotaKeys.ProducerByteRate, 100);
        using var alike = await ConnectAsync();
        using var other = await ConnectAsync();
        other.ClientId = "other";

        await ProduceAsync(greedy, 2000);

        Assert.InRange((await ProduceAsync(alike, 1)).ThrottleTimeMs, 10_000, 20_000);
        Assert.Equal(0, (await ProduceAsync(other, 2000)).ThrottleTimeMs);
    }

    [Fact]
    public async Task A_throttled_consumer_gets_one_second_of_quota_per_fetch_and_nothing_if_it_is_used_up()
    {
        using var client = await ConnectAsync("t");
        for (var i = 0; i < 30; i++)
            await ProduceAsync(client, 1000);
        await SetAsync(Everybody, QuotaKeys.ConsumerByteRate, 1000);

        var burst = await FetchAsync(client);
        Assert.InRange(burst.Only().Records.Length, 9_000, 10_000);
        Assert.Equal(0, burst.ThrottleTimeMs);

        // One batch is always returned. Only the bytes beyond the remaining quota cause throttling.
        var next = await FetchAsync(client);
        Assert.InRange(next.Only().Records.Length, 1_000, 1_200);
        Assert.InRange(next.ThrottleTimeMs, 100, 1_200);

        using var other = await ConnectAsync();
        var nothing = await FetchAsync(other);
        Assert.Empty(nothing.Responses);
        Assert.Equal(next.ThrottleTimeMs, nothing.ThrottleTimeMs);
        await AssertMutedForAsync(other, TimeSpan.FromMilliseconds(nothing.ThrottleTimeMs));
    }

    [Fact]
    public async Task A_client_over_its_request_percentage_is_throttled_until_the_excess_is_repaid()
    {
        using var client = await ConnectAsync("t");
        await SetAsync(Everybody, QuotaKeys.RequestPercentage, 10);

        // The burst allowance is 10% of ten seconds. The extra 50 ms at 10% cause a 500 ms throttle.
        var left = TimeSpan.FromMilliseconds(1050);
        _authorizer.Forbids = (_, _) =>
        {
            _time.Advance(left);
            left = TimeSpan.Zero;
            return false;
        };
        var slow = await client.RoundTripAsync<MetadataRequest, MetadataResponse>(
            new() { Topics = [new() { Name = "t" }] },
            9
        );

        // The clock must not advance again: that would be charged as time spent sending this response.
        Assert.InRange(slow.ThrottleTimeMs, 500, 501);
        Assert.Contains(
            (QuotaKeys.RequestPercentage, TimeSpan.FromMilliseconds(slow.ThrottleTimeMs)),
            _broker.Metrics.Pauses
        );
    }

    [Fact]
    public async Task Quota_changes_apply_immediately_even_to_throttled_clients()
    {
        using var client = await ConnectAsync("t");
        await SetAsync(Everybody, QuotaKeys.ProducerByteRate, 1);
        Assert.InRange((await ProduceAsync(client, 1000)).ThrottleTimeMs, 900_000, 2_000_000);

        await SetAsync(Everybody, QuotaKeys.ProducerByteRate, null);

        Assert.Equal(0, (await ProduceAsync(client, 1000)).ThrottleTimeMs);
    }

    [Fact]
    public async Task A_muted_connection_ends_with_its_client_and_is_not_idle()
    {
        using var client = await ConnectAsync("t");
        await SetAsync(Everybody, QuotaKeys.ProducerByteRate, 1);
        await ProduceAsync(client, 2000);

        _time.Advance(TimeSpan.FromMinutes(11));
        Assert.Empty(_broker.Metrics.Ends);

        client.Dispose();
        await _broker.Metrics.WaitForAsync(static metrics => metrics.Ends.Count == 1);
    }

    [Fact]
    public async Task Topics_beyond_the_mutation_rate_are_rejected_for_new_clients_and_throttled_for_old_ones()
    {
        using var client = await ConnectAsync();
        await SetAsync(Everybody, QuotaKeys.ControllerMutationRate, 1);

        // "b" may exceed the remaining quota, and "c" is throttled. Failed and validate-only creations use no quota.
        var request = new CreateTopicsRequest
        {
            TimeoutMs = 10_000,
            Topics = [New("a", 9), New("a!", 9), New("b", 5), New("c", 1)],
        };
        request.ValidateOnly = true;
        Assert.Equal(
            0,
            (await client.RoundTripAsync<CreateTopicsRequest, CreateTopicsResponse>(request, 7)).ThrottleTimeMs
        );
        request.ValidateOnly = false;
        request.Topics.RemoveAt(1);
        var strict = await client.RoundTripAsync<CreateTopicsRequest, CreateTopicsResponse>(request, 7);
        Assert.Equal(
            [ErrorCode.None, ErrorCode.None, ErrorCode.ThrottlingQuotaExceeded],
            strict.Topics.Select(static row => row.ErrorCode)
        );
        Assert.Equal(4_000, strict.ThrottleTimeMs);

        _time.Advance(TimeSpan.FromSeconds(4));
        var deletion = new DeleteTopicsRequest { TimeoutMs = 10_000, TopicNames = ["a", "b"] };
        var lax = await client.RoundTripAsync<DeleteTopicsRequest, DeleteTopicsResponse>(deletion, 4);
        Assert.All(lax.Responses, static row => Assert.Equal(ErrorCode.None, row.ErrorCode));
        Assert.Equal(14_000, lax.ThrottleTimeMs);
        await AssertMutedForAsync(client, TimeSpan.FromSeconds(14));
    }

    [Fact]
    public async Task A_topic_that_is_created_on_demand_counts_once_however_often_it_was_asked_for()
    {
        using var client = await ConnectAsync();
        await SetAsync(Everybody, QuotaKeys.ControllerMutationRate, 1);
        Task AskForAsync(string topic) =>
            client.RoundTripAsync<MetadataRequest, MetadataResponse>(
                new() { Topics = [new() { Name = topic }], AllowAutoTopicCreation = true },
                9
            );

        _broker.Cluster.Unavailable = ErrorCode.NotController;
        for (var i = 0; i < 20; i++)
            await AskForAsync("t0");
        _broker.Cluster.Unavailable = ErrorCode.None;
        for (var i = 0; i < 20; i++)
            await AskForAsync($"t{i}");

        // Ten seconds of burst allowance, plus the topic that exceeds it.
        Assert.Equal(11, _broker.Cluster.Image.TopicsByName.Count);
    }

    [Fact]
    public async Task Connections_beyond_the_rate_of_their_address_wait_for_their_turn()
    {
        using var first = await ConnectAsync();
        await SetAsync(new QuotaEntity(null, null, new QuotaName("127.0.0.1")), QuotaKeys.ConnectionCreationRate, 1);
        for (var i = 0; i < 10; i++)
            (await ConnectAsync()).Dispose();

        using var late = await RawClient.ConnectAsync(_broker.EndPoint);
        await late.SendAsync(new ApiVersionsRequest(), 0);
        await _broker.Metrics.WaitForAsync(static metrics => !metrics.Pauses.IsEmpty);
        Assert.Equal([(QuotaKeys.ConnectionCreationRate, TimeSpan.FromSeconds(1))], _broker.Metrics.Pauses);
        var answered = _broker.Metrics.Answered.Count;
        await AskAsync(first);
        Assert.Equal(answered + 1, _broker.Metrics.Answered.Count);

        _time.Advance(TimeSpan.FromSeconds(1));
        Assert.Equal(ErrorCode.None, (await late.ReadAsync<ApiVersionsResponse>()).ErrorCode);
    }

    private static CreateTopicsRequest.CreatableTopic New(string name, int partitions) =>
        new()
        {
            Name = name,
            NumPartitions = partitions,
            ReplicationFactor = 1,
        };

    private static Task<ApiVersionsResponse> AskAsync(RawClient client) =>
        client.RoundTripAsync<ApiVersionsRequest, ApiVersionsResponse>(new(), 0);

    private static Task<ProduceResponse> ProduceAsync(RawClient client, int bytes) =>
        client.RoundTripAsync<ProduceRequest, ProduceResponse>(
            Batches.Produce("t", 0, Batches.Of(new string('x', bytes))),
            9
        );

    private static Task<FetchResponse> FetchAsync(RawClient client) =>
        client.RoundTripAsync<FetchRequest, FetchResponse>(Batches.Fetch("t", 0, 0), 12);

    /// <summary>Connects, waits until the broker serves the connection, and optionally creates a topic.</summary>
    private async Task<RawClient> ConnectAsync(string? topic = null)
    {
        var client = await _broker.ConnectAsync();
        await AskAsync(client);
        if (topic is not null)
            await client.CreateTopicAsync(topic);
        return client;
    }

    private async Task SetAsync(QuotaEntity entity, string quota, double? value)
    {
        var results = await _broker.Cluster.DecideAsync(
            machine => machine.DecideAlterQuotas([new QuotaAlteration(entity, [new QuotaChange(quota, value)])], false),
            CancellationToken.None
        );
        Assert.Equal(ErrorCode.None, results.Single().Error);
    }

    /// <summary>
    /// Asserts that a muted client gets its response only after the throttle time, while other clients are served.
    /// </summary>
    private async Task AssertMutedForAsync(RawClient client, TimeSpan pause)
    {
        await client.SendAsync(new ApiVersionsRequest(), 0);
        _time.Advance(pause - TimeSpan.FromMilliseconds(1));
        using var other = await _broker.ConnectAsync();
        var answered = _broker.Metrics.Answered.Count;
        await AskAsync(other);
        Assert.Equal(answered + 1, _broker.Metrics.Answered.Count);

        _time.Advance(TimeSpan.FromMilliseconds(1));
        Assert.Equal(0, (await client.ReadAsync<ApiVersionsResponse>()).ThrottleTimeMs);
    }
}
