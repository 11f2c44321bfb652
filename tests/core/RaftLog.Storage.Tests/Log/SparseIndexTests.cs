using CsCheck;
using RaftLog.Primitives;
using RaftLog.Storage.Log.Format;

namespace RaftLog.Storage.Tests.Log;

public sealed class SparseIndexTests
{
    private const int EntryBytes = 1000;
    private const int IntervalBytes = 4096;

    [Fact]
    public void A_long_segment_has_a_bounded_index_that_still_finds_every_place()
    {
        const int Entries = 300_000;
        var index = new SparseIndex();
        for (var i = 0; i < Entries; i++)
            index.Observe(RowAt(i), maxTimestampBeforeMs: i - 1, IntervalBytes);

        Assert.InRange(index.Rows.Count, SparseIndex.RowsMax / 2, SparseIndex.RowsMax);
        Assert.True(index.TimeRows.Count <= index.Rows.Count);
        var readInVainMax = 0L;
        for (var i = 0; i < Entries; i += 97)
        {
            var floor = index.Floor(new LogIndex(i + 1), RowAt(0));
            Assert.Equal(RowAt((int)(floor.Index.Value - 1)), floor);
            Assert.True(floor.Index.Value <= i + 1);
            Assert.Equal(floor, index.Floor(new Offset(i), RowAt(0)));
            readInVainMax = Math.Max(readInVainMax, RowAt(i).Position - floor.Position);
        }

        Assert.InRange(readInVainMax, IntervalBytes, 5L * Entries * EntryBytes / (2 * SparseIndex.RowsMax));
    }

    /// <summary>
    /// Truncation takes the segment's largest timestamp from the index, so thinning must not lose any increase.
    /// </summary>
    [Fact]
    public void Each_row_knows_the_largest_timestamp_before_it_however_often_the_index_was_thinned()
    {
        Gen.Int[0, 50]
            .Array[10_000, 20_000]
            .ForAll(
                steps =>
                {
                    var index = new SparseIndex();
                    var largestBefore = new long[steps.Length];
                    var largest = -1L;
                    for (var i = 0; i < steps.Length; i++)
                    {
                        largestBefore[i] = largest;
                        index.Observe(RowAt(i), largest, intervalBytes: 500);

                        // The timestamp is constant for long stretches, so most rows do not increase it.
                        if (steps[i] == 0)
                            largest += 1 + (i % 7);
                    }

                    foreach (var row in index.Rows)
                        Assert.Equal(largestBefore[row.Index.Value - 1], index.MaxTimestampBefore(row.Index));
                    for (var ms = 0L; ms <= largest; ms += 5)
                    {
                        if (index.FloorTime(ms) is { } row)
                            Assert.True(largestBefore[row.Index.Value - 1] < ms);
                    }
                },
                runs: 20
            );
    }

    private static SparseRow RowAt(int entry) =>
        new(new LogIndex(entry + 1), new Offset(entry), 128 + ((long)entry * EntryBytes), (uint)entry);
}
