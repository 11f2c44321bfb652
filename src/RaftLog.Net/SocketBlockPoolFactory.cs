using System.Buffers;
using Microsoft.AspNetCore.Connections;

namespace RaftLog.Net;

/// <summary>
/// Replaces Kestrel's memory pools. Register it as <c>IMemoryPoolFactory&lt;byte&gt;</c> before the server is built.
/// All components of a server get the same pool, so they share idle blocks.
/// </summary>
public sealed class SocketBlockPoolFactory : IMemoryPoolFactory<byte>, IDisposable
{
    private readonly SocketBlockPool _pool;

    /// <summary>Creates a factory with a new pool.</summary>
    /// <param name="retainedBytesMax">The maximum idle bytes that the pool retains.</param>
    public SocketBlockPoolFactory(long retainedBytesMax = SocketBlockPool.DefaultRetainedBytesMax) =>
        _pool = new SocketBlockPool(retainedBytesMax);

    /// <summary>A factory that shares and owns <paramref name="pool"/>.</summary>
    public SocketBlockPoolFactory(SocketBlockPool pool) => _pool = pool;

    /// <inheritdoc/>
    public MemoryPool<byte> Create(MemoryPoolOptions? options = null) => new NonOwningPool(_pool);

    /// <summary>Drops the idle blocks. Rented blocks are dropped when they are returned.</summary>
    public void Dispose() => _pool.Dispose();

    /// <summary>
    /// A non-owning view of the pool, which one server component can dispose without affecting the others.
    /// </summary>
    private sealed class NonOwningPool(SocketBlockPool pool) : MemoryPool<byte>
    {
        public override int MaxBufferSize => pool.MaxBufferSize;

        public override IMemoryOwner<byte> Rent(int minBufferSize = -1) => pool.Rent(minBufferSize);

        protected override void Dispose(bool disposing)
        {
            // The factory owns the pool.
        }
    }
}
