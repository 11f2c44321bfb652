using System.Buffers;

namespace RaftLog.Net;

/// <summary>
/// The memory pool for socket pipes: 64 KiB blocks, retained for reuse up to a limit. With Kestrel's usual 4 KiB
/// blocks, a received batch is split into many segments and costs several times the CPU per byte.
/// </summary>
/// <remarks>
/// Thread-safe. Blocks are reused in LIFO order, so a rented block is likely in the CPU cache and surplus blocks stay
/// untouched. Requests larger than a block are not pooled; pipes never make such requests. A block returned after
/// <see cref="Dispose(bool)"/> is dropped.
/// </remarks>
/// <param name="retainedBytesMax">The maximum idle bytes to retain.</param>
public sealed class SocketBlockPool(long retainedBytesMax = SocketBlockPool.DefaultRetainedBytesMax) : MemoryPool<byte>
{
    /// <summary>The default length of a block in bytes.</summary>
    public const int BlockBytes = 64 * 1024;

    /// <summary>The default limit on retained idle bytes.</summary>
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
            lock (_lock)
                return (long)_idle.Count * BlockLength;
        }
    }

    /// <summary>Rents a block. A larger request gets an unpooled allocation.</summary>
    /// <param name="minBufferSize">The minimum length in bytes; -1 for one block.</param>
    public override IMemoryOwner<byte> Rent(int minBufferSize = -1)
    {
        if (minBufferSize > BlockLength)
            return new Unpooled(minBufferSize);
        Block? block;
        lock (_lock)
        {
            _rented++;
            _idle.TryPop(out block);
        }

        return (block ?? new Block(this)).Start();
    }

    /// <summary>Leaves the idle blocks to the garbage collector.</summary>
    public void Trim()
    {
        lock (_lock)
            _idle.Clear();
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

    /// <summary>
    /// Allocates a block, on the pinned object heap only on Windows. That heap is never compacted, so one live block
    /// there keeps up to 32 MiB resident. The cost is justified only on Windows, which pins a buffer for as long as a
    /// receive is pending.
    /// </summary>
    private static byte[] Allocate(int length) =>
        GC.AllocateUninitializedArray<byte>(length, pinned: OperatingSystem.IsWindows());

    private void Return(Block block)
    {
        lock (_lock)
        {
            _rented--;
            if (!_isDisposed && (_idle.Count + 1L) * BlockLength <= retainedBytesMax)
                _idle.Push(block);
        }
    }

    private sealed class Block(SocketBlockPool pool) : IMemoryOwner<byte>
    {
        private readonly byte[] _array = Allocate(pool.BlockLength);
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
            if (Interlocked.Exchange(ref _isRented, 0) == 1)
                pool.Return(this);
        }
    }

    private sealed class Unpooled(int length) : IMemoryOwner<byte>
    {
        public Memory<byte> Memory { get; } = Allocate(length);

        public void Dispose()
        {
            // The garbage collector frees the array.
        }
    }
}
