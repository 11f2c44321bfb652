using System.Runtime.InteropServices;

namespace RaftLog.Chaos.Histories;

/// <summary>Tracks the observed state of each offset in one partition, and the observed end offsets.</summary>
internal sealed class PartitionLedger(int partition, CheckReport report)
{
    private const int PageSlots = 1024;

    private readonly SortedDictionary<long, Slot[]> _pages = [];

    /// <summary>
    /// The highest end offset (exclusive) that any client received or could infer from a consumed record.
    /// </summary>
    public long SeenEnd { get; private set; }

    /// <summary>One past the highest offset acknowledged.</summary>
    public long AcknowledgedEnd { get; private set; }

    public long FinalStart { get; set; }

    /// <summary>The end offset of the final read; -1 if there was no final read.</summary>
    public long FinalEnd { get; set; } = -1;

    public void Acknowledge(long offset, long value)
    {
        ref var slot = ref SlotAt(offset);
        Put(ref slot, offset, value);
        slot.Marks |= Marks.Acknowledged;
        AcknowledgedEnd = Math.Max(AcknowledgedEnd, offset + 1);
    }

    public void Read(long offset, long value, int epoch, bool isFinal)
    {
        ref var slot = ref SlotAt(offset);
        Put(ref slot, offset, value);
        slot.Marks |= isFinal ? Marks.Read | Marks.FinallyRead : Marks.Read;
        SeeEnd(offset + 1);
        if (epoch < 0)
            return;
        if (slot.EpochPlusOne != 0 && slot.EpochPlusOne != epoch + 1)
        {
            report.Add(
                Anomaly.EpochOrder,
                partition,
                $"offset {offset} was read with epochs {slot.EpochPlusOne - 1} and {epoch}"
            );
        }

        slot.EpochPlusOne = epoch + 1;
    }

    public void SeeEnd(long end) => SeenEnd = Math.Max(SeenEnd, end);

    /// <summary>
    /// The first offset of the range (from inclusive, to exclusive) that is known to hold a record; -1 when none is.
    /// </summary>
    public long FirstKnown(long from, long to)
    {
        for (var offset = from; offset < to; offset++)
        {
            if (!_pages.TryGetValue(offset / PageSlots, out var page))
            {
                offset = (((offset / PageSlots) + 1) * PageSlots) - 1;
                continue;
            }

            if (page[offset % PageSlots].Marks != 0)
                return offset;
        }

        return -1;
    }

    /// <summary>Checks each offset once the history is complete.</summary>
    public void Close()
    {
        var highest = (Offset: -1L, EpochPlusOne: 0);
        foreach (var (number, page) in _pages)
        {
            for (var i = 0; i < PageSlots; i++)
            {
                ref var slot = ref page[i];
                if (slot.Marks == 0)
                    continue;
                var offset = (number * PageSlots) + i;
                JudgeFinally(in slot, offset);
                if (slot.EpochPlusOne == 0)
                    continue;
                if (slot.EpochPlusOne < highest.EpochPlusOne)
                {
                    report.Add(
                        Anomaly.EpochOrder,
                        partition,
                        $"offset {offset} has epoch {slot.EpochPlusOne - 1}, offset {highest.Offset} before it has {highest.EpochPlusOne - 1}"
                    );
                }
                else
                {
                    highest = (offset, slot.EpochPlusOne);
                }
            }
        }
    }

    private void JudgeFinally(in Slot slot, long offset)
    {
        if (FinalEnd < 0 || offset < FinalStart || (slot.Marks & Marks.FinallyRead) != 0)
            return;
        if ((slot.Marks & Marks.Acknowledged) != 0)
        {
            if (offset >= FinalEnd)
                report.Add(
                    Anomaly.Unseen,
                    partition,
                    $"offset {offset} was acknowledged for {slot.ValuePlusOne - 1}; the log ends at {FinalEnd}"
                );
            else
                report.Add(
                    Anomaly.LostWrite,
                    partition,
                    $"offset {offset} was acknowledged for {slot.ValuePlusOne - 1} and holds nothing"
                );
        }

        if ((slot.Marks & Marks.Read) != 0)
        {
            report.Add(
                Anomaly.Vanished,
                partition,
                $"offset {offset} was read as {slot.ValuePlusOne - 1} and is not there at the end ({FinalEnd})"
            );
        }
    }

    private void Put(ref Slot slot, long offset, long value)
    {
        if (slot.ValuePlusOne == 0)
            slot.ValuePlusOne = value + 1;
        else if (slot.ValuePlusOne != value + 1)
        {
            report.Add(
                Anomaly.InconsistentOffset,
                partition,
                $"offset {offset} has the values {slot.ValuePlusOne - 1} and {value}"
            );
        }
    }

    private ref Slot SlotAt(long offset)
    {
        if (!_pages.TryGetValue(offset / PageSlots, out var page))
            _pages[offset / PageSlots] = page = new Slot[PageSlots];
        return ref page[offset % PageSlots];
    }

    [Flags]
    private enum Marks : byte
    {
        Acknowledged = 1,
        Read = 2,
        FinallyRead = 4,
    }

    [StructLayout(LayoutKind.Auto)]
    private struct Slot
    {
        public long ValuePlusOne;
        public int EpochPlusOne;
        public Marks Marks;
    }
}
