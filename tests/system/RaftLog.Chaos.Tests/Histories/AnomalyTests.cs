using System.Diagnostics;
using RaftLog.Chaos.Histories;
using static RaftLog.Chaos.Histories.HistoryEvent;

namespace RaftLog.Chaos.Tests.Histories;

/// <summary>
/// Checks a small handwritten history for each anomaly: only that anomaly is reported, and the same history without it
/// is valid.
/// </summary>
public class AnomalyTests
{
    [Fact]
    public void One_offset_with_two_values_is_inconsistent() =>
        Only(
            Anomaly.InconsistentOffset,
            [
                Sent(1, 0, 10),
                Sent(2, 0, 11),
                Acknowledged(1, 0, 10, 0),
                Acknowledged(2, 0, 11, 0),
                FinallyRead(0, 0, 10),
                FinalEnd(0, 1),
            ]
        );

    [Fact]
    public void One_value_at_two_offsets_is_a_duplicate() =>
        Only(
            Anomaly.Duplicate,
            [Sent(1, 0, 10), Acknowledged(1, 0, 10, 0), FinallyRead(0, 0, 10), FinallyRead(0, 1, 10), FinalEnd(0, 2)]
        );

    [Fact]
    public void A_value_in_another_partition_is_a_duplicate() =>
        Only(
            Anomaly.Duplicate,
            [
                Sent(1, 0, 10),
                Acknowledged(1, 0, 10, 0),
                FinallyRead(0, 0, 10),
                FinalEnd(0, 1),
                FinallyRead(1, 0, 10),
                FinalEnd(1, 1),
            ]
        );

    [Fact]
    public void An_acknowledged_record_missing_from_the_final_read_is_lost() =>
        Only(
            Anomaly.LostWrite,
            [
                Sent(1, 0, 10),
                Sent(1, 0, 11),
                Acknowledged(1, 0, 10, 0),
                Acknowledged(1, 0, 11, 1),
                FinallyRead(0, 1, 11),
                FinalEnd(0, 2),
            ]
        );

    [Fact]
    public void A_record_acknowledged_without_an_offset_is_lost_if_absent_from_the_log() =>
        Only(Anomaly.LostWrite, [Sent(1, 0, 10), Acknowledged(1, 0, 10, -1), FinalEnd(0, 0)]);

    [Fact]
    public void A_record_that_was_acknowledged_without_an_offset_may_be_anywhere() =>
        Clean([
            Sent(1, 0, 10),
            Sent(1, 0, 11),
            Acknowledged(1, 0, 11, 1),
            Acknowledged(1, 0, 10, -1),
            FinallyRead(0, 0, 10),
            FinallyRead(0, 1, 11),
            FinalEnd(0, 2),
        ]);

    [Fact]
    public void An_acknowledged_record_beyond_the_log_end_is_unseen() =>
        Only(
            Anomaly.Unseen,
            [
                Sent(1, 0, 10),
                Sent(1, 0, 11),
                Acknowledged(1, 0, 10, 0),
                Acknowledged(1, 0, 11, 1),
                FinallyRead(0, 0, 10),
                FinalEnd(0, 1),
            ]
        );

    [Fact]
    public void A_consumed_record_that_vanishes_is_reported_even_if_never_acknowledged() =>
        Only(Anomaly.Vanished, [Sent(1, 0, 10), Read(1, 0, 0, 10), Unknown(1, 0, 10), FinalEnd(0, 0)]);

    [Fact]
    public void A_failed_write_must_not_be_read() =>
        Only(Anomaly.FailedWriteVisible, [Sent(1, 0, 10), Failed(1, 0, 10), FinallyRead(0, 0, 10), FinalEnd(0, 1)]);

    [Fact]
    public void A_value_that_was_never_sent_is_reported() =>
        Only(Anomaly.OutOfNowhere, [FinallyRead(0, 0, 10), FinalEnd(0, 1)]);

    [Fact]
    public void A_value_read_before_it_was_sent_is_reported()
    {
        var report = LogChecker.Check([Read(1, 0, 0, 10), Sent(1, 0, 10), FinallyRead(0, 0, 10), FinalEnd(0, 1)]);

        Assert.True(report.CountOf(Anomaly.OutOfNowhere) > 0);
    }

    [Fact]
    public void A_later_record_of_one_producer_at_a_lower_offset_is_reordered() =>
        Only(
            Anomaly.ReorderedSend,
            [Sent(1, 0, 10), Sent(1, 0, 11), FinallyRead(0, 0, 11), FinallyRead(0, 1, 10), FinalEnd(0, 2)]
        );

    [Fact]
    public void An_offset_redelivered_without_a_seek_is_a_reordered_read() =>
        Only(
            Anomaly.ReorderedRead,
            [Sent(1, 0, 10), Read(1, 0, 0, 10), Read(1, 0, 0, 10), FinallyRead(0, 0, 10), FinalEnd(0, 1)]
        );

    [Fact]
    public void A_record_passed_over_without_a_seek_is_a_skipped_read() =>
        Only(
            Anomaly.SkippedRead,
            [
                Sent(1, 0, 10),
                Sent(1, 0, 11),
                Positioned(1, 0, 0),
                Read(1, 0, 1, 11),
                FinallyRead(0, 0, 10),
                FinallyRead(0, 1, 11),
                FinalEnd(0, 2),
            ]
        );

    [Fact]
    public void An_end_offset_below_one_seen_before_the_request_is_a_regression() =>
        Only(
            Anomaly.HighWatermarkRegression,
            [
                Sent(1, 0, 10),
                EndAsked(1, 0),
                EndTold(1, 0, 1),
                EndAsked(2, 0),
                EndTold(2, 0, 0),
                FinallyRead(0, 0, 10),
                FinalEnd(0, 1),
            ]
        );

    [Fact]
    public void An_end_offset_at_or_below_an_acknowledged_offset_is_stale() =>
        Only(
            Anomaly.StaleEnd,
            [
                Sent(1, 0, 10),
                Acknowledged(1, 0, 10, 0),
                EndAsked(1, 0),
                EndTold(1, 0, 0),
                FinallyRead(0, 0, 10),
                FinalEnd(0, 1),
            ]
        );

    [Fact]
    public void An_offset_with_two_epochs_violates_epoch_order() =>
        Only(
            Anomaly.EpochOrder,
            [Sent(1, 0, 10), Read(1, 0, 0, 10, epoch: 3), FinallyRead(0, 0, 10, epoch: 4), FinalEnd(0, 1)]
        );

    [Fact]
    public void A_decreasing_epoch_violates_epoch_order() =>
        Only(
            Anomaly.EpochOrder,
            [
                Sent(1, 0, 10),
                Sent(1, 0, 11),
                FinallyRead(0, 0, 10, epoch: 4),
                FinallyRead(0, 1, 11, epoch: 3),
                FinalEnd(0, 2),
            ]
        );

    [Fact]
    public void A_decreasing_term_in_a_replica_violates_epoch_order() =>
        Only(Anomaly.EpochOrder, [ReplicaEntry(1, 0, 1, 4, 0), ReplicaEntry(1, 0, 2, 3, 0)]);

    [Fact]
    public void Replicas_with_different_entries_are_unequal() =>
        Only(
            Anomaly.ReplicaInequality,
            [
                ReplicaEntry(1, 0, 1, 1, 77),
                ReplicaEntry(1, 0, 2, 1, 78),
                ReplicaEntry(2, 0, 1, 1, 77),
                ReplicaEntry(2, 0, 2, 1, 79),
            ]
        );

    [Fact]
    public void A_replica_that_ends_earlier_is_unequal() =>
        Only(
            Anomaly.ReplicaInequality,
            [ReplicaEntry(1, 0, 1, 1, 77), ReplicaEntry(1, 0, 2, 1, 78), ReplicaEntry(2, 0, 1, 1, 77)]
        );

    [Fact]
    public void A_replica_with_a_hole_is_unequal() =>
        Only(
            Anomaly.ReplicaInequality,
            [
                ReplicaEntry(1, 0, 1, 1, 77),
                ReplicaEntry(1, 0, 2, 1, 78),
                ReplicaEntry(1, 0, 3, 1, 79),
                ReplicaEntry(2, 0, 1, 1, 77),
                ReplicaEntry(2, 0, 3, 1, 79),
            ]
        );

    [Fact]
    public void Responses_that_were_in_flight_may_be_old() =>
        Clean([
            Sent(1, 0, 10),
            EndAsked(1, 0),
            Acknowledged(1, 0, 10, 0),
            EndTold(1, 0, 0),
            EndAsked(1, 0),
            EndTold(1, 0, 1),
            FinallyRead(0, 0, 10),
            FinalEnd(0, 1),
        ]);

    [Fact]
    public void Records_deleted_on_request_may_be_missing() =>
        Clean([
            Sent(1, 0, 10),
            Sent(1, 0, 11),
            Acknowledged(1, 0, 10, 0),
            Acknowledged(1, 0, 11, 1),
            Read(1, 0, 0, 10),
            FinalStart(0, 1),
            FinallyRead(0, 1, 11),
            FinalEnd(0, 2),
        ]);

    [Fact]
    public void A_partition_without_a_final_read_is_not_reported_as_clean()
    {
        var report = LogChecker.Check([Sent(1, 0, 10), Acknowledged(1, 0, 10, 0)]);

        Assert.Equal(1, report.PartitionsUnjudged);
        Assert.False(report.IsClean);
    }

    [Fact]
    public void A_history_round_trips_through_a_file_and_a_corrupt_file_is_rejected()
    {
        var history = new History();
        for (var i = 0; i < 40_000; i++)
            history.Record(Acknowledged(i % 3, i % 5, i, i * 2L));
        using var file = new MemoryStream();
        history.Save(file);
        file.Position = 0;

        Assert.Equal(40_000, history.Count);
        Assert.Equal(history.Events(), History.Load(file).Events());

        file.SetLength(file.Length - 1);
        file.Position = 0;
        Assert.Throws<InvalidDataException>(() => History.Load(file));
        Assert.Throws<InvalidDataException>(() => History.Load(new MemoryStream(new byte[32])));
    }

    /// <summary>
    /// The suites check hundreds of thousands of operations. The limit allows for a busy machine and is not a
    /// benchmark.
    /// </summary>
    [Fact]
    public void A_million_operations_are_checked_within_seconds()
    {
        var history = new History();
        for (long i = 0; i < 350_000; i++)
        {
            var partition = (int)(i % 12);
            history.Record(Sent(1, partition, i));
            history.Record(Acknowledged(1, partition, i, i / 12));
            history.Record(FinallyRead(partition, i / 12, i, epoch: 1));
        }

        for (var p = 0; p < 12; p++)
            history.Record(FinalEnd(p, 350_000));
        var clock = Stopwatch.StartNew();

        var report = LogChecker.Check(history.Events());

        Assert.True(report.IsClean);
        Assert.Equal(1_050_000, report.Operations);
        Assert.True(clock.Elapsed < TimeSpan.FromSeconds(20), $"{clock.Elapsed}");
    }

    private static void Only(Anomaly anomaly, HistoryEvent[] history)
    {
        var report = LogChecker.Check(history);

        Assert.All(Enum.GetValues<Anomaly>(), a =>
            Assert.True(report.CountOf(a) > 0 == (a == anomaly), $"{a}: {string.Join('\n', report.Findings)}")
        );
        Assert.False(report.IsClean);
    }

    private static void Clean(HistoryEvent[] history)
    {
        var report = LogChecker.Check(history);

        Assert.True(report.IsClean, string.Join('\n', report.Findings));
    }
}
