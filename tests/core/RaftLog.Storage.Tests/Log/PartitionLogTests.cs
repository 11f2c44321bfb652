using RaftLog.Primitives;
using RaftLog.Simulation;
using RaftLog.Storage.Disks;
using RaftLog.Storage.Log;
using RaftLog.Storage.Log.Format;

namespace RaftLog.Storage.Tests.Log;

public class PartitionLogTests
{
    private readonly MemoryDisk _disk = new();

    [Fact]
    public void New_log_is_empty_and_makes_no_folder_before_the_first_append()
    {
        var log = new LogHarness(_disk);

        Assert.Equal(RecoveryOutcome.Clean, log.Recovered.Outcome);
        Assert.Equal(
            (1, 0, 0, 0),
            (log.Log.FirstIndex.Value, log.Log.LastIndex.Value, log.Log.EndOffset.Value, log.Log.LastTerm.Value)
        );
        Assert.Empty(_disk.ListDirectories(""));
    }

    [Fact]
    public void Appended_entries_are_there_at_once_and_reported_after_the_flush()
    {
        var log = new LogHarness(_disk);
        log.AppendNoOp(1);
        log.AppendData(1, records: 3);

        Assert.Equal((2, 3, 0), (log.Log.LastIndex.Value, log.Log.EndOffset.Value, log.Log.AckableIndex.Value));
        Assert.Empty(log.Reports);
        log.Flush();

        Assert.Equal([(new LogIndex(2), new Term(1))], log.Reports);
        Assert.Equal((0, 0), (log.Log.PendingBytes, log.Log.UnflushedBytes));
    }

    [Fact]
    public void Killed_and_reopened_log_holds_every_entry()
    {
        var log = new LogHarness(_disk);
        FillSegments(log, 50);
        log.Flush();
        var written = log.Contents();

        var reopened = new LogHarness(_disk);

        Assert.Equal(RecoveryOutcome.Clean, reopened.Recovered.Outcome);
        Assert.Equal(written, reopened.Contents());
        Assert.True(reopened.Log.SegmentBoundaries.Length > 3);
        Assert.Equal(log.Log.SegmentBoundaries, reopened.Log.SegmentBoundaries);
        Assert.Equal(log.Log.Epochs.Rows.ToArray(), reopened.Log.Epochs.Rows.ToArray());
        Assert.Equal((log.Log.LastTerm, log.Log.EndOffset), (reopened.Log.LastTerm, reopened.Log.EndOffset));
    }

    [Fact]
    public void Old_timestamps_roll_a_segment_only_after_its_minimum_lifetime()
    {
        var (age, lifetime) = (TimeSpan.FromHours(1), TimeSpan.FromMinutes(1));
        var log = new LogHarness(
            _disk,
            LogHarness.SmallSegments with
            {
                SegmentAge = age,
                SegmentLifetimeMin = lifetime,
            }
        );
        var created = log.AppendData(1, timestampMs: 0).AppendTimeMs;
        var later = 2 * (long)age.TotalMilliseconds;

        Assert.False(log.Log.ShouldRollBefore(0, created + 59_999, timestampMs: later));
        Assert.True(log.Log.ShouldRollBefore(0, created + 60_000, timestampMs: later));
    }

    [Fact]
    public void The_first_segment_is_as_old_after_a_restart_as_before()
    {
        var options = LogHarness.SmallSegments with { SegmentAge = TimeSpan.FromSeconds(1) };
        var log = new LogHarness(_disk, options);
        var first = log.AppendNoOp(1).AppendTimeMs;
        log.Flush();

        var reopened = new LogHarness(_disk, options).Log;

        Assert.False(reopened.ShouldRollBefore(0, first + 1000));
        Assert.True(reopened.ShouldRollBefore(0, first + 1001));
    }

    /// <param name="maxTimestampMs">The largest record timestamp; -1 if no record has one.</param>
    /// <param name="lastUntimedMs">Append time of the last record without a timestamp; -1 in release 0.1.</param>
    /// <param name="lastAppendMs">Append time of the last entry; a leader's first entry has none.</param>
    /// <param name="nextCreatedMs">Creation time of the next segment.</param>
    /// <param name="expected">The time from which the segment's age is measured.</param>
    [Theory]
    [InlineData(500, -1, 700, 800, 500)]
    [InlineData(500, 600, 700, 800, 600)]
    [InlineData(900, 600, 700, 800, 900)]
    [InlineData(-1, 600, 700, 800, 600)]
    [InlineData(-1, -1, 700, 800, 700)]
    [InlineData(-1, -1, 0, 800, 800)]
    [InlineData(-1, 9000, 9000, 800, 800)]
    [InlineData(-1, -1, 0, long.MaxValue, -1)]
    public void Segment_age_counts_from_the_newest_record_timestamp_or_the_append_time(
        long maxTimestampMs,
        long lastUntimedMs,
        long lastAppendMs,
        long nextCreatedMs,
        long expected
    )
    {
        var segment = new Segment
        {
            FirstIndex = new LogIndex(1),
            BaseOffset = Offset.Zero,
            PreviousTerm = Term.Zero,
            CreatedTimeMs = 1,
            MaxTimestampMs = maxTimestampMs,
            LastUntimedMs = lastUntimedMs,
            LastAppendTimeMs = lastAppendMs,
        };

        Assert.Equal(expected, segment.NewestTimeMs(nextCreatedMs));
    }

    [Fact]
    public void A_reopened_log_resumes_at_its_previous_end()
    {
        var log = new LogHarness(_disk);
        FillSegments(log, 20);
        var checkpoint = log.Log.Close();

        var reopened = new LogHarness(_disk, checkpoint: checkpoint);
        FillSegments(reopened, 20);
        reopened.Flush();

        Assert.Equal(40, reopened.Contents().Count);
        Assert.Equal((20, log.Log.LastTerm), (checkpoint!.Value.SyncedIndex.Value, checkpoint.Value.Term));
        Assert.Equal(reopened.Contents(), new LogHarness(_disk).Contents());
    }

    [Theory]
    [InlineData(1 << 20)]
    [InlineData(0)]
    public void Reads_by_offset_give_the_same_batches_from_memory_and_from_disk(long tailBytes)
    {
        var log = new LogHarness(_disk, tailBytes: tailBytes);
        var entries = new List<LogEntry>();
        for (var i = 0; i < 40; i++)
        {
            if (i % 7 == 0)
                log.AppendNoOp(1 + (i / 10));
            RollWhenDue(log, 200);
            entries.Add(log.AppendData(1 + (i / 10), records: 1 + (i % 4), valueBytes: 100, fill: (byte)i));
            log.Flush();
        }

        for (var offset = Offset.Zero; offset < log.Log.EndOffset; offset += 1)
        {
            using var lease = new BatchLease();
            var status = log.Log.TryReadTail(offset, log.Log.EndOffset, 500, atLeastOne: true, lease);
            if (tailBytes == 0)
                Assert.Equal(LogReadStatus.NotInMemory, status);
            if (status == LogReadStatus.NotInMemory)
                status = log.Log.Read(offset, log.Log.EndOffset, 500, atLeastOne: true, lease);

            var first = entries.Single(entry => entry.BaseOffset <= offset && offset < entry.EndOffset);
            var expected = entries.Where(entry => entry.Index >= first.Index).Take(3).ToList();
            Assert.Equal(LogReadStatus.Hit, status);
            Assert.Equal(first.BaseOffset, lease.FirstOffset);
            Assert.Equal(expected.Count, lease.Batches.Count);
            Assert.Equal(expected[^1].EndOffset, lease.EndOffset);
            Assert.All(lease.Batches.Zip(expected), pair =>
                Assert.Equal(pair.Second.BaseOffset.Value, BatchFields.BaseOffset(pair.First.Span))
            );
            Assert.All(lease.Batches, batch => Assert.True(BatchFields.CrcMatches(batch.Span)));
        }
    }

    [Theory]
    [InlineData(1 << 20)]
    [InlineData(0)]
    public void Reads_by_index_give_whole_entries_within_the_bound(long tailBytes)
    {
        var log = new LogHarness(_disk, tailBytes: tailBytes);
        FillSegments(log, 30);
        log.Flush();
        if (tailBytes == 0)
            Assert.Equal(0, log.Budget.Bytes);
        var all = log.Contents();

        for (var index = new LogIndex(1); index <= log.Log.LastIndex; index += 1)
        {
            using var lease = new EntryLease();
            Assert.Equal(LogReadStatus.Hit, log.Log.ReadEntries(index, log.Log.LastIndex, 300, lease));
            Assert.Equal(
                all[(int)index.Value - 1],
                LogHarness.Describe(lease.Entries[0], lease.Entries[0].PayloadSpan)
            );
            Assert.True(lease.Entries.Count == 1 || lease.PayloadBytes <= 300);
        }
    }

    [Fact]
    public void Read_stops_at_the_exclusive_end_and_returns_one_batch_however_large()
    {
        var log = new LogHarness(_disk, tailBytes: 0);
        log.AppendData(1, records: 2, valueBytes: 1000);
        log.AppendData(1, records: 2, valueBytes: 1000);
        log.Flush();
        using var lease = new BatchLease();

        Assert.Equal(LogReadStatus.Empty, log.Log.Read(Offset.Zero, new Offset(4), 10, atLeastOne: false, lease));
        Assert.Equal(LogReadStatus.Hit, log.Log.Read(Offset.Zero, new Offset(4), 10, atLeastOne: true, lease));
        Assert.Equal(new Offset(2), lease.EndOffset);
        lease.Dispose();
        Assert.Equal(LogReadStatus.Hit, log.Log.Read(Offset.Zero, new Offset(2), 10_000, atLeastOne: true, lease));
        Assert.Equal(new Offset(2), lease.EndOffset);
        lease.Dispose();
        Assert.Equal(LogReadStatus.Empty, log.Log.Read(new Offset(2), new Offset(2), 10_000, atLeastOne: true, lease));
    }

    [Fact]
    public void A_noncontiguous_append_is_an_internal_error()
    {
        var log = new LogHarness(_disk);
        var entry = log.AppendData(2);

        Assert.Throws<InvariantBrokenException>(() => log.Log.Append([entry]));
        Assert.Throws<InvariantBrokenException>(() => log.AppendNoOp(1));
        Assert.Equal(1, log.Log.LastIndex.Value);
    }

    internal static void FillSegments(LogHarness log, int count)
    {
        for (var i = 0; i < count; i++)
        {
            RollWhenDue(log, 120);
            var term = Math.Max(1, log.Log.LastTerm.Value) + (i % 9 == 8 ? 1 : 0);
            if (i % 9 == 8)
                log.AppendNoOp(term);
            else if (i % 11 == 5)
                log.AppendConfiguration(term, (byte)i);
            else
                log.AppendData(
                    term,
                    records: 1 + (i % 3),
                    valueBytes: 60 + i,
                    timestampMs: 1000 + (i * 10),
                    fill: (byte)i
                );
        }
    }

    internal static void RollWhenDue(LogHarness log, int payloadBytes)
    {
        var next = new LogEntry
        {
            Kind = EntryKind.Command,
            Index = log.Log.LastIndex + 1,
            Term = log.Log.LastTerm,
            BaseOffset = log.Log.EndOffset,
            Payload = new PayloadPool(0).Rent(payloadBytes),
        };
        if (log.Log.ShouldRollBefore(next.PayloadLength, 1))
            log.Roll((byte)log.Log.LastIndex.Value);
    }
}
