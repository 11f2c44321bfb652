using System.Numerics;
using RaftLog.Primitives;

namespace RaftLog.Replication.Compaction;

/// <summary>
/// Maps each key in a log range to its latest offset, in bounded memory. The range ends when the map is full. Not
/// thread-safe.
/// </summary>
/// <remarks>
/// Keys are identified by a keyed hash, with a new secret for each range: 32 bits select the slot, which stores the
/// other 96. Neither lookup results nor capacity depend on the secret, so simulations are deterministic.
/// One sixteenth of the memory is a bitmap with one bit per offset, covering as much of the range as fits. A set bit
/// means that a later record has the same key. Records that the bitmap covers need not be hashed again, and a fully
/// superseded batch is not even decompressed.
/// </remarks>
internal sealed class KeyMap
{
    private const int SlotBytes = 16;
    private const int SlotsMin = 4;
    private const int PageBits = 13;
    private const int PageSlots = 1 << PageBits;

    // Keys are inserted in small batches, so that their CPU cache misses overlap.
    private readonly (int Home, Slot Slot)[] _waiting = new (int, Slot)[32];
    private int _waitingCount;

    // The slots are split into pages, so that growing the map creates no garbage.
    private Slot[][] _pages = [];
    private ulong[] _superseded = [];
    private SipHash _hash;
    private Offset _start;
    private long _markedOffsets;
    private int _slots;
    private int _count;

    /// <summary>The memory in use for this range, in bytes.</summary>
    internal long Bytes => ((long)_slots * SlotBytes) + (_markedOffsets / 8);

    private int KeysMax => _slots / 4 * 3;

    /// <summary>
    /// Clears the map for a range from <paramref name="start"/> up to at most <paramref name="end"/> (exclusive).
    /// </summary>
    internal void Reset(Offset start, Offset end, int bytesMax)
    {
        var offsets = Math.Min(end - start, uint.MaxValue);
        var words = (int)Math.Min((offsets + 63) / 64, bytesMax / 16 / sizeof(ulong));
        _slots = (int)Math.Max(SlotsMin, Math.Min((offsets + 2) / 3 * 4, (bytesMax - (bytesMax / 16)) / SlotBytes));
        (_hash, _start, _markedOffsets, _count, _waitingCount) = (SipHash.WithNewSecret(), start, words * 64L, 0, 0);
        if (_superseded.Length < words)
            _superseded = new ulong[words];
        else
            Array.Clear(_superseded, 0, words);

        var pages = (_slots + PageSlots - 1) / PageSlots;
        if (_pages.Length < pages)
            Array.Resize(ref _pages, pages);
        for (var i = 0; i < pages; i++)
        {
            _pages[i] ??= GC.AllocateUninitializedArray<Slot>(PageSlots);
            Array.Clear(_pages[i], 0, Math.Min(PageSlots, _slots - (i * PageSlots)));
        }
    }

    /// <summary>Adds the next record of the range. Returns false if the map is full.</summary>
    internal bool TryAdd(ReadOnlySpan<byte> key, Offset offset)
    {
        if (_waitingCount == _waiting.Length || _count + _waitingCount >= KeysMax)
            Complete();
        if (_count >= KeysMax || offset - _start >= uint.MaxValue)
            return false;
        _waiting[_waitingCount++] = Describe(key, (uint)(offset - _start + 1));
        return true;
    }

    /// <summary>Inserts the buffered keys. Must be called before the first lookup.</summary>
    internal void Complete()
    {
        var waiting = _waiting.AsSpan(0, _waitingCount);
        foreach (ref readonly var key in waiting)
            _ = Volatile.Read(in At(key.Home).Position);
        foreach (ref readonly var key in waiting)
        {
            ref var slot = ref Find(key.Home, key.Slot);
            var earlier = slot.Position - 1L;
            if (earlier < 0)
                _count++;
            else if (earlier < _markedOffsets)
                _superseded[earlier >> 6] |= 1UL << (int)earlier;
            slot = key.Slot;
        }

        _waitingCount = 0;
    }

    /// <summary>
    /// True if the range has a later record with this key. The given record must either precede the range or have been
    /// added.
    /// </summary>
    internal bool IsSuperseded(ReadOnlySpan<byte> key, Offset offset)
    {
        var at = offset - _start;
        if (at >= 0 && at < _markedOffsets)
            return (_superseded[at >> 6] & (1UL << (int)at)) != 0;
        if (_count == 0)
            return false;
        var (home, wanted) = Describe(key, 0);
        var position = Find(home, wanted).Position;
        return position != 0 && position - 1L > at;
    }

    /// <summary>
    /// Counts the records from <paramref name="from"/> to <paramref name="end"/> (exclusive) that the bitmap marks as
    /// superseded.
    /// </summary>
    internal int CountSuperseded(Offset from, Offset end)
    {
        var count = 0;
        var until = Math.Min(end - _start, _markedOffsets);
        for (var at = Math.Max(from - _start, 0); at < until; at = (at | 63) + 1)
        {
            var bits = _superseded[at >> 6] >> (int)at;
            count += BitOperations.PopCount(until - at < 64 ? bits & ((1UL << (int)(until - at)) - 1) : bits);
        }

        return count;
    }

    private (int Home, Slot Slot) Describe(ReadOnlySpan<byte> key, uint position)
    {
        var (low, high) = _hash.Of(key);
        return ((int)(((high >> 32) * (ulong)_slots) >> 32), new Slot(low, (uint)high, position));
    }

    /// <summary>Returns the key's slot, or the free slot where the key belongs.</summary>
    private ref Slot Find(int home, in Slot key)
    {
        for (var i = home; ; i = i + 1 == _slots ? 0 : i + 1)
        {
            ref var slot = ref At(i);
            if (slot.Position == 0 || (slot.HashLow == key.HashLow && slot.HashHigh == key.HashHigh))
                return ref slot;
        }
    }

    private ref Slot At(int i) => ref _pages[i >> PageBits][i & (PageSlots - 1)];

    private readonly struct Slot(ulong hashLow, uint hashHigh, uint position)
    {
        internal readonly ulong HashLow = hashLow;
        internal readonly uint HashHigh = hashHigh;

        /// <summary>The 1-based offset within the range; 0 in a free slot.</summary>
        internal readonly uint Position = position;
    }
}
