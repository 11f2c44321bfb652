using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.TestKit.Brokers;

namespace RaftLog.Server.Tests.KafkaApi.Shares;

public sealed class ShareFetchTests
{
    [Fact]
    public async Task A_long_poll_ends_with_new_records_or_the_next_request_of_its_session()
    {
        await using var broker = await TestBroker.StartAsync();
        using var member = await RawShareMember.StartAsync(await broker.ConnectAsync(), "jobs", records: 1);
        using var producer = await broker.ConnectAsync();
        Assert.Equal("0-0#1", await member.FetchAsync(5));

        await member.Client.SendAsync(member.Fetch(5, int.MaxValue), 2);
        await member.Client.SendAsync(member.Acknowledge(0, 0, 1), 2);
        Assert.Equal("", RawShareMember.Summarize(await member.Client.ReadAsync<ShareFetchResponse>()));
        Assert.Equal("", RawShareMember.Summarize(await member.Client.ReadAsync<ShareAcknowledgeResponse>()));

        await member.Client.SendAsync(member.Fetch(5, int.MaxValue), 2);
        await producer.ProduceAsync("jobs", Batches.Of("new"));
        Assert.Equal("1-1#1", RawShareMember.Summarize(await member.Client.ReadAsync<ShareFetchResponse>()));
    }

    [Fact]
    public async Task The_in_flight_limit_counts_locks_and_not_the_distance_to_the_oldest_lock()
    {
        await using var broker = await TestBroker.StartAsync();
        using var member = await RawShareMember.StartAsync(
            await broker.ConnectAsync(),
            "jobs",
            300,
            ("share.partition.max.record.locks", "100")
        );
        await broker.EvictTailCacheAsync();

        Assert.Equal("0-99#1", await member.FetchAsync(500));
        Assert.Equal("", await member.FetchAsync(500, r => r.MaxWaitMs = 0));
        Assert.Equal("", await member.AcknowledgeAsync(1, 99, 1));
        Assert.Equal("100-198#1", await member.FetchAsync(500));
    }

    [Fact]
    public async Task A_response_has_only_the_acquired_part_of_a_batch()
    {
        await using var broker = await TestBroker.StartAsync();
        using var member = await RawShareMember.StartAsync(await broker.ConnectAsync(), "jobs", records: 2000);

        var response = await member.Client.RoundTripAsync<ShareFetchRequest, ShareFetchResponse>(member.Fetch(3), 2);

        Assert.Equal("0-2#1", RawShareMember.Summarize(response));
        Assert.InRange(WireFormat.Encode(response, 2).Length, 100, 300);
    }

    [Fact]
    public async Task A_long_poll_gets_only_the_memory_that_is_free_when_it_ends()
    {
        await using var broker = await TestBroker.StartAsync();
        using var first = await RawShareMember.StartAsync(await broker.ConnectAsync(), "jobs", records: 1);
        using var second = new RawShareMember(await broker.ConnectAsync(), "jobs", "b", first.Topic);
        for (var i = 0; i < 6; i++)
            await first.Client.ProduceAsync("jobs", Batches.Of(new string('x', 1_000_000)));
        Assert.Equal("0-6#1", await first.FetchAsync(10));
        await second.Client.SendAsync(second.Fetch(10, int.MaxValue), 2);
        Assert.Equal("", await first.FetchAsync(10, r => r.MaxWaitMs = 0));

        broker.Connections.CountUnsent(broker.Connections.Options.UnsentBytesTotalMax / 2);
        Assert.Equal("", await first.AcknowledgeAsync(0, 6, 2));

        Assert.Equal("0-2#2", RawShareMember.Summarize(await second.Client.ReadAsync<ShareFetchResponse>()));
    }

    [Fact]
    public async Task An_untried_release_returns_the_attempt()
    {
        await using var broker = await TestBroker.StartAsync();
        using var member = await RawShareMember.StartAsync(await broker.ConnectAsync(), "jobs", records: 1);
        Assert.Equal("0-0#1", await member.FetchAsync(1));
        var release = member.Acknowledge(0, 0, 2);
        release.Topics[0].Partitions[0].AcknowledgementBatches[0].IsUntried = true;

        Assert.Equal("", await member.SendAsync(release, 2));

        Assert.Equal("0-0#1", await member.FetchAsync(1));
    }

    [Fact]
    public async Task Fetched_bytes_count_against_the_consumer_quota()
    {
        await using var broker = await TestBroker.StartAsync();
        using var member = await RawShareMember.StartAsync(await broker.ConnectAsync(), "jobs", records: 2000);
        await LimitToHundredBytesPerSecondAsync(member);

        var response = await member.Client.RoundTripAsync<ShareFetchRequest, ShareFetchResponse>(member.Fetch(2000), 2);

        Assert.True(response.ThrottleTimeMs > 0);
    }

    [Fact]
    public async Task A_member_over_its_quota_can_acknowledge_in_time_and_gets_no_further_records()
    {
        await using var broker = await TestBroker.StartAsync();
        using var member = await RawShareMember.StartAsync(await broker.ConnectAsync(), "jobs", records: 4000);
        await LimitToHundredBytesPerSecondAsync(member);

        var response = await member.Client.RoundTripAsync<ShareFetchRequest, ShareFetchResponse>(member.Fetch(2000), 2);

        Assert.InRange(response.ThrottleTimeMs, 0, 500);
        Assert.Equal("", await member.AcknowledgeAsync(0, 1999, 1));
        Assert.Equal("", await member.FetchAsync(2000));
    }

    [Fact]
    public async Task A_consumer_group_uses_its_own_heartbeat_interval()
    {
        await using var broker = await TestBroker.StartAsync();
        using var member = await RawShareMember.StartAsync(await broker.ConnectAsync(), "jobs", records: 1);
        using var readers = new RawShareMember(await broker.ConnectAsync(), "readers", "m", member.Topic);
        Assert.Empty(await readers.ConfigureAsync(("consumer.heartbeat.interval.ms", "7000")));

        var join = new ConsumerGroupHeartbeatRequest
        {
            GroupId = "readers",
            MemberId = "m",
            RebalanceTimeoutMs = 1,
            SubscribedTopicNames = ["jobs"],
            TopicPartitions = [],
        };

        await TestKit.Waiting.UntilAsync(async () =>
            await readers.Client.RoundTripAsync(ApiKey.ConsumerGroupHeartbeat, join, 1)
                is ConsumerGroupHeartbeatResponse { HeartbeatIntervalMs: 7000 }
        );
    }

    private static async Task LimitToHundredBytesPerSecondAsync(RawShareMember member)
    {
        var quota = new AlterClientQuotasRequest
        {
            Entries =
            [
                new()
                {
                    Entity = [new() { EntityType = "client-id", EntityName = "raw" }],
                    Ops = [new() { Key = "consumer_byte_rate", Value = 100 }],
                },
            ],
        };
        Assert.Empty(await member.SendAsync(quota, 1));
    }
}
