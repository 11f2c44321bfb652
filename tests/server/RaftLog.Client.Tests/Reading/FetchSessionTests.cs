using RaftLog.Client.Reading;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;

namespace RaftLog.Client.Tests.Reading;

public class FetchSessionTests
{
    private const int Id = 77;

    private static readonly FetchLimits Limits = new(TimeSpan.FromSeconds(1), 1000, 100, Isolation.ReadCommitted);
    private static readonly Guid TopicId = Guid.NewGuid();

    private readonly FetchSession _session = new();

    [Fact]
    public void An_incremental_fetch_lists_changed_partitions_and_forgets_removed_ones()
    {
        Open(At(0), At(1), At(2));

        var request = _session.NewRequest([At(0), At(1, offset: 5), At(3)], Limits);

        Assert.Equal((Id, 1), (request.SessionId, request.SessionEpoch));
        Assert.Equal(
            [(1, 5L), (3, 0L)],
            request.Topics.SelectMany(static t => t.Partitions).Select(static p => (p.Partition, p.FetchOffset))
        );
        var forgotten = Assert.Single(request.ForgottenTopicsData);
        Assert.Equal((TopicId, 2), (forgotten.TopicId, Assert.Single(forgotten.Partitions)));
    }

    [Fact]
    public void A_partition_that_a_response_omits_keeps_its_last_offsets_and_one_that_was_not_requested_is_dropped()
    {
        Open(At(0, 9), At(1));
        Exchange([At(0, 9), At(1)], Reporting(partition: 0, end: 9));

        var rows = new List<FetchRow>();
        _session.HandleResponse(_session.NewRequest([At(1), At(0, 9)], Limits), Reporting(partition: 8, end: 3), rows);

        Assert.Equal(
            [(0, 1, -1L), (1, 0, 9L)],
            rows.Select(static r => (r.Index, r.Data.PartitionIndex, r.Data.HighWatermark)).Order()
        );
    }

    [Fact]
    public void After_a_lost_response_a_full_request_replaces_the_session()
    {
        Open(At(0), At(1));
        _session.NewRequest([At(0)], Limits);

        AssertFull(_session.NewRequest([At(0)], Limits), Id);
    }

    [Theory]
    [InlineData(ErrorCode.FetchSessionIdNotFound, 0, true)]
    [InlineData(ErrorCode.InvalidFetchSessionEpoch, Id, true)]
    [InlineData(ErrorCode.FetchSessionTopicIdError, Id, true)]
    [InlineData(ErrorCode.UnknownTopicId, Id, false)]
    public void After_an_error_the_next_request_is_full(ErrorCode error, int nextId, bool isRejection)
    {
        Open(At(0));
        var response = new FetchResponse { ErrorCode = error };

        var request = Exchange([At(0)], response);
        var next = _session.NewRequest([At(0)], Limits);

        AssertFull(next, nextId);
        Assert.Equal(isRejection, FetchSession.IsRejected(request, response));
        Assert.False(FetchSession.IsRejected(next, response));
    }

    [Fact]
    public void A_broker_that_gives_no_session_or_ends_it_gets_full_requests()
    {
        Open(At(0));
        Exchange([At(0)], new FetchResponse());

        for (var i = 0; i < 2; i++)
            AssertFull(Exchange([At(0)], new FetchResponse()), id: 0);
    }

    [Fact]
    public void A_recreated_topic_gets_a_new_session()
    {
        Open(At(0));
        var recreated = At(0) with { TopicId = Guid.NewGuid() };

        var request = _session.NewRequest([recreated], Limits);

        AssertFull(request, Id);
        Assert.Equal(recreated.TopicId, request.Topics[0].TopicId);
    }

    [Fact]
    public void A_session_by_name_keeps_its_version_in_requests_without_topics_and_ends_when_all_topics_have_ids()
    {
        var nameOnly = new FetchPosition(new TopicPartition("old", 0), Guid.Empty, 0);
        Open(At(0), nameOnly);

        Assert.Empty(Exchange([At(0), nameOnly], new FetchResponse { SessionId = Id }).Topics);
        Assert.Equal(12, _session.VersionMax);
        AssertFull(_session.NewRequest([At(0)], Limits), Id);
        Assert.Equal(short.MaxValue, _session.VersionMax);
    }

    [Fact]
    public void A_closed_session_is_not_opened_again()
    {
        Assert.Null(new FetchSession().Close());
        Open(At(0));

        var close = _session.Close();

        Assert.Equal((Id, -1), (close?.SessionId, close?.SessionEpoch));
        Assert.Equal(-1, _session.NewRequest([At(0)], Limits).SessionEpoch);
    }

    private static FetchPosition At(int partition, long offset = 0) =>
        new(new TopicPartition("t", partition), TopicId, offset);

    private static FetchResponse Reporting(int partition, long end) =>
        new()
        {
            SessionId = Id,
            Responses =
            [
                new()
                {
                    TopicId = TopicId,
                    Partitions =
                    [
                        new()
                        {
                            PartitionIndex = partition,
                            HighWatermark = end,
                            LastStableOffset = end,
                        },
                    ],
                },
            ],
        };

    private static void AssertFull(FetchRequest request, int id)
    {
        Assert.Equal((id, 0), (request.SessionId, request.SessionEpoch));
        Assert.Single(Assert.Single(request.Topics).Partitions);
        Assert.Empty(request.ForgottenTopicsData);
    }

    private void Open(params FetchPosition[] positions)
    {
        Assert.Equal(-1, Exchange(positions, new FetchResponse()).SessionEpoch);
        Assert.Equal(0, Exchange(positions, new FetchResponse { SessionId = Id }).SessionEpoch);
    }

    private FetchRequest Exchange(FetchPosition[] positions, FetchResponse response)
    {
        var request = _session.NewRequest(positions, Limits);
        _session.HandleResponse(request, response, []);
        return request;
    }
}
