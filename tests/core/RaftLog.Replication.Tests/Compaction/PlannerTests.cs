using RaftLog.Replication.Compaction;
using RaftLog.Replication.Settings;
using RaftLog.Replication.State;
using RaftLog.Storage.Log;

namespace RaftLog.Replication.Tests.Compaction;

/// <summary>
/// Five equal segments, the last one active. Each has 100 offsets and spans one second, starting at 1,000 ms.
/// </summary>
public sealed class PlannerTests
{
    private static readonly SegmentBoundary[] Segments =
    [
        .. Enumerable
            .Range(0, 5)
            .Select(i => new SegmentBoundary(new(i + 1), new(i * 100), 1000, 0, (i + 2) * 1000)
            {
                CreatedTimeMs = (i + 1) * 1000,
            }),
    ];

    private static readonly CompactionSettings Settings = new() { DeleteRetentionMs = 1000 };

    [Theory]
    [InlineData(0, 1.0, 400L)]
    [InlineData(200, 0.5, 400L)]
    [InlineData(210, 0.5, null)]
    [InlineData(300, 0.25, 400L)]
    [InlineData(400, 0.0, null)]
    public void Closed_segments_are_compacted_once_the_dirty_ratio_is_reached(long cleanEnd, double ratio, long? end) =>
        Assert.Equal(end, Next(Settings with { MinDirtyRatio = ratio }, Done(cleanEnd), 6000)?.End.Value);

    [Theory]
    [InlineData(SpaceLevel.Sufficient, null)]
    [InlineData(SpaceLevel.Low, 400L)]
    public void A_low_disk_does_not_wait_for_the_topics_ratio(SpaceLevel space, long? end)
    {
        var planner = new CompactionPlanner(Settings, Segments, new(500), 6000) { Space = space };

        Assert.Equal(end, planner.Next(Done(300), CompactionProgress.None, Offset.Zero)?.End.Value);
    }

    [Theory]
    [InlineData(0, null)]
    [InlineData(1 << 20, 400L)]
    public void Small_segments_with_large_snapshots_are_merged(long snapshotBytes, long? end)
    {
        SegmentBoundary[] segments = [Segments[0] with { Bytes = 1 << 20 }, .. Segments[1..]];
        var planner = new CompactionPlanner(Settings, segments, new(500), 6000)
        {
            SegmentOverheadBytes = snapshotBytes,
        };

        Assert.Equal(end, planner.Next(Done(100), CompactionProgress.None, Offset.Zero)?.End.Value);
    }

    [Theory]
    [InlineData(SpaceLevel.Low, 1 << 20, 500, false)]
    [InlineData(SpaceLevel.Full, 1 << 20, 500, true)]
    [InlineData(SpaceLevel.Full, 1 << 10, 500, false)]
    [InlineData(SpaceLevel.Full, 1 << 20, 450, false)]
    public void A_full_disk_closes_the_active_segment_if_compaction_can_then_take_it(
        SpaceLevel space,
        long bytes,
        long stable,
        bool rolls
    )
    {
        SegmentBoundary[] segments = [.. Segments[..^1], Segments[^1] with { Bytes = bytes }];
        var planner = new CompactionPlanner(Settings, segments, new(stable), 6000) { Space = space };

        Assert.Equal(rolls, planner.WantsRoll(new(400), new(500), segmentMs: 60_000));
    }

    [Fact]
    public void Nothing_is_compacted_beyond_the_last_stable_offset() =>
        Assert.Equal(200, Next(Settings, Done(0), 6000, stable: 299)?.End.Value);

    [Theory]
    [InlineData(6000L, 200L)]
    [InlineData(5999L, 100L)]
    [InlineData(null, null)]
    public void Records_within_the_minimum_compaction_lag_are_not_compacted(long? nowMs, long? end) =>
        Assert.Equal(end, Next(Settings with { MinLagMs = 3000 }, Done(0), nowMs)?.End.Value);

    [Theory]
    [InlineData(6999, null)]
    [InlineData(7000, 400L)]
    public void Overdue_records_do_not_wait_for_the_ratio(long nowMs, long? end) =>
        Assert.Equal(end, Next(Settings with { MaxLagMs = 3000 }, Done(300), nowMs)?.End.Value);

    [Theory]
    [InlineData(5999, null)]
    [InlineData(6000, 200L)]
    public void Times_from_a_clock_that_ran_ahead_do_not_stop_compaction(long nowMs, long? end)
    {
        const long FutureMs = 1_000_000_000_000;
        SegmentBoundary[] segments =
        [
            Segments[0] with
            {
                LastAppendTimeMs = FutureMs,
            },
            Segments[1] with
            {
                LastAppendTimeMs = FutureMs,
                CreatedTimeMs = FutureMs,
            },
            Segments[2] with
            {
                CreatedTimeMs = 3000,
            },
            Segments[3] with
            {
                CreatedTimeMs = FutureMs,
            },
        ];
        var planner = new CompactionPlanner(Settings with { MinLagMs = 3000 }, segments, new(500), nowMs);

        Assert.Equal(end, planner.Next(Done(0), CompactionProgress.None, Offset.Zero)?.End.Value);
        Assert.True(planner.WantsRoll(Offset.Zero, new(500), segmentMs: 60_000));
    }

    [Fact]
    public void Tombstone_retention_starts_when_all_replicas_have_compacted()
    {
        Assert.Null(Next(Settings, Done(400), 9000, tombstone: 350, cleanedByAll: 0));
        var marked = Next(Settings, Done(400), 10_000, tombstone: 350)!;

        Assert.Equal(new CleanMark(new(400), 10_000), Assert.Single(marked.Marks));
        Assert.Null(Next(Settings, marked, 10_999, tombstone: 350));
        Assert.Null(Next(Settings, marked, nowMs: null, tombstone: 350));
        Assert.Equal(400, Next(Settings, marked, 11_000, tombstone: 350)?.Horizon.Value);
    }

    [Fact]
    public void A_recovery_starts_the_retention_of_tombstones_again()
    {
        var marked = Done(400) with { Marks = [new(new(400), 0)] };

        Assert.Null(Next(Settings, marked, 9000, tombstone: 350, recoveredAtMs: 8500));
        Assert.Equal(400, Next(Settings, marked, 9600, tombstone: 350, recoveredAtMs: 8500)?.Horizon.Value);
    }

    [Fact]
    public void The_last_record_is_kept_past_its_expiry_until_another_follows()
    {
        var marked = Done(400) with { Marks = [new(new(400), 0)] };

        Assert.Null(Next(Settings, marked, 9000, stable: 400, tombstone: 399));
        Assert.Equal(400, Next(Settings, marked, 9000, stable: 401, tombstone: 399)?.Horizon.Value);
    }

    [Fact]
    public void With_few_marks_tombstones_are_removed_neither_early_nor_much_too_late()
    {
        var order = Done(1_000_000);
        for (var nowMs = 1; nowMs < 5000; nowMs++)
        {
            var progress = new CompactionProgress(order.End, order.Horizon)
            {
                Expiring = (order.Horizon, order.End - 1),
            };
            order = new CompactionPlanner(Settings, Segments, order.End, nowMs).Next(
                order,
                progress,
                cleanedByAll: new(nowMs)
            )!;

            Assert.InRange(order.Marks.Length, 1, CompactionPlanner.MarksMax);
            Assert.InRange(order.Horizon.Value, nowMs - 1070, Math.Max(0, nowMs - 1000));
        }
    }

    private static CompactionOrder Done(long end) => CompactionOrder.None with { End = new(end) };

    private static CompactionOrder? Next(
        CompactionSettings settings,
        CompactionOrder last,
        long? nowMs,
        long stable = 500,
        long? tombstone = null,
        long cleanedByAll = 400,
        long? recoveredAtMs = null
    )
    {
        var progress = new CompactionProgress(last.End, last.Horizon)
        {
            Expiring = tombstone is { } at ? (new(at), new(at)) : null,
        };
        return new CompactionPlanner(settings, Segments, new(stable), nowMs) { RecoveredAtMs = recoveredAtMs }.Next(
            last,
            progress,
            new(cleanedByAll)
        );
    }
}
