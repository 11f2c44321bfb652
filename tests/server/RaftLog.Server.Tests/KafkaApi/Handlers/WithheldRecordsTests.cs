using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.TestKit.Brokers;

namespace RaftLog.Server.Tests.KafkaApi.Handlers;

/// <summary>
/// Fetches of records that the broker cannot send yet (KP-35). The disk read queue is full, and the batches of
/// topic "cold" are only on disk. Topic "hot" has one batch in memory.
/// </summary>
public sealed class WithheldRecordsTests : IAsyncLifetime
{
    private const int Hour = 3_600_000;

    private TestBroker _broker = null!; // started before each test
    private RawClient _client = null!; // connected before each test

    public async ValueTask InitializeAsync()
    {
        _broker = await TestBroker.StartAsync(
            new TestBrokerOptions
            {
                Handlers = static services => services with { Fetch = services.Fetch with { SessionsMax = 1 } },
            }
        );
        _client = await _broker.ConnectAsync();
        await _client.CreateTopicAsync("cold");
        await _client.CreateTopicAsync("hot", partitions: 4);
        for (var i = 0; i < 10; i++)
            await _client.ProduceAsync("cold", Batches.Of(new string('x', 60_000)));
        await _broker.EvictTailCacheAsync();
        await _client.ProduceAsync("hot", Batches.Of("recent"));
        _broker.Blocking.IsFull = true;
    }

    public async ValueTask DisposeAsync()
    {
        _client.Dispose();
        await _broker.DisposeAsync();
    }

    [Theory]
    [InlineData(4, 0)]
    [InlineData(12, 0)]
    [InlineData(12, 1)]
    public async Task A_full_fetch_with_only_withheld_records_gets_a_throttled_response(short version, sbyte isolation)
    {
        var request = Batches.Fetch("cold", 0, 0, Hour);
        request.IsolationLevel = isolation;
        request.Topics.Add(Batches.Topic("hot", 1, 0));

        var response = await _client.RoundTripAsync<FetchRequest, FetchResponse>(request, version);

        Assert.Empty(response.Responses);
        Assert.Equal((ErrorCode.None, 1), (response.ErrorCode, response.ThrottleTimeMs));
    }

    /// <summary>Four partitions get an implicit session.</summary>
    [Theory]
    [InlineData(1)]
    [InlineData(4)]
    public async Task A_full_response_with_records_lists_a_withheld_partition_without_offsets(int hotPartitions)
    {
        var request = Batches.Fetch("cold", 0, 0, Hour);
        request.Topics.AddRange(Enumerable.Range(0, hotPartitions).Select(static i => Batches.Topic("hot", i, 0)));

        var rows = await FetchRowsAsync(request);

        Assert.Equal(1 + hotPartitions, rows.Count);
        Assert.Equal(
            (ErrorCode.None, 0, -1L, -1L),
            (rows[0].ErrorCode, rows[0].Records.Length, rows[0].HighWatermark, rows[0].LastStableOffset)
        );
        Assert.Equal(["recent"], rows[1].Values());

        _broker.Blocking.IsFull = false;
        Assert.Equal(10, (await FetchRowsAsync(request))[0].Values().Count);
    }

    [Fact]
    public async Task An_incremental_response_omits_a_withheld_partition_until_its_records_are_sent()
    {
        var request = Batches.Fetch("hot", 1, 0);
        request.SessionEpoch = 0;
        var session = (await FetchAsync(request)).SessionId;

        request = Batches.Fetch("cold", 0, 0, Hour);
        (request.SessionId, request.SessionEpoch) = (session, 1);
        var withheld = await FetchAsync(request);
        _broker.Blocking.IsFull = false;
        (request.Topics, request.SessionEpoch) = ([], 2);
        var sent = (await FetchAsync(request)).Only();

        Assert.Empty(withheld.Responses);
        Assert.Equal(session, withheld.SessionId);
        Assert.Equal((10, 10L), (sent.Values().Count, sent.HighWatermark));
    }

    [Fact]
    public async Task A_throttled_response_leaves_no_session_in_the_cache()
    {
        var request = Batches.Fetch("cold", 0, 0);
        request.SessionEpoch = 0;

        Assert.Equal(0, (await FetchAsync(request)).SessionId);
        _broker.Blocking.IsFull = false;
        Assert.NotEqual(0, (await FetchAsync(request)).SessionId);
    }

    [Fact]
    public async Task An_error_is_reported_although_another_partition_is_withheld()
    {
        var request = Batches.Fetch("cold", 0, 0, Hour);
        request.Topics.Add(Batches.Topic("hot", 0, 99));

        Assert.Equal(
            [(ErrorCode.None, -1L), (ErrorCode.OffsetOutOfRange, -1L)],
            (await FetchRowsAsync(request)).Select(static row => (row.ErrorCode, row.HighWatermark))
        );
    }

    private Task<FetchResponse> FetchAsync(FetchRequest request) =>
        _client.RoundTripAsync<FetchRequest, FetchResponse>(request, 12);

    private async Task<List<FetchResponse.PartitionData>> FetchRowsAsync(FetchRequest request) =>
        [.. (await FetchAsync(request)).Responses.SelectMany(static topic => topic.Partitions)];
}
