using System.Buffers;

namespace RaftLog.Net;

/// <summary>
/// The memory of socket pipes: pinned 64 KiB blocks that are kept for reuse up to a bound. With the 4 KiB blocks that are usual, a
/// received batch is cut into many segments and costs several times the CPU per byte.
/// </summary>
/// <remarks>
/// Thread-safe. The block returned last is rented first: its memory is in the processor's caches, and those that are not needed stay untouched.
/// Larger requests than a block are allocated and left to the collector; pipes do not make them. A block that is
/// returned after <see cref="Dispose(bool)"/> is dropped.
/// </remarks>
/// <param name="retainedBytesMax">How many idle bytes are kept at most.</param>
public sealed class PinnedBlockMemoryPool(long retainedBytesMax = PinnedBlockMemoryPool.DefaultRetainedBytesMax) : MemoryPool<byte>
{
    /// <summary>The default length of a block in bytes.</summary>
    public const int BlockBytes = 64 * 1024;

    /// <summary>How many idle bytes are kept unless said otherwise.</summary>
    public const long DefaultRetainedBytesMax = 8L << 20;

    private readonly Lock _lock = new();
    private readonly Stack<Block> _idle = new();
    private int _rented;
    private bool _isDisposed;

    /// <summary>The length of this pool's blocks.</summary>
    public int BlockLength { get; init; } = BlockBytes;

    /// <inheritdoc/>
    public override int MaxBufferSize => BlockLength;

    /// <summary>Bytes of the blocks in use.</summary>
    public long RentedBytes => (long)Volatile.Read(ref _rented) * BlockLength;

    /// <summary>Idle bytes kept at the moment.</summary>
    public long RetainedBytes
    {
        get
        {
            lock (_lock) return (long)_idle.Count * BlockLength;
        }
    }

    /// <summary>Rents a block; one larger than a block is allocated for the occasion.</summary>
    /// <param name="minBufferSize">The least length in bytes; -1 for a block.</param>
    public override IMemoryOwner<byte> Rent(int minBufferSize = -1)
    {
        if (minBufferSize > BlockLength) return new Unpooled(minBufferSize);
        Block? block;
        lock (_lock)
        {
            _rented++;
            _idle.TryPop(out block);
        }

        return (block ?? new Block(this)).Start();
    }

    /// <summary>Leaves the idle blocks to the garbage collector. They are pinned, so each keeps the free space around it resident.</summary>
    public void Trim()
    {
        lock (_lock) _idle.Clear();
    }

    /// <inheritdoc/>
    protected override void Dispose(bool disposing)
    {
        lock (_lock)
        {
            _isDisposed = true;
            _idle.Clear();
        }
    }

    private void Return(Block block)
    {
        lock (_lock)
        {
            _rented--;
            if (!_isDisposed && (_idle.Count + 1L) * BlockLength <= retainedBytesMax) _idle.Push(block);
        }
    }

    private sealed class Block(PinnedBlockMemoryPool pool) : IMemoryOwner<byte>
    {
        private readonly byte[] _array = GC.AllocateUninitializedArray<byte>(pool.BlockLength, pinned: true);
        private int _isRented;

        public Memory<byte> Memory => _array;

        internal Block Start()
        {
            _isRented = 1;
            return this;
        }

        public void Dispose()
        {
            // A second Dispose must not put the block into the pool twice: two connections would share it.
            if (Interlocked.Exchange(ref _isRented, 0) == 1) pool.Return(this);
        }
    }

    private sealed class Unpooled(int length) : IMemoryOwner<byte>
    {
        public Memory<byte> Memory { get; } = GC.AllocateUninitializedArray<byte>(length, pinned: true);

        public void Dispose()
        {
            // Left to the collector.
        }
    }
}
