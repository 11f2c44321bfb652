using RaftLog.Coordination.Metadata;
using RaftLog.Coordination.Transactions;
using RaftLog.Primitives;
using RaftLog.Records;

namespace RaftLog.Coordination.Tests.Transactions;

/// <summary>A survivor's open transaction is looked up in a history of commits and aborts (ADR 0048).</summary>
public sealed class OutcomeSearchTests
{
    private readonly TransactionHarness _bench = new();

    [Theory]
    [InlineData(300, "billing-99.")]
    [InlineData(5000, " more.")]
    public void A_report_names_as_many_transactional_ids_as_fit_into_a_response(int count, string end)
    {
        _bench.End(_bench.Begin(), commits: true, isV2: true);
        var marker = _bench.WriteMarkers().Marker;
        var markers = Enumerable.Range(0, count).Select(i => new MissingMarker("t", 0, $"billing-{i}", marker, null));

        var report = ElectionLoss.DescribeCommits(markers);

        Assert.EndsWith(end, report, StringComparison.Ordinal);
        Assert.InRange(report?.Length ?? 0, 1, short.MaxValue / 4);
    }

    [Theory]
    [InlineData(false, -4000)]
    [InlineData(false, 0)]
    [InlineData(false, 4000)]
    [InlineData(true, -3_600_000)]
    [InlineData(true, 3_600_000)]
    public void Each_transaction_gets_its_own_marker_despite_clock_skew(bool isV2, long skewMs) =>
        Assert.All(Run(isV2, pauseMs: 0), each =>
            Assert.Equal(each.Marker, Find(each.Open with { LastAppendMs = each.Open.LastAppendMs + skewMs }))
        );

    [Fact]
    public void A_partition_may_have_forgotten_the_marker_of_an_idle_producer() =>
        Assert.All(Run(isV2: false, pauseMs: 86_400_000), each =>
            Assert.Equal(each.Marker, Find(each.Open with { PreviousMarkerMs = null }))
        );

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_compacted_decision_is_never_replaced_by_a_later_one(bool isV2)
    {
        var history = Run(isV2, pauseMs: 1);

        for (var removed = 1; removed < _bench.Log.Count; removed++)
        {
            foreach (var (open, marker, decidedAt) in history)
                Assert.Equal(removed <= decidedAt ? marker : null, Find(open, removed));
        }
    }

    /// <summary>Runs transactions that alternate between outcomes, each after one in another partition.</summary>
    private List<(UnmarkedTransaction Open, TransactionMarker Marker, int DecidedAt)> Run(bool isV2, long pauseMs)
    {
        List<(UnmarkedTransaction, TransactionMarker Marker, int)> history = [];
        var producer = _bench.Init().Given;
        for (var i = 0; i < 12; i++)
        {
            _bench.Pass(pauseMs);
            _bench.Join(producer, partition: (i + 1) % 2);
            var open = new UnmarkedTransaction(
                producer.Id,
                producer.Epoch,
                i,
                _bench.Now.UnixMs,
                history is [.., var last] ? last.Marker.TimestampMs : null
            );
            var decidedAt = _bench.Log.Count;
            producer = _bench.End(producer, commits: i % 4 is 0 or 3, isV2).Given;
            var marker = _bench.WriteMarkers().Marker;
            if (i % 2 == 1)
                history.Add((open, marker, decidedAt));
        }

        return history;
    }

    private TransactionMarker? Find(UnmarkedTransaction open, int removed = 0)
    {
        var search = new OutcomeSearch([new("t", 0, CommittedEnd: 0, open.LastAppendMs, [open])], new Term(1));
        foreach (var (index, (key, value)) in _bench.Log.Index().Skip(removed))
            search.Add(
                Assert.NotNull(TransactionRecordCodec.Read(key, value)),
                followsGap: index == removed && removed > 0
            );
        return search.Finish().SingleOrDefault(each => each.FirstOffset == open.FirstOffset)?.Marker;
    }
}
