using System.Numerics;

namespace RaftLog.Primitives;

/// <summary>
/// A two-level segregated fit allocator over slabs (Masmano et al., "TLSF", ECRTS 2004). Allocating and freeing are
/// O(1). A block is at most 127 bytes larger than requested, and adjacent free blocks are always merged. Not
/// thread-safe: the pool holds the lock.
/// </summary>
/// <remarks>
/// There are eight free lists per power of two of block size. A search begins at the first list whose blocks are all
/// large enough. Block metadata is stored in the payload objects, not in the slab. Slabs are on the large object heap,
/// which the GC compacts only on request or near the heap limit. The pinned heap is unsuitable: it is never compacted,
/// so one live slab would keep its whole region resident.
/// </remarks>
/// <param name="pool">The pool that owns the payloads.</param>
/// <param name="freeSlabBytesMax">The maximum total size of free slabs.</param>
internal sealed class PayloadSlabs(PayloadPool pool, long freeSlabBytesMax)
{
    /// <summary>The largest block, and the largest slab.</summary>
    public const int BlockBytesMax = 1 << LargestBits;

    private const int SmallestBits = 7;
    private const int LargestBits = 25;
    private const int BlockBytesMin = 1 << SmallestBits;
    private const int SlabBytesMin = 256 << 10;

    /// <summary>A larger slab is added only for one large block.</summary>
    private const int SharedSlabBytesMax = 2 << 20;
    private const int Granularity = 64;
    private const int ListsPerOctaveBits = 3;
    private const int Lists = (LargestBits - SmallestBits + 1) << ListsPerOctaveBits;

    private readonly Payload?[] _free = new Payload?[Lists];

    /// <summary>A bit for each list that is not empty.</summary>
    private readonly ulong[] _filled = new ulong[(Lists + 63) / 64];

    /// <summary>A list of reusable payload objects, left over from merged blocks.</summary>
    private Payload? _spare;

    private long _freeSlabBytes;

    /// <summary>Bytes of all slabs.</summary>
    public long AllocatedBytes { get; private set; }

    /// <summary>Bytes of all free blocks.</summary>
    public long IdleBytes { get; private set; }

    /// <summary>
    /// Takes a block of at least <paramref name="length"/> bytes, which is at most <see cref="BlockBytesMax"/>.
    /// </summary>
    public Payload Take(int length)
    {
        var bytes = Math.Max(BlockBytesMin, (length + Granularity - 1) & -Granularity);
        var payload = FindFree(bytes) ?? AddSlab(bytes);
        RemoveFromFreeList(payload);
        if (payload.Block.Bytes - bytes >= BlockBytesMin)
            Split(payload, bytes);
        return payload;
    }

    public void Return(Payload payload)
    {
        Invariant.Check(!payload.Block.IsFree);
        if (payload.Block.Above is { Block.IsFree: true } above)
        {
            RemoveFromFreeList(above);
            Merge(payload, above);
        }

        if (payload.Block.Below is { Block.IsFree: true } below)
        {
            RemoveFromFreeList(below);
            Merge(below, payload);
            payload = below;
        }

        if (IsWholeSlab(payload) && payload.Block.Bytes > freeSlabBytesMax)
            ReleaseSlab(payload);
        else
            AddToFreeList(payload);
        if (_freeSlabBytes > freeSlabBytesMax)
            Trim(freeSlabBytesMax);
    }

    /// <summary>
    /// Drops free slabs until at most <paramref name="keptBytes"/> of them remain. The smallest go first, because a
    /// large slab can serve any size.
    /// </summary>
    public void Trim(long keptBytes)
    {
        for (var list = ListOf(SlabBytesMin); list < Lists; list++)
        {
            for (var payload = _free[list]; payload is not null && _freeSlabBytes > keptBytes; )
            {
                var next = payload.Block.NextFree;
                if (IsWholeSlab(payload))
                {
                    RemoveFromFreeList(payload);
                    ReleaseSlab(payload);
                }

                payload = next;
            }
        }
    }

    private static bool IsWholeSlab(Payload payload) => payload.Block is { Below: null, Above: null };

    private static int ListOf(int bytes)
    {
        var octave = BitOperations.Log2((uint)bytes);
        var step = (bytes >> (octave - ListsPerOctaveBits)) & ((1 << ListsPerOctaveBits) - 1);
        return ((octave - SmallestBits) << ListsPerOctaveBits) + step;
    }

    /// <summary>The size of the smallest block on the first list whose blocks are all large enough.</summary>
    private static int RoundUpToList(int bytes)
    {
        var step = 1 << (BitOperations.Log2((uint)bytes) - ListsPerOctaveBits);
        return (bytes + step - 1) & -step;
    }

    private Payload? FindFree(int bytes)
    {
        // Round up, because the list for this exact size may also hold smaller blocks.
        var list = ListOf(RoundUpToList(bytes));
        var word = list >> 6;
        var filled = _filled[word] & (ulong.MaxValue << (list & 63));
        while (filled == 0)
        {
            if (++word == _filled.Length)
                return null;
            filled = _filled[word];
        }

        return _free[(word << 6) + BitOperations.TrailingZeroCount(filled)];
    }

    /// <summary>
    /// Adds a slab. The slab size grows with the pool, so that a small broker, or one of many in a test, uses little
    /// memory.
    /// </summary>
    private Payload AddSlab(int bytes)
    {
        var wanted = Math.Max(SlabBytesMin, Math.Max(bytes, Math.Min(AllocatedBytes, SharedSlabBytesMax)));

        // A power of two could leave a large block's slab half empty. Round up just enough for FindFree to find the
        // slab for the same size.
        var slabBytes =
            bytes > SharedSlabBytesMax / 2 ? RoundUpToList(bytes) : (int)BitOperations.RoundUpToPowerOf2((ulong)wanted);
        AllocatedBytes += slabBytes;
        var payload = TakeObject();
        payload.Block = new PayloadBlock
        {
            Slab = GC.AllocateUninitializedArray<byte>(slabBytes),
            Bytes = slabBytes,
            IsPooled = true,
        };
        AddToFreeList(payload);
        return payload;
    }

    private void ReleaseSlab(Payload payload)
    {
        AllocatedBytes -= payload.Block.Bytes;
        RecycleObject(payload);
    }

    /// <summary>Cuts a block after <paramref name="bytes"/>; the rest becomes a free block.</summary>
    private void Split(Payload payload, int bytes)
    {
        ref var block = ref payload.Block;
        var rest = TakeObject();
        rest.Block = new PayloadBlock
        {
            Slab = block.Slab,
            Start = block.Start + bytes,
            Bytes = block.Bytes - bytes,
            IsPooled = true,
            Below = payload,
            Above = block.Above,
        };
        if (block.Above is { } above)
            above.Block.Below = rest;
        block.Above = rest;
        block.Bytes = bytes;
        AddToFreeList(rest);
    }

    /// <summary>Merges a block into the preceding block. Neither may be on a free list.</summary>
    private void Merge(Payload payload, Payload above)
    {
        payload.Block.Bytes += above.Block.Bytes;
        payload.Block.Above = above.Block.Above;
        if (above.Block.Above is { } next)
            next.Block.Below = payload;
        RecycleObject(above);
    }

    private void AddToFreeList(Payload payload)
    {
        ref var block = ref payload.Block;
        var list = ListOf(block.Bytes);
        block.IsFree = true;
        block.PreviousFree = null;
        block.NextFree = _free[list];
        if (block.NextFree is { } next)
            next.Block.PreviousFree = payload;
        _free[list] = payload;
        _filled[list >> 6] |= 1UL << (list & 63);
        IdleBytes += block.Bytes;
        if (IsWholeSlab(payload))
            _freeSlabBytes += block.Bytes;
    }

    private void RemoveFromFreeList(Payload payload)
    {
        ref var block = ref payload.Block;
        var list = ListOf(block.Bytes);
        if (block.NextFree is { } next)
            next.Block.PreviousFree = block.PreviousFree;
        if (block.PreviousFree is { } previous)
            previous.Block.NextFree = block.NextFree;
        else
            _free[list] = block.NextFree;
        if (_free[list] is null)
            _filled[list >> 6] &= ~(1UL << (list & 63));
        block.NextFree = block.PreviousFree = null;
        block.IsFree = false;
        IdleBytes -= block.Bytes;
        if (IsWholeSlab(payload))
            _freeSlabBytes -= block.Bytes;
    }

    private Payload TakeObject()
    {
        if (_spare is not { } payload)
            return new Payload(pool, default);
        _spare = payload.Block.NextFree;
        return payload;
    }

    private void RecycleObject(Payload payload)
    {
        payload.Block = new PayloadBlock { Slab = [], NextFree = _spare };
        _spare = payload;
    }
}
