using RaftLog.Primitives;

namespace RaftLog.Storage.Log.Caching;

/// <summary>
/// A ring buffer of a log's newest entries, contiguous up to the log end. Holds a reference to each payload. Guarded by
/// the log's lock.
/// </summary>
internal sealed class TailCache
{
    /// <summary>The memory charged per entry in addition to its payload, for its ring slot and bookkeeping.</summary>
    private const int EntryOverheadBytes = 128;

    /// <summary>A ring with at most this many slots (about 14 KB) is not shrunk.</summary>
    private const int RingLengthKept = 256;

    private LogEntry[] _ring = new LogEntry[16];
    private int _start;

    public int Count { get; private set; }

    public long Bytes { get; private set; }

    public ref readonly LogEntry this[int position] => ref _ring[(_start + position) & (_ring.Length - 1)];

    /// <summary>The memory that an entry counts against the tail cache budget.</summary>
    public static long ChargeOf(in LogEntry entry) => (entry.Payload?.CapacityBytes ?? 0) + EntryOverheadBytes;

    public void Add(in LogEntry entry)
    {
        if (Count == _ring.Length)
            Resize(_ring.Length * 2);
        entry.Payload?.AddReference();
        _ring[(_start + Count) & (_ring.Length - 1)] = entry;
        Count++;
        Bytes += ChargeOf(entry);
    }

    /// <summary>Evicts the entries that lie wholly below <paramref name="end"/>. Returns the bytes freed.</summary>
    public long EvictBelow(LogIndex end)
    {
        var before = Bytes;
        while (Count > 0 && this[0].LastIndex < end)
        {
            Drop(_start);
            _start = (_start + 1) & (_ring.Length - 1);
        }

        // Shrink, so that one burst of small entries does not leave every log with a large ring permanently.
        if (_ring.Length > RingLengthKept && Count < _ring.Length / 8)
            Resize(_ring.Length / 4);
        return before - Bytes;
    }

    /// <summary>Drops the entries at and after <paramref name="index"/>. Returns the bytes freed.</summary>
    public long TruncateFrom(LogIndex index)
    {
        var before = Bytes;
        while (Count > 0 && this[Count - 1].Index >= index)
            Drop((_start + Count - 1) & (_ring.Length - 1));
        return before - Bytes;
    }

    /// <summary>
    /// The position of the entry that occupies <paramref name="index"/>; -1 if the index precedes the cache,
    /// <see cref="Count"/> if it follows.
    /// </summary>
    public int FindIndex(LogIndex index)
    {
        // Most reads want the newest entry, and each step of the search is a CPU cache miss.
        if (Count > 0 && index == this[Count - 1].Index)
            return Count - 1;
        if (Count > 0 && index < this[0].Index)
            return -1;
        int low = 0,
            high = Count;
        while (low < high)
        {
            var middle = (low + high) >>> 1;
            if (this[middle].LastIndex < index)
                low = middle + 1;
            else
                high = middle;
        }

        return low;
    }

    /// <summary>
    /// The position of the first entry that ends after <paramref name="offset"/>; <see cref="Count"/> when none does.
    /// </summary>
    public int FindOffset(Offset offset)
    {
        int low = Count > 0 && this[Count - 1].BaseOffset <= offset ? Count - 1 : 0,
            high = Count;
        while (low < high)
        {
            var middle = (low + high) >>> 1;
            if (this[middle].EndOffset <= offset)
                low = middle + 1;
            else
                high = middle;
        }

        return low;
    }

    private void Drop(int slot)
    {
        Bytes -= ChargeOf(_ring[slot]);
        _ring[slot].Payload?.Release();
        _ring[slot] = default;
        Count--;
    }

    private void Resize(int length)
    {
        var ring = new LogEntry[length];
        for (var i = 0; i < Count; i++)
            ring[i] = this[i];
        (_ring, _start) = (ring, 0);
    }
}
