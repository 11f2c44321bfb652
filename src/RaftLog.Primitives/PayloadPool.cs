namespace RaftLog.Primitives;

/// <summary>
/// Allocates <see cref="Payload"/>s from slabs. A block is split off on rent, and merged with adjacent free blocks on
/// return. Memory used for small batches can therefore serve large batches later, and the footprint follows current use
/// rather than past traffic. Steady traffic allocates nothing.
/// </summary>
/// <remarks>
/// Thread-safe. Buffers larger than <see cref="PooledBytesMax"/> are ordinary garbage-collected arrays.
/// </remarks>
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
    /// <param name="retainedBytesMax">The maximum bytes of free slabs to retain for reuse; 0 disables pooling.</param>
    /// <param name="poisonOnReturn">
    /// For tests: fills returned buffers with 0xDD and never reuses them, to expose a use after release.
    /// </param>
    public PayloadPool(long retainedBytesMax = DefaultRetainedBytesMax, bool poisonOnReturn = false)
    {
        _poisonOnReturn = poisonOnReturn;
        if (retainedBytesMax > 0 && !poisonOnReturn)
            _slabs = new PayloadSlabs(this, retainedBytesMax);
    }

    /// <summary>Idle bytes at the moment: free slabs, and free parts of slabs in use.</summary>
    public long RetainedBytes
    {
        get
        {
            lock (_gate)
                return _slabs?.IdleBytes ?? 0;
        }
    }

    /// <summary>The total size of the pool's slabs, used or idle. Excludes unpooled buffers.</summary>
    public long AllocatedBytes
    {
        get
        {
            lock (_gate)
                return _slabs?.AllocatedBytes ?? 0;
        }
    }

    /// <summary>
    /// Rents a buffer of exactly <paramref name="length"/> visible bytes, with one reference. Contents are undefined.
    /// </summary>
    public Payload Rent(int length)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(length);
        if (_slabs is null || length > PooledBytesMax)
            return new Payload(
                this,
                new PayloadBlock { Slab = GC.AllocateUninitializedArray<byte>(length), Bytes = length }
            ).Begin(length);
        Payload payload;
        lock (_gate)
            payload = _slabs.Take(length);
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
        lock (_gate)
            _slabs?.Trim(keptBytes);
    }

    internal void Return(Payload payload)
    {
        if (payload.Block.Whole is { } whole)
        {
            whole.Release();
            return;
        }

        if (_poisonOnReturn)
            payload.Block.Slab.AsSpan().Fill(Poison);
        if (!payload.Block.IsPooled)
            return;
        lock (_gate)
            _slabs!.Return(payload); // a pooled block implies that _slabs is set
    }
}
