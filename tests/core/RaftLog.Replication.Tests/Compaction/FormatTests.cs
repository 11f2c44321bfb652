using RaftLog.Replication.Compaction;
using RaftLog.Replication.State;

namespace RaftLog.Replication.Tests.Compaction;

/// <summary>The bytes of docs/internals/log-format.md.</summary>
public sealed class FormatTests
{
    private static readonly byte[] Order = Convert.FromHexString(
        "0201" + "C801" + "14" + "02" + "64D00F" + "04" + "0A04"
    );

    [Fact]
    public void A_compaction_order_matches_its_golden_bytes()
    {
        var order = new CompactionOrder(new(100), new(10), [new(new(50), 1000)], [new(5), new(7)]);

        Assert.Equal(Order, order.ToBytes());
        Assert.Equal(Order, CompactionOrder.Read(Order).ToBytes());
    }

    [Fact]
    public void An_order_that_is_shorter_longer_or_newer_is_refused()
    {
        for (var length = 0; length < Order.Length; length++)
            Assert.Throws<InvalidDataException>(() => CompactionOrder.Read(Order.AsSpan(0, length)));
        Assert.Throws<InvalidDataException>(() => CompactionOrder.Read([.. Order, 0]));
        Assert.Throws<InvalidDataException>(() => CompactionOrder.Read([2, 2, .. Order[2..]]));
    }

    [Fact]
    public void A_progress_note_matches_its_golden_bytes_and_an_unknown_note_means_no_progress()
    {
        var progress = new CompactionProgress(new(9), new(2)) { NextIndex = new(5), Expiring = (new(3), new(8)) };
        var note = Convert.FromHexString(
            "01"
                + "0900000000000000"
                + "0200000000000000"
                + "0500000000000000"
                + "0300000000000000"
                + "0800000000000000"
        );

        Assert.Equal(note, progress.ToBytes());
        Assert.Equal(progress, CompactionProgress.Read(note));
        Assert.Null(CompactionProgress.Read((progress with { Expiring = null }).ToBytes()).Expiring);
        Assert.Equal(CompactionProgress.None, CompactionProgress.Read([2, .. note[1..]]));
    }
}
