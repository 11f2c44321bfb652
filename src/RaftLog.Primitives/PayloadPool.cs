namespace RaftLog.Primitives;

/// <summary>
/// Where <see cref="Payload"/>s come from: parts of slabs, split off when they are rented and merged with their free neighbours when they
/// come back. So memory that was used for small batches serves large ones afterwards, and what the process holds follows what is in
/// use, whatever the traffic was like before. Steady traffic allocates nothing.
/// </summary>
/// <remarks>Thread-safe. Buffers above <see cref="PooledBytesMax"/> are allocated and left to the collector.</remarks>
public sealed class PayloadPool
{
    /// <summary>The longest buffer that is pooled.</summary>
    public const int PooledBytesMax = PayloadSlabs.BlockBytesMax;

    private const long DefaultRetainedBytesMax = 8 << 20;
    private const byte Poison = 0xDD;

    private readonly Lock _gate = new();
    private readonly PayloadSlabs? _slabs;
    private readonly bool _poisonOnReturn;

    /// <summary>An empty pool.</summary>
    /// <param name="retainedBytesMax">
    /// Bytes of free slabs that are kept for what comes next; 0 for a pool that keeps nothing.
    /// </param>
    /// <param name="poisonOnReturn">
    /// Overwrites returned buffers with 0xDD and never hands them out again, so that a use after release shows (tests).
    /// </param>
    public PayloadPool(long retainedBytesMax = DefaultRetainedBytesMax, bool poisonOnReturn = false)
    {
        _poisonOnReturn = poisonOnReturn;
        if (retainedBytesMax > 0 && !poisonOnReturn) _slabs = new PayloadSlabs(this, retainedBytesMax);
    }

    /// <summary>Idle bytes at the moment: free slabs, and free parts of slabs in use.</summary>
    public long RetainedBytes
    {
        get
        {
            lock (_gate) return _slabs?.IdleBytes ?? 0;
        }
    }

    /// <summary>Bytes of memory the pool has taken, in use or idle; without buffers that are not pooled.</summary>
    public long AllocatedBytes
    {
        get
        {
            lock (_gate) return _slabs?.AllocatedBytes ?? 0;
        }
    }

    /// <summary>Rents a buffer of exactly <paramref name="length"/> visible bytes, with one reference. Contents are undefined.</summary>
    public Payload Rent(int length)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(length);
        if (_slabs is null || length > PooledBytesMax)
            return new Payload(this, new PayloadBlock { Slab = GC.AllocateUninitializedArray<byte>(length), Bytes = length }).Begin(length);
        Payload payload;
        lock (_gate) payload = _slabs.Take(length);
        return payload.Begin(length);
    }

    /// <summary>Rents a buffer and copies <paramref name="bytes"/> into it.</summary>
    public Payload Copy(ReadOnlySpan<byte> bytes)
    {
        var payload = Rent(bytes.Length);
        bytes.CopyTo(payload.Span);
        return payload;
    }

    /// <summary>Leaves free slabs beyond <paramref name="keptBytes"/> to the garbage collector.</summary>
    public void Trim(long keptBytes)
    {
        lock (_gate) _slabs?.Trim(keptBytes);
    }

    internal void Return(Payload payload)
    {
        if (payload.Block.Whole is { } whole)
        {
            whole.Release();
            return;
        }

        if (_poisonOnReturn) payload.Block.Slab.AsSpan().Fill(Poison);
        if (!payload.Block.IsPooled) return;
        lock (_gate) _slabs!.Return(payload); // pooled blocks come from there
    }
}
