using System.Buffers;
using System.IO.Pipelines;
using System.Net.Security;
using System.Net.Sockets;

namespace RaftLog.Net;

/// <summary>
/// Writes to a connection's socket past its pipe, which copies every byte once more: what is small is copied into blocks, what is large is
/// sent from where it lies, and a flush sends all of it in order, many parts in one call. Under TLS it is encrypted from where it lies.
/// </summary>
/// <remarks>
/// Not thread-safe. Nothing may be written while a flush is under way, and one that has begun cannot be taken back. It completes when the
/// system has taken every byte, or with <see cref="FlushResult.IsCompleted"/> when the connection is gone; either way nobody reads the parts any
/// more. The pipe carries nothing but its end, upon which Kestrel closes the socket in the orderly way.
/// Between flushes it holds no memory but its own.
/// </remarks>
public sealed class GatheringWriter : PipeWriter
{
    /// <summary>From this length on, a part is cheaper to refer to than to copy.</summary>
    public const int ReferenceBytesMin = 4096;

    private readonly Socket? _socket;
    private readonly Stream? _secured;
    private readonly PipeWriter _pipe;
    private readonly MemoryPool<byte> _blocks;
    private readonly GatheringWriters _shared;
    private GatheringSend? _send;
    private bool _isBroken;

    internal GatheringWriter(Socket socket, PipeWriter pipe, MemoryPool<byte> blocks, GatheringWriters shared)
        : this(pipe, blocks, shared) => _socket = socket;

    internal GatheringWriter(SslStream secured, PipeWriter pipe, MemoryPool<byte> blocks, GatheringWriters shared)
        : this(pipe, blocks, shared) => _secured = secured;

    private GatheringWriter(PipeWriter pipe, MemoryPool<byte> blocks, GatheringWriters shared)
    {
        _pipe = pipe;
        _blocks = blocks;
        _shared = shared;
    }

    /// <inheritdoc/>
    public override bool CanGetUnflushedBytes => true;

    /// <inheritdoc/>
    public override long UnflushedBytes => _send?.Bytes ?? 0;

    /// <summary>The memory that holds the copied part of the unflushed bytes.</summary>
    public long BufferedBytes => _send?.BufferedBytes ?? 0;

    /// <summary>The progress of the current flush. Any thread.</summary>
    public long SentBytes => Volatile.Read(ref _send)?.SentBytes ?? 0;

    private GatheringSend Send => _send ??= _shared.Rent();

    /// <inheritdoc/>
    public override Memory<byte> GetMemory(int sizeHint = 0) => Send.GetMemory(sizeHint, _blocks);

    /// <inheritdoc/>
    public override Span<byte> GetSpan(int sizeHint = 0) => GetMemory(sizeHint).Span;

    /// <inheritdoc/>
    public override void Advance(int bytes) => Send.Advance(bytes);

    /// <summary>
    /// Writes bytes in an array that stay as they are until the next flush is over, or the writer is completed; few bytes are copied.
    /// </summary>
    public void WriteReference(ReadOnlyMemory<byte> bytes)
    {
        if (bytes.Length >= ReferenceBytesMin) Send.AddReference(bytes);
        else this.Write(bytes.Span);
    }

    /// <inheritdoc/>
    public override async ValueTask<FlushResult> FlushAsync(CancellationToken cancellationToken = default)
    {
        if (_send is { } send)
        {
            try
            {
                if (!_isBroken) await (_secured is null ? send.SendAsync(_socket!) : send.WriteAsync(_secured)); // there is one of the two
            }
            catch (Exception e) when (e is IOException or ObjectDisposedException)
            {
                _isBroken = true;
            }

            End(send);
        }

        return new FlushResult(isCanceled: false, isCompleted: _isBroken);
    }

    /// <inheritdoc/>
    public override void CancelPendingFlush() =>
        throw new NotSupportedException("What the system has been given cannot be taken back: abort the connection.");

    /// <summary>Forgets what was not flushed, and ends the connection's output. No flush is under way.</summary>
    public override void Complete(Exception? exception = null)
    {
        if (_send is { } send) End(send);
        _pipe.Complete(exception);
    }

    private void End(GatheringSend send)
    {
        _send = null;
        _shared.Return(send);
    }
}
