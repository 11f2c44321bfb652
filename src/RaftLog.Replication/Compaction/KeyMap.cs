using System.Numerics;
using RaftLog.Primitives;

namespace RaftLog.Replication.Compaction;

/// <summary>
/// The latest offset of each key in a stretch of a log, within a bound on memory: when it is full, the stretch ends. Not thread-safe.
/// </summary>
/// <remarks>
/// A key is known by its hash under a secret that is new for each stretch: 32 bits choose its slot, and the other 96 are kept there. No answer
/// depends on the secret, nor does the moment at which the map is full, so simulations repeat.
/// A sixteenth of the memory has one bit for each of the first offsets, which is set when a later record has the same key. These records need
/// not be hashed a second time, and a batch of which nothing stays is not even decompressed.
/// </remarks>
internal sealed class KeyMap
{
    private const int SlotBytes = 16;
    private const int SlotsMin = 4;
    private const int PageBits = 13;
    private const int PageSlots = 1 << PageBits;

    // Keys are entered a few at a time, so that the processor waits for all their slots at once.
    private readonly (int Home, Slot Slot)[] _waiting = new (int, Slot)[32];
    private int _waitingCount;

    // In pages, so that a map that needs more than the last one leaves no garbage.
    private Slot[][] _pages = [];
    private ulong[] _superseded = [];
    private SipHash _hash;
    private Offset _start;
    private long _markedOffsets;
    private int _slots;
    private int _count;

    /// <summary>The memory in use for this stretch, in bytes.</summary>
    internal long Bytes => ((long)_slots * SlotBytes) + (_markedOffsets / 8);

    private int KeysMax => _slots / 4 * 3;

    /// <summary>Forgets everything, for a stretch from <paramref name="start"/> up to <paramref name="end"/> (exclusive) at most.</summary>
    internal void Reset(Offset start, Offset end, int bytesMax)
    {
        var offsets = Math.Min(end - start, uint.MaxValue);
        var words = (int)Math.Min((offsets + 63) / 64, bytesMax / 16 / sizeof(ulong));
        _slots = (int)Math.Max(SlotsMin, Math.Min((offsets + 2) / 3 * 4, (bytesMax - (bytesMax / 16)) / SlotBytes));
        (_hash, _start, _markedOffsets, _count, _waitingCount) = (SipHash.WithNewSecret(), start, words * 64L, 0, 0);
        if (_superseded.Length < words) _superseded = new ulong[words];
        else Array.Clear(_superseded, 0, words);

        var pages = (_slots + PageSlots - 1) / PageSlots;
        if (_pages.Length < pages) Array.Resize(ref _pages, pages);
        for (var i = 0; i < pages; i++)
        {
            _pages[i] ??= GC.AllocateUninitializedArray<Slot>(PageSlots);
            Array.Clear(_pages[i], 0, Math.Min(PageSlots, _slots - (i * PageSlots)));
        }
    }

    /// <summary>Takes in the next record of the stretch; false when there is no room for it.</summary>
    internal bool TryAdd(ReadOnlySpan<byte> key, Offset offset)
    {
        if (_waitingCount == _waiting.Length || _count + _waitingCount >= KeysMax) Complete();
        if (_count >= KeysMax || offset - _start >= uint.MaxValue) return false;
        _waiting[_waitingCount++] = Describe(key, (uint)(offset - _start + 1));
        return true;
    }

    /// <summary>Makes all that was added count; to be called before the first question.</summary>
    internal void Complete()
    {
        var waiting = _waiting.AsSpan(0, _waitingCount);
        foreach (ref readonly var key in waiting) _ = Volatile.Read(in At(key.Home).Position);
        foreach (ref readonly var key in waiting)
        {
            ref var slot = ref Find(key.Home, key.Slot);
            var earlier = slot.Position - 1L;
            if (earlier < 0) _count++;
            else if (earlier < _markedOffsets) _superseded[earlier >> 6] |= 1UL << (int)earlier;
            slot = key.Slot;
        }

        _waitingCount = 0;
    }

    /// <summary>True when the stretch has a later record with this key. The record may lie before the stretch; one within it has been added.</summary>
    internal bool IsSuperseded(ReadOnlySpan<byte> key, Offset offset)
    {
        var at = offset - _start;
        if (at >= 0 && at < _markedOffsets) return (_superseded[at >> 6] & (1UL << (int)at)) != 0;
        if (_count == 0) return false;
        var (home, wanted) = Describe(key, 0);
        var position = Find(home, wanted).Position;
        return position != 0 && position - 1L > at;
    }

    /// <summary>How many records from <paramref name="from"/> up to <paramref name="end"/> (exclusive) are known to be superseded without their keys.</summary>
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

    /// <summary>The slot that has the key, or else the free one that it would get.</summary>
    private ref Slot Find(int home, in Slot key)
    {
        for (var i = home; ; i = i + 1 == _slots ? 0 : i + 1)
        {
            ref var slot = ref At(i);
            if (slot.Position == 0 || (slot.HashLow == key.HashLow && slot.HashHigh == key.HashHigh)) return ref slot;
        }
    }

    private ref Slot At(int i) => ref _pages[i >> PageBits][i & (PageSlots - 1)];

    private readonly struct Slot(ulong hashLow, uint hashHigh, uint position)
    {
        internal readonly ulong HashLow = hashLow;
        internal readonly uint HashHigh = hashHigh;

        /// <summary>1 for the first offset of the stretch; 0 in a free slot.</summary>
        internal readonly uint Position = position;
    }
}
