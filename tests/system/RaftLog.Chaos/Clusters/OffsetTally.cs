using System.Collections;

namespace RaftLog.Chaos.Clusters;

/// <summary>Tracks the offsets acknowledged to producers and those consumed by a group. Thread-safe.</summary>
internal sealed class OffsetTally(int partitions)
{
    private const int FirstOffsets = 1 << 16;

    private readonly Lock _gate = new();
    private readonly BitArray[] _acknowledged =
    [
        .. Enumerable.Range(0, partitions).Select(static _ => new BitArray(FirstOffsets)),
    ];
    private readonly BitArray[] _read =
    [
        .. Enumerable.Range(0, partitions).Select(static _ => new BitArray(FirstOffsets)),
    ];
    private long _unread;
    private long _reads;
    private long _again;

    /// <summary>Acknowledged and not read yet.</summary>
    internal long Unread
    {
        get
        {
            lock (_gate)
                return _unread;
        }
    }

    /// <summary>Records read.</summary>
    internal long Read => Interlocked.Read(ref _reads);

    /// <summary>The number of redelivered records.</summary>
    internal long Again => Interlocked.Read(ref _again);

    internal void Acknowledge(int partition, long offset)
    {
        lock (_gate)
        {
            if (!Mark(_acknowledged[partition], offset) && !Has(_read[partition], offset))
                _unread++;
        }
    }

    internal void Consume(int partition, long offset)
    {
        lock (_gate)
        {
            _reads++;
            if (Mark(_read[partition], offset))
                _again++;
            else if (Has(_acknowledged[partition], offset))
                _unread--;
        }
    }

    /// <summary>Marks an offset. Returns true if it was already marked.</summary>
    private static bool Mark(BitArray bits, long offset)
    {
        var at = checked((int)offset);
        while (at >= bits.Length)
            bits.Length *= 2;
        var was = bits[at];
        bits[at] = true;
        return was;
    }

    private static bool Has(BitArray bits, long offset) => offset < bits.Length && bits[(int)offset];
}
