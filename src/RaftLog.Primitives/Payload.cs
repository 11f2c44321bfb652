namespace RaftLog.Primitives;

/// <summary>
/// A pooled, reference-counted buffer. A produced batch goes to the disk, to every follower and to tailing consumers
/// without a copy. The buffer returns to its <see cref="PayloadPool"/> when the last reference is released.
/// </summary>
/// <remarks>
/// Starts with one reference, owned by the caller that rented it. May be written only before it is shared (the leader
/// stamps the base offset and epoch before the append). <see cref="AddReference"/> and <see cref="Release"/> are
/// thread-safe.
/// </remarks>
public sealed class Payload
{
    private readonly PayloadPool _pool;
    private PayloadBlock _block;
    private int _references;
    private int _length;

    internal Payload(PayloadPool pool, in PayloadBlock block)
    {
        _pool = pool;
        _block = block;
    }

    /// <summary>The length in bytes that was requested from the pool.</summary>
    public int Length => _length;

    /// <summary>
    /// The size of the underlying block, at least <see cref="Length"/>. For a slice, the size of the parent's block.
    /// </summary>
    public int CapacityBytes => Block.Bytes;

    /// <summary>
    /// True for a record batch whose CRC has just been validated, so that a peer frame's checksum can be derived from
    /// it. Resends must read the bytes: after a bit flip in memory, the peer would otherwise reject every attempt.
    /// </summary>
    public bool IsValidatedBatch { get; set; }

    /// <summary>The bytes.</summary>
    public Span<byte> Span
    {
        get
        {
            Invariant.Check(Volatile.Read(ref _references) > 0);
            return Block.Slab.AsSpan(Block.Start, _length);
        }
    }

    /// <summary>The bytes, for code that has to cross an await.</summary>
    public Memory<byte> Memory
    {
        get
        {
            Invariant.Check(Volatile.Read(ref _references) > 0);
            return Block.Slab.AsMemory(Block.Start, _length);
        }
    }

    /// <summary>The location of the bytes. Managed by the pool, and constant while the payload is rented.</summary>
    internal ref PayloadBlock Block => ref _block;

    /// <summary>
    /// Returns a slice as a separate payload with one reference. A slice larger than half the block shares the memory,
    /// and keeps this payload alive until the slice is released. A smaller slice is copied, so that it does not retain
    /// the whole block.
    /// </summary>
    public Payload Extract(int start, int length)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(start);
        ArgumentOutOfRangeException.ThrowIfNegative(length);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(length, _length - start);
        if (length <= CapacityBytes / 2)
            return _pool.Copy(Span.Slice(start, length));
        AddReference();
        return new Payload(
            _pool,
            new PayloadBlock
            {
                Slab = Block.Slab,
                Start = Block.Start + start,
                Bytes = Block.Bytes,
                Whole = this,
            }
        ).Begin(length);
    }

    /// <summary>Adds a reference, which must be matched by one <see cref="Release"/>.</summary>
    public void AddReference()
    {
        var references = Interlocked.Increment(ref _references);
        Invariant.Check(references > 1);
    }

    /// <summary>
    /// Adds a reference unless the count has reached zero. For caches whose entries may be evicted by another thread.
    /// </summary>
    public bool TryAddReference()
    {
        while (true)
        {
            var references = Volatile.Read(ref _references);
            if (references <= 0)
                return false;
            if (Interlocked.CompareExchange(ref _references, references + 1, references) == references)
                return true;
        }
    }

    /// <summary>Releases a reference. Releasing the last reference returns the buffer to its pool.</summary>
    public void Release()
    {
        var references = Interlocked.Decrement(ref _references);
        Invariant.Check(references >= 0);
        if (references == 0)
            _pool.Return(this);
    }

    internal Payload Begin(int length)
    {
        Invariant.Check(_references == 0);
        (_length, IsValidatedBatch) = (length, false);
        Volatile.Write(ref _references, 1);
        return this;
    }
}
